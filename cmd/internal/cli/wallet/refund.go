package wallet

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"golang.org/x/term"
)

const refundRules = "A refund never exceeds the payer's finalized payments; the command waits if a payment is not final yet. Repeating\n" +
	"the command pays nothing and reports the first refund, unless that refund failed or expired. A second refund of the\n" +
	"same amount requires --key. The output and exit codes are those of allegro pay."

func refundFlags(more ...cli.Flag) []cli.Flag {
	return cli.BooksFlags(cli.HomeFlags(append(more,
		&cli.StringFlag{Name: "amount", Usage: "`AMOUNT` of tokens to refund (default: all that remains)"},
		&cli.StringFlag{Name: "to", Usage: "send the refund to `ACCOUNT` instead of the payer; prompted for if the money came by an ordinary transfer"},
		&cli.StringFlag{Name: "key", Usage: "idempotency key: each `TEXT` is refunded at most once for an invoice or order"},
		&cli.StringFlag{Name: "wait", Value: "certified", Usage: "`STAGE` to wait for: accepted, certified, included or finalized"},
		&cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "maximum `DURATION` to wait"},
	)...))
}

func invoicesRefundCommand() *cli.Command {
	return &cli.Command{
		Name: "refund", Usage: "refund an invoice in full or in part", ArgsUsage: "NUMBER", Description: refundRules,
		Flags: refundFlags(
			&cli.BoolFlag{Name: "excess", Usage: "refund only what was paid beyond the invoice's amount, by default to the last payer"},
			&cli.StringFlag{Name: "payer", Usage: "`ACCOUNT` to refund, if several have paid"},
			&cli.StringFlag{Name: "asset", Usage: "`ASSET` to refund (default: the invoice's asset)"},
			earlierInvoiceFlag(),
		),
		Action: cli.WithBooks(func(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
			inv, err := namedInvoice(ctx, cmd, s)
			if err != nil {
				return err
			}
			call := refundCall{route: api.RouteRefunds, RefundRequest: api.RefundRequest{Number: inv.Number, Asset: inv.Asset}}
			if cmd.Bool("excess") {
				call.route = api.RouteRefundExcess
			}
			return runRefund(ctx, cmd, s, &call, asJSON)
		}),
	}
}

func ordersRefundCommand() *cli.Command {
	return &cli.Command{
		Name: "refund", Usage: "refund one order in full or in part, with or without an invoice", ArgsUsage: "TXID", Description: refundRules,
		Flags: refundFlags(),
		Action: cli.WithBooks(func(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
			id, err := cli.OneArg(cmd, "TXID")
			if err != nil {
				return err
			}
			var order api.Order
			if err := s.Get(ctx, api.RouteOrder, id, nil, &order); err != nil {
				return err
			}
			return runRefund(ctx, cmd, s, &refundCall{api.RouteRefundOrder, order.TxID, api.RefundRequest{Asset: order.Asset}}, asJSON)
		}),
	}
}

// refundCall is a refund request with its route.
type refundCall struct {
	route, id string
	api.RefundRequest
}

func runRefund(ctx context.Context, cmd *cli.Command, s *cli.Session, req *refundCall, asJSON bool) error {
	target, err := cli.ParseStage(cmd.String("wait"))
	if err != nil {
		return err
	}
	timeout, err := cli.Timeout(cmd)
	if err != nil {
		return err
	}
	printer, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	if err := req.applyFlags(cmd, printer.Contacts); err != nil {
		return err
	}
	cli.NoteIfAmbiguous(cmd, req.Amount)
	p := paymentFlow{cmd: cmd, session: s, target: target, asJSON: asJSON, printer: printer, dialer: dialPeers(ctx, s.Client, nil)}
	defer p.dialer.stop()
	err = p.refund(ctx, req, timeout)
	if reply, ok := errors.AsType[*api.Error](err); !ok || reply.Code != api.CodeNeedsAddress {
		return err
	}
	if in, ok := cmd.Root().Reader.(*os.File); asJSON || !ok || !term.IsTerminal(int(in.Fd())) {
		return err
	}
	if req.To, err = askRefundAddress(ctx, cmd, printer.Contacts); err != nil {
		return err
	}
	return p.refund(ctx, req, timeout)
}

// askRefundAddress prompts for the address that receives the refund of an ordinary transfer.
func askRefundAddress(ctx context.Context, cmd *cli.Command, names contacts.Book) (string, error) {
	fmt.Fprintf(cmd.Root().ErrWriter, "The money came by an ordinary transfer, whose sender may be an exchange.\nThe customer's address for the refund: ")
	lines := bufio.NewScanner(cmd.Root().Reader)
	read := make(chan bool, 1) // a terminal read cannot be canceled, and lasts until the process exits
	go func() { read <- lines.Scan() }()
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case <-read:
	}
	if err := lines.Err(); err != nil {
		return "", cli.Fail(cli.ExitInternal, "reading the address: %w", err)
	}
	answer := strings.TrimSpace(lines.Text())
	if answer == "" {
		return "", cli.Usagef("nothing was refunded: type the address, or name it with --to")
	}
	account, err := names.Resolve(answer)
	if err != nil {
		return "", cli.Usagef("nothing was refunded: %w", err)
	}
	return account.Hex(), nil
}

// refund requests a refund and tracks its payment.
func (p *paymentFlow) refund(ctx context.Context, req *refundCall, timeout time.Duration) error {
	cmd, s := p.cmd, p.session
	deadline := time.Now().Add(timeout)
	submitting, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	var paid api.Paid
	if err := s.Post(submitting, req.route, req.id, req.RefundRequest, &paid); err != nil {
		if ctx.Err() == nil && submitting.Err() != nil {
			return cli.WithHint(cli.Fail(cli.ExitDeadline, "the peer did not confirm the refund within %s: a payment to be refunded may not be final yet, or no validator may be reachable", timeout),
				"run the same command again: it will not refund twice")
		}
		return SubmitError(p.inTokens(err, &api.PayRequest{Asset: req.Asset}), ctx.Err() != nil, cli.HomeArg(s.Home.Dir()))
	}
	if paid.Before {
		cli.Note(cmd, "already refunded by payment %s: nothing was signed; to refund again, use a new --key", paid.TxID)
	}
	return p.track(ctx, paid.Payment, deadline)
}

// applyFlags completes the request from the flags. It refuses empty values, so that an unset variable in a script does
// not refund everything.
func (r *refundCall) applyFlags(cmd *cli.Command, names contacts.Book) error {
	flags, err := cli.FlagValues(cmd, "amount", "payer", "to", "asset", "key", "until")
	if err != nil {
		return err
	}
	for _, name := range []string{"payer", "to"} {
		if !flags.Has(name) {
			continue
		}
		account, err := names.Resolve(flags.Get(name))
		if err != nil {
			return cli.Usagef("--%s: %w", name, err)
		}
		flags.Set(name, account.Hex())
	}
	r.Until, r.Payer, r.To = flags.Get("until"), flags.Get("payer"), flags.Get("to")
	r.Asset, r.Amount, r.Key = cmp.Or(flags.Get("asset"), r.Asset), flags.Get("amount"), flags.Get("key")
	return nil
}
