package wallet

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/qr"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
)

// RequestCommand returns the command request and its subcommands.
func RequestCommand() *cli.Command {
	withQRFlags := func(more ...cli.Flag) []cli.Flag {
		return append(more, QRFlag(), pngFlag(), cli.HomeFlag(), cli.OutputFlag())
	}
	return &cli.Command{
		Name:  "request",
		Usage: "create a payment request, with a URI and a QR code",
		Description: "The home's peer stores the request before it is shown. A payment is matched to the request by the SHA-256 of its\n" +
			"note. The payer runs allegro pay URI, or uses Pay on an aggregator's page.\n\n" +
			"If client.page is set to such a page, the request also has a link, which the QR code then contains. The link opens on\n" +
			"any phone, accepts payment in the browser or by a Tempo transfer, and shows when the request is paid.\n\n" +
			"Anyone who sees the payment can guess a short note from its hash, so keep names and secrets out of the note.",
		UsageText: "allegro request --amount AMOUNT --note TEXT [options]\nallegro request [command [command options]]",
		Flags: withQRFlags(
			&cli.StringFlag{Name: "amount", Usage: "`AMOUNT` of tokens, such as 10 or 10.50"},
			&cli.StringFlag{Name: "note", Usage: "invoice number or reference, such as INV-7: `TEXT` of up to 140 bytes, unique among open requests"},
			cli.AssetFlag(),
			&cli.StringFlag{Name: "to", Usage: "payee's `ACCOUNT`, if the peer uses several"},
			&cli.DurationFlag{Name: "expires", Usage: "`DURATION` until the request expires, such as 10m or 7d", DefaultText: "never"},
		),
		Commands: []*cli.Command{
			{
				Name: "list", Usage: "list requests and the amounts paid, newest first",
				Flags:  cli.BooksFlags(cli.ListFlags(0, &cli.BoolFlag{Name: "all", Usage: "include removed requests"})),
				Action: cli.WithBooks(listRequests),
			},
			{
				Name: "show", Usage: "show a request again", ArgsUsage: "NOTE",
				Flags: cli.BooksFlags(withQRFlags()),
				Action: onRequest(func(ctx context.Context, cmd *cli.Command, s *cli.Session, id string, asJSON bool) error {
					if err := s.CatchUp(ctx, false); err != nil {
						return err
					}
					var doc api.PaymentRequest
					if err := s.Get(ctx, api.RouteRequest, id, nil, &doc); err != nil {
						return err
					}
					return printRequest(cmd, s, &doc, asJSON)
				}),
			},
			{
				Name: "remove", Usage: "remove a request; anyone who has its URI can still pay it", ArgsUsage: "NOTE",
				Flags:  cli.HomeFlags(),
				Action: onRequest(removeRequest),
			},
		},
		HideHelpCommand: true,
		Action:          cli.WithOutput(createRequest),
	}
}

// onRequest returns an action for the request whose note is the command's argument.
func onRequest(run func(ctx context.Context, cmd *cli.Command, s *cli.Session, id string, asJSON bool) error) cli.ActionFunc {
	return cli.WithSession(func(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
		note, err := cli.OneArg(cmd, "NOTE")
		if err != nil {
			return err
		}
		return run(ctx, cmd, s, fastpay.NoteHash(note).Hex(), asJSON)
	})
}

// createRequest validates its input before it contacts or starts a peer.
func createRequest(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	for _, name := range []string{"amount", "note"} {
		if cmd.String(name) == "" {
			return cli.Usagef("--%s is missing", name)
		}
	}
	life := cmd.Duration("expires")
	if cmd.IsSet("expires") && life < time.Second || life%time.Second != 0 {
		return cli.Usagef("--expires %s: use whole seconds, such as 10m", life)
	}
	if asJSON && cmd.Bool("qr") {
		return cli.Usagef("--qr cannot be combined with -o json")
	}
	cli.NoteIfAmbiguous(cmd, cmd.String("amount"))
	return cli.RunSession(ctx, cmd, func(s *cli.Session) error {
		payee, err := ownAccount(ctx, s, cmd.String("to"))
		if err != nil {
			return err
		}
		req := api.AskRequest{
			Payee: payee, Asset: cmd.String("asset"), Amount: cmd.String("amount"), Note: cmd.String("note"),
			Seconds: strconv.FormatInt(int64(life/time.Second), 10),
		}
		var doc api.PaymentRequest
		if err := s.Post(ctx, api.RouteRequests, "", req, &doc); err != nil {
			return err
		}
		return printRequest(cmd, s, &doc, asJSON)
	})
}

// printRequest prints a request's amount, URI and link, and a QR code of the link, or of the URI if there is no link.
func printRequest(cmd *cli.Command, s *cli.Session, doc *api.PaymentRequest, asJSON bool) error {
	code, err := qr.New(*cmp.Or(doc.Link, &doc.URI))
	if err != nil {
		return cli.Fail(cli.ExitInternal, "drawing the QR code: %w", err)
	}
	if asJSON {
		err = cli.WriteJSON(cmd.Root().Writer, doc)
	} else {
		err = printRequestText(cmd, s, doc, code)
	}
	if path := cmd.String("png"); err == nil && path != "" {
		if err := savePNG(path, code); err != nil {
			return cli.WithHint(cli.Usagef("the request is stored, but its image could not be written: --png: %w", err),
				"allegro request show --png FILE"+cli.HomeArg(s.Home.Dir())+" "+cli.LastArg(doc.Note)+" writes the image again")
		}
	}
	return err
}

func printRequestText(cmd *cli.Command, s *cli.Session, doc *api.PaymentRequest, code qr.Code) error {
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	fmt.Fprintf(p.Out, "%s to %s, note %s, %s\n%s\n", format.Amount(doc.Amount, doc.Decimals, doc.Symbol), p.Name(doc.Payee), doc.Note, requestState(doc), doc.URI)
	if doc.Link != nil {
		fmt.Fprintf(p.Out, "%s\n", *doc.Link)
	}
	return PrintQR(cmd, code)
}

// requestState describes how much of a request has been paid and refunded, and its expiry unless it is paid in full.
func requestState(doc *api.PaymentRequest) string {
	var parts []string
	if doc.InFull {
		parts = append(parts, "paid")
	} else if doc.Paid != "0" {
		parts = append(parts, format.Amount(doc.Paid, doc.Decimals, doc.Symbol)+" paid")
	}
	if doc.Refunded != "" && doc.Refunded != "0" {
		parts = append(parts, format.Amount(doc.Refunded, doc.Decimals, doc.Symbol)+" refunded")
	}
	if !doc.InFull || doc.Removed {
		parts = append(parts, expiryText(doc))
	}
	return strings.Join(parts, ", ")
}

func expiryText(doc *api.PaymentRequest) string {
	switch {
	case doc.Removed:
		return "removed"
	case doc.Expires == nil:
		return "no expiry"
	case doc.Expired:
		return "expired at " + format.Date(*doc.Expires)
	}
	return "until " + format.Date(*doc.Expires)
}

func listRequests(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	query, err := cli.ListQuery(cmd, "all")
	if err != nil {
		return err
	}
	var doc api.Requests
	if err := s.Get(ctx, api.RouteRequests, "", query, &doc); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	cli.PrintCursor(cmd, doc.NextCursor)
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "NOTE\tAMOUNT\tCREATED\tSTATE\n")
	for _, r := range doc.Requests {
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", r.Note, format.Amount(r.Amount, r.Decimals, r.Symbol), format.DateMicros(r.Made), requestState(&r))
	}
	return t.Flush()
}

func removeRequest(ctx context.Context, cmd *cli.Command, s *cli.Session, id string, asJSON bool) error {
	var doc api.PaymentRequest
	if err := s.Delete(ctx, api.RouteRequest, id, &doc); err != nil {
		return err
	}
	return cli.Result(cmd, asJSON, &doc, "removed the request for %s with note %s", format.Amount(doc.Amount, doc.Decimals, doc.Symbol), doc.Note)
}
