package wallet

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// PayCommand returns the command pay.
func PayCommand() *cli.Command {
	return &cli.Command{
		Name:  "pay",
		Usage: "pay an account or a payment request, and wait for confirmation", ArgsUsage: "[URI]",
		Description: "The payment is stored before it is sent, so a running peer completes it even if this command is interrupted. If no\n" +
			"peer is running, the command starts a temporary one. If the peer has not responded by the timeout, the command waits\n" +
			"up to 10 s longer to learn whether the payment is signed.\n\n" +
			"URI is a payment request, allegro:0x…, as printed by allegro request; put it in quotes. The command pays its amount\n" +
			"less the parts that this wallet has paid. If another payer or an ordinary transfer has paid a part, state the\n" +
			"remainder with --amount. A request that has expired or is for another network is refused.\n" +
			"If a request was already paid, the command reports that payment and exits according to its stage. With --to,\n" +
			"every command pays, unless an identical payment is still waiting for a quorum, which suggests an accidental repeat.\n\n" +
			"Exit codes: 0 the stage was reached; 4 timeout, or the payment expired; 5 refused or failed; 7 a conflicting\n" +
			"transaction replaced it; 8 it is signed or may be, so check before you pay again.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "to", Usage: "payee's `ACCOUNT`: an address, or a name in contacts.toml"},
			&cli.StringFlag{Name: "from", Usage: "payer's `ACCOUNT`, if the peer uses several"},
			&cli.StringFlag{Name: "amount", Usage: "`AMOUNT` of tokens, such as 10 or 10.50"},
			cli.AssetFlag(),
			&cli.StringFlag{Name: "parents", Value: "auto", Usage: "incoming payments to cite as funds: auto, none, or comma-separated `TXID`s"},
			&cli.StringFlag{Name: "note", Usage: "`TEXT` for the payee, sent encrypted if the payee's key is known; its SHA-256 is public, so a short text can be guessed"},
			&cli.BoolFlag{Name: "payout", Usage: "in a vault network, send the money out of the vault to ACCOUNT"},
			&cli.BoolFlag{Name: "again", Usage: "pay even if the same payment was already made or is pending"},
			&cli.StringFlag{Name: "wait", Value: "certified", Usage: "`STAGE` to wait for: accepted, certified, included or finalized"},
			&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "maximum `DURATION` to wait"},
		),
		Action: cli.WithOutput(pay),
	}
}

// pay validates its input before it contacts or starts a peer.
func pay(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	target, err := cli.ParseStage(cmd.String("wait"))
	if err != nil {
		return err
	}
	if _, err := cli.Timeout(cmd); err != nil {
		return err
	}
	if _, err := cli.FlagValues(cmd, "from", "asset"); err != nil {
		return err
	}
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	contacts, err := h.Contacts()
	if err != nil {
		return cli.Usage(err)
	}
	req, peers, err := payRequest(cmd, h, contacts)
	if err != nil {
		return err
	}
	cli.NoteIfAmbiguous(cmd, req.Amount)
	submitting := false
	err = cli.RunSession(ctx, cmd, func(s *cli.Session) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if req.From, err = payingAccount(ctx, s, cmd.String("from")); err != nil {
			return err
		}
		submitting = true
		p := paymentFlow{cmd: cmd, session: s, target: target, asJSON: asJSON, printer: cli.Printer{Out: cmd.Root().Writer, Contacts: contacts}, dialer: dialPeers(ctx, s.Client, peers)}
		defer p.dialer.stop()
		return p.pay(ctx, req)
	})
	if ctx.Err() != nil && !submitting {
		return cli.WithHint(err, "nothing was signed")
	}
	return err
}

// payRequest builds the request for the home's peer. It also returns the peers that a payment request asks the payer to
// dial.
func payRequest(cmd *cli.Command, h *home.Home, contacts contacts.Book) (*api.PayRequest, []string, error) {
	req := &api.PayRequest{Again: cmd.Bool("again"), Payout: cmd.Bool("payout")}
	var peers []string
	if cmd.Args().Present() {
		uri, err := cli.OneArg(cmd, "URI")
		if err != nil {
			return nil, nil, err
		}
		r, err := readRequest(cmd, h, uri)
		if err != nil {
			return nil, nil, err
		}
		req.Request, req.Amount, peers = r.String(), cmd.String("amount"), r.Peers
	} else {
		for _, name := range []string{"to", "amount"} {
			if cmd.String(name) == "" {
				return nil, nil, cli.Usagef("--%s is missing: use --to ACCOUNT --amount AMOUNT, or the URI of a payment request", name)
			}
		}
		if strings.Contains(strings.ToLower(cmd.String("to")), "allegro:") {
			return nil, nil, cli.Usagef("--to takes an account, not a payment request: leave out --to and --amount, and pass the request in quotes")
		}
		to, err := contacts.Resolve(cmd.String("to"))
		if err != nil {
			return nil, nil, cli.Usagef("--to: %w", err)
		}
		req.To, req.Asset, req.Amount, req.Note = to.Hex(), cmd.String("asset"), cmd.String("amount"), cmd.String("note")
	}
	switch parents := cmd.String("parents"); parents {
	case "auto":
		req.Auto = true
	case "none":
	default:
		for _, id := range strings.Split(parents, ",") {
			req.Parents = append(req.Parents, strings.TrimSpace(id))
		}
	}
	return req, peers, nil
}

// paymentFlow submits one payment and prints its progress up to the target stage.
type paymentFlow struct {
	cmd     *cli.Command
	session *cli.Session
	target  fastpay.Stage
	asJSON  bool
	printer cli.Printer
	dialer  *peerDialer
}

func (p *paymentFlow) pay(ctx context.Context, req *api.PayRequest) error {
	deadline := time.Now().Add(p.cmd.Duration("timeout"))
	var paid api.Paid
	if err := p.session.PostUntil(ctx, deadline, api.RoutePayments, req, &paid); err != nil {
		return SubmitError(p.inTokens(err, req), ctx.Err() != nil, cli.HomeArg(p.session.Home.Dir()))
	}
	doc := paid.Payment
	r, err := request.Parse(req.Request)
	switch part := err == nil && doc.Amount != r.Amount.Dec(); {
	case paid.Before && part:
		cli.Note(p.cmd, "payment %s has already paid %s of this request: nothing was signed", doc.TxID, format.Amount(doc.Amount, doc.Decimals, doc.Symbol))
	case paid.Before:
		cli.Note(p.cmd, "%s", repeatedText(&doc))
	case part && req.Amount == "":
		cli.Note(p.cmd, "this wallet has already paid a part of the requested %s, so this payment is for the remainder", format.Amount(r.Amount.Dec(), doc.Decimals, doc.Symbol))
	}
	return p.track(ctx, doc, deadline)
}

// track waits for each stage of a signed payment up to the target, and prints it.
func (p *paymentFlow) track(ctx context.Context, doc document.Payment, deadline time.Time) error {
	timeout := p.cmd.Duration("timeout")
	if !p.asJSON {
		p.printer.Heading(&doc)
	}
	for _, stage := range []fastpay.Stage{fastpay.StageAccepted, fastpay.StageCertified, fastpay.StageIncluded, fastpay.StageFinalized} {
		if stage.Rank() > p.target.Rank() {
			break
		}
		query := url.Values{"wait": {string(stage)}, "timeout": {api.TimeoutUntil(deadline).String()}}
		if err := p.session.Get(ctx, api.RoutePayment, doc.TxID, query, &doc); err != nil {
			check := "allegro tx show " + doc.TxID + cli.HomeArg(p.session.Home.Dir())
			if ctx.Err() != nil {
				return cli.WithHint(ctx.Err(), fmt.Sprintf("do not pay again: payment %s is signed and continues while this home's peer is running; see %s", doc.TxID, check))
			}
			return cli.WithHint(cli.Fail(cli.ExitOutcomeUnknown, "payment %s is signed and continues while this home's peer is running, but its stage is unknown: %w", doc.TxID, err),
				"do not pay again: "+check)
		}
		if cli.StageOf(&doc).Rank() < stage.Rank() {
			break
		}
		if !p.asJSON {
			p.printer.Reached(&doc, stage)
		}
	}
	result := struct {
		document.Payment
		api.NoteDelivery
	}{doc, p.awaitNote(ctx, &doc, deadline)}
	if p.asJSON {
		if err := cli.WriteJSON(p.cmd.Root().Writer, &result); err != nil {
			return err
		}
	}
	return p.dialer.annotate(cli.StageError(&doc, p.target, timeout, cli.HomeArg(p.session.Home.Dir())), cli.StageOf(&doc))
}

// SubmitError adds a hint to the error of a request to pay. The payment may have been signed anyway, if the command was
// interrupted or the peer stopped before it responded.
func SubmitError(err error, interrupted bool, homeArg string) error {
	check := "the payment may have been signed: check allegro tx list" + homeArg + " before you pay again"
	reply := new(api.Error)
	switch {
	case interrupted:
		return cli.WithHint(err, check)
	case errors.Is(err, api.ErrUnreachable) && !errors.Is(err, api.ErrNotSent):
		return cli.WithHint(cli.WithCode(cli.ExitOutcomeUnknown, err), check)
	case errors.As(err, &reply) && reply.Code == strings.ToLower(string(fastpay.InsufficientFunds)):
		return cli.WithHint(cli.APIError(err), "allegro balance"+homeArg+" shows the spendable amount")
	}
	return err
}

// repeatedText describes the payment that already exists for a request. It suggests --again only once that payment is
// certified, because a pending one should not be repeated.
func repeatedText(doc *document.Payment) string {
	stage := cli.StageOf(doc)
	if stage.Rank() >= fastpay.StageCertified.Rank() {
		return fmt.Sprintf("this request was already paid by payment %s: nothing was signed; use --again to pay it again", doc.TxID)
	}
	state := "pending"
	if stage.Terminal() {
		state = string(stage)
	}
	return fmt.Sprintf("this request already has a payment, %s, which is %s: nothing new was signed", doc.TxID, state)
}

// inTokens restates an INSUFFICIENT_FUNDS refusal in tokens of the payment's asset. Peers count in units, because the
// protocol has no decimals. An older peer's refusal has no fields and is returned unchanged.
func (p *paymentFlow) inTokens(err error, req *api.PayRequest) error {
	refusal, ok := errors.AsType[*api.Error](err)
	if !ok || refusal.Fields == nil || !errors.Is(refusal, fastpay.InsufficientFunds) {
		return err
	}
	name := req.Asset
	if r, parseErr := request.Parse(req.Request); parseErr == nil {
		name = r.Asset.Hex()
	}
	file, fileErr := p.session.Home.Network()
	if fileErr != nil {
		return err // the refusal matters more than its units
	}
	asset, assetErr := file.AssetNamed(name)
	if assetErr != nil {
		return err
	}
	restated := *refusal
	restated.Message = refusal.Fields.Render(func(units string) string { return format.Amount(units, &asset.Decimals, &asset.Symbol) }, format.Time)
	return &restated
}
