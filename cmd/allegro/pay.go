package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/urfave/cli/v3"
)

func payCommand() *cli.Command {
	return &cli.Command{
		Name:  "pay",
		Usage: "pay somebody, or what a payment request asks for, and wait until it is sure", ArgsUsage: "[URI]",
		Description: "The payment is journaled before it leaves, and a running peer goes on with it whatever happens to\n" +
			"this command. Without a running peer one is started for the moment.\n\n" +
			"URI is a payment request, allegro:0x…, as allegro request prints it: put it in quotes. It says whom to pay what\n" +
			"by itself; one that is of another network or has expired is refused, and so is an --amount that differs. One that was\n" +
			"paid already is not paid twice: the command tells of the first payment, and ends as that stands. With --to each\n" +
			"command pays, unless the same order still waits for its quorum: then it was most likely typed again.\n\n" +
			"Exit codes: 0 the stage was reached, 4 it was not in time or the payment expired, 5 refused or\n" +
			"failed, 7 something conflicting took its place, 8 it may be signed or is: look before you pay again.",
		Flags: homeFlags(
			&cli.StringFlag{Name: "to", Usage: "pay `ACCOUNT`: an address, or a name of contacts.toml"},
			&cli.StringFlag{Name: "from", Usage: "pay from `ACCOUNT`, another one that the peer uses"},
			&cli.StringFlag{Name: "amount", Usage: "pay `AMOUNT` tokens, such as 10 or 10.50"},
			&cli.StringFlag{Name: "asset", Usage: "pay in `ASSET`, a symbol or address; by default the network's first"},
			&cli.StringFlag{Name: "parents", Value: "auto", Usage: "cite incoming payments as funds: auto, none, or `TXID`s with commas between"},
			&cli.StringFlag{Name: "note", Usage: "send `TEXT` to the payee, encrypted, if its key is known; all see its SHA-256, and can guess a short one"},
			&cli.BoolFlag{Name: "payout", Usage: "where money is in a vault: pay it out to ACCOUNT itself, outside"},
			&cli.BoolFlag{Name: "again", Usage: "pay once more what was paid already, or is on its way"},
			&cli.StringFlag{Name: "wait", Value: "certified", Usage: "wait for `STAGE`: accepted, certified, included or finalized"},
			&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "wait no longer than this `DURATION`"},
		),
		Action: withOutput(pay),
	}
}

// pay checks everything that can be checked before a peer is asked or started.
func pay(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	want, err := parseStage(cmd.String("wait"))
	if err != nil {
		return err
	}
	if cmd.Duration("timeout") <= 0 {
		return usagef("--timeout %s is not positive", cmd.Duration("timeout"))
	}
	h, err := openHome(cmd)
	if err != nil {
		return err
	}
	contacts, err := h.Contacts()
	if err != nil {
		return usage(err)
	}
	req, peers, err := payRequest(cmd, h, contacts)
	if err != nil {
		return err
	}
	asked := false
	err = inOpenSession(ctx, cmd, func(s *session) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if req.From, err = ownAccount(ctx, s, cmd.String("from")); err != nil {
			return err
		}
		asked = true
		p := paying{cmd: cmd, s: s, want: want, asJSON: asJSON, show: payments{out: cmd.Root().Writer, contacts: contacts}, met: meet(ctx, s.Client, peers)}
		defer p.met.end()
		return p.run(ctx, req)
	})
	if ctx.Err() != nil && !asked {
		return withHint(err, "nothing was signed")
	}
	return err
}

// payRequest is what the home's peer is asked to pay, and the peers to dial for it.
func payRequest(cmd *cli.Command, h *home.Home, contacts contacts.Book) (*api.PayRequest, []string, error) {
	req := &api.PayRequest{Again: cmd.Bool("again"), Payout: cmd.Bool("payout")}
	var peers []string
	if cmd.Args().Present() {
		uri, err := takesOne(cmd, "URI")
		if err != nil {
			return nil, nil, err
		}
		r, err := readRequest(cmd, h, uri)
		if err != nil {
			return nil, nil, err
		}
		req.Request, peers = r.String(), r.Peers
	} else {
		for _, name := range []string{"to", "amount"} {
			if cmd.String(name) == "" {
				return nil, nil, usagef("--%s is missing: want --to ACCOUNT --amount AMOUNT, or the URI of a payment request", name)
			}
		}
		if strings.Contains(strings.ToLower(cmd.String("to")), "allegro:") {
			return nil, nil, usagef("--to is an account, not a payment request: leave out --to and --amount, and give the request in quotes")
		}
		to, err := contacts.Resolve(cmd.String("to"))
		if err != nil {
			return nil, nil, usagef("--to: %w", err)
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

// parseStage reads a stage that one can wait for.
func parseStage(text string) (fastpay.Stage, error) {
	stage := fastpay.Stage(strings.ToUpper(text))
	if stage.Rank() == 0 || stage == fastpay.StageQueuedOnchain {
		return "", usagef("--wait %q: want accepted, certified, included or finalized", text)
	}
	return stage, nil
}

// paying is one payment on its way.
type paying struct {
	cmd    *cli.Command
	s      *session
	want   fastpay.Stage
	asJSON bool
	show   payments
	met    *meeting
}

func (p *paying) run(ctx context.Context, req *api.PayRequest) error {
	timeout := p.cmd.Duration("timeout")
	deadline := time.Now().Add(timeout)
	var paid api.Paid
	asked, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if err := p.s.Post(asked, api.RoutePayments, "", req, &paid); err != nil {
		if ctx.Err() == nil && asked.Err() != nil {
			return fail(exitDeadline, "nothing was signed within %s: the peer has not seen the chain yet, or reaches no validator", timeout)
		}
		return unpaid(p.inTokens(err, req), ctx.Err() != nil, inHome(p.s.home.Dir()))
	}
	doc := paid.Payment
	if paid.Before {
		note(p.cmd, "%s", beforeText(&doc))
	}
	return p.follow(ctx, doc, deadline)
}

// follow tells the stages of a payment that is signed, up to the one that is wanted.
func (p *paying) follow(ctx context.Context, doc document.Payment, deadline time.Time) error {
	timeout := p.cmd.Duration("timeout")
	if !p.asJSON {
		p.show.heading(&doc)
	}
	for _, stage := range []fastpay.Stage{fastpay.StageAccepted, fastpay.StageCertified, fastpay.StageIncluded, fastpay.StageFinalized} {
		if stage.Rank() > p.want.Rank() {
			break
		}
		left := max(time.Until(deadline), time.Millisecond)
		query := url.Values{"wait": {string(stage)}, "timeout": {left.String()}}
		if err := p.s.Get(ctx, api.RoutePayment, doc.TxID, query, &doc); err != nil {
			look := "allegro tx show " + doc.TxID + inHome(p.s.home.Dir())
			if ctx.Err() != nil {
				return withHint(ctx.Err(), fmt.Sprintf("payment %s is signed and goes on while this home's peer runs, do not pay again: %s", doc.TxID, look))
			}
			return withHint(fail(exitUntold, "payment %s is signed and goes on while this home's peer runs, but its stage is not known: %w", doc.TxID, err),
				"do not pay again: "+look)
		}
		if stageOf(&doc).Rank() < stage.Rank() {
			break
		}
		if !p.asJSON {
			p.show.reached(&doc, stage)
		}
	}
	result := struct {
		document.Payment
		api.NoteDelivery
	}{doc, p.tellNote(ctx, &doc, deadline)}
	if p.asJSON {
		if err := writeJSON(p.cmd.Root().Writer, &result); err != nil {
			return err
		}
	}
	return p.met.explain(endOf(&doc, p.want, timeout, inHome(p.s.home.Dir())), stageOf(&doc))
}

// unpaid is how a command ends that has heard of no payment: there may be one all the same
// if it was interrupted, or its peer was, before the answer came.
func unpaid(err error, interrupted bool, inHome string) error {
	look := "the payment may be signed: look with allegro tx list" + inHome + " before you pay again"
	told := new(api.Error)
	switch {
	case interrupted:
		return withHint(err, look)
	case errors.Is(err, api.ErrUnreachable) && !errors.Is(err, api.ErrNotSent):
		return withHint(withCode(exitUntold, err), look)
	case errors.As(err, &told) && told.Code == strings.ToLower(string(fastpay.InsufficientFunds)):
		return withHint(apiError(err), "allegro balance"+inHome+" shows what can be spent")
	}
	return err
}

// beforeText tells of the payment that a request has already. One that is on its way is not
// to be made again.
func beforeText(doc *document.Payment) string {
	at := stageOf(doc)
	if at.Rank() >= fastpay.StageCertified.Rank() {
		return fmt.Sprintf("this request was paid already, by payment %s: nothing was signed; --again pays it once more", doc.TxID)
	}
	state := "on its way"
	if at.Terminal() {
		state = string(at)
	}
	return fmt.Sprintf("this request has a payment already, %s, which is %s: nothing new was signed", doc.TxID, state)
}

// endOf is how a command ends that waited for a stage of a payment.
func endOf(doc *document.Payment, want fastpay.Stage, timeout time.Duration, inHome string) error {
	at := stageOf(doc)
	switch {
	case at.Rank() >= want.Rank():
		return nil
	case at == fastpay.StageExpired:
		return fail(exitDeadline, "payment %s is EXPIRED: %s", doc.TxID, doc.Why)
	case at == fastpay.StageConflicted:
		return fail(exitConflict, "payment %s is CONFLICTED: %s", doc.TxID, doc.Why)
	case at.Terminal():
		return fail(exitRejected, "payment %s is %s: %s%s", doc.TxID, at, doc.Why, waitingText(doc))
	}
	have := fmt.Sprintf("%d of %d votes, %d are needed", doc.Weight, doc.Total, doc.Threshold)
	if at.Rank() >= fastpay.StageCertified.Rank() {
		have = "it is " + string(at)
	}
	return withHint(fail(exitDeadline, "payment %s is not %s after %s: %s%s", doc.TxID, want, timeout, have, waitingText(doc)),
		fmt.Sprintf("it goes on while this home's peer runs, do not pay again: allegro why %s%s", doc.TxID, inHome))
}

// waitingText says who has not voted, and why.
func waitingText(doc *document.Payment) string {
	var parts []string
	for _, w := range doc.Waiting {
		text := w.Validator
		if w.Problem != nil {
			text += ": " + shortfallIn(*w.Problem, doc.Decimals, doc.Symbol)
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return ""
	}
	return "; " + strings.Join(parts, "; ")
}

// stageOf is a payment's stage.
func stageOf(doc *document.Payment) fastpay.Stage {
	if doc.Stage == nil {
		return fastpay.StageUnknown
	}
	return fastpay.Stage(*doc.Stage)
}
