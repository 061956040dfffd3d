package inspect

import (
	"context"
	"net/url"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func TxCommand() *cli.Command {
	return &cli.Command{
		Name:  "tx",
		Usage: "inspect payments",
		Commands: []*cli.Command{
			{
				Name: "show", Usage: "show the details of a payment", ArgsUsage: "TXID",
				Flags: cli.HomeFlags(
					&cli.StringFlag{Name: "wait", Usage: "wait for `STAGE` first: accepted, certified, included or finalized"},
					&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "wait at most `DURATION`"},
				),
				Action: cli.WithSession(showTx),
			},
			{
				Name: "list", Usage: "list payments, newest first",
				Description: "A client lists every payment that its accounts have sent or received, and an aggregator those that it\n" +
					"retains. A validator lists recent payments, most recently changed first.",
				Flags: cli.BooksFlags(cli.ListFlags(50,
					&cli.StringFlag{Name: "account", Usage: "only payments from or to `ACCOUNT`, an address or a name in contacts.toml"},
					&cli.StringFlag{Name: "stage", Usage: "only payments in `STAGE`, such as certified or failed"},
				)),
				Action: cli.WithBooks(listTxs),
			},
			{
				Name: "watch", Usage: "print payments as they change, with each validator's height", ArgsUsage: "[TXID]",
				Description: "Runs until interrupted. With -o json, each line is one object of schema allegro.tx/v1.",
				Flags:       cli.HomeFlags(),
				Action:      cli.WithSession(watchTxs),
			},
		},
	}
}

func showTx(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	id, err := cli.OneArg(cmd, "TXID")
	if err != nil {
		return err
	}
	var query url.Values
	var want fastpay.Stage
	if cmd.IsSet("wait") {
		if want, err = cli.ParseStage(cmd.String("wait")); err != nil {
			return err
		}
		query = url.Values{"wait": {string(want)}}
	}
	var doc document.Payment
	began, timeout := time.Now(), cmd.Duration("timeout")
	err = s.Watch(ctx, func(ctx context.Context) error {
		if want != "" {
			left := timeout
			if left > 0 {
				left = max(timeout-time.Since(began), time.Millisecond)
			}
			query.Set("timeout", left.String())
		}
		return s.Get(ctx, api.RoutePayment, id, query, &doc)
	})
	if err != nil {
		return err
	}
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	if asJSON {
		err = cli.WriteJSON(cmd.Root().Writer, &doc)
	} else {
		err = p.Details(&doc)
	}
	if err != nil || want == "" {
		return err
	}
	return cli.StageError(&doc, want, cmd.Duration("timeout"), cli.HomeArg(s.Home.Dir()))
}

func listTxs(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	query, err := cli.ListQuery(cmd, "account", "stage")
	if err != nil {
		return err
	}
	if text := cmd.String("account"); text != "" {
		account, err := p.Contacts.Resolve(text)
		if err != nil {
			return cli.Usagef("--account: %w", err)
		}
		query.Set("account", account.Hex())
	}
	var doc document.Payments
	if err := s.Get(ctx, api.RoutePayments, "", query, &doc); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	cli.PrintCursor(cmd, doc.NextCursor)
	return p.Table(doc.Payments)
}

func watchTxs(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	query, err := argQuery(cmd, "TXID", "id")
	if err != nil {
		return err
	}
	return stream(ctx, cmd, s, asJSON, api.RouteWatch, query, cli.Printer.Line)
}
