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

func invoicesRefundCommand() *cli.Command {
	return &cli.Command{
		Name: "refund", Usage: "refund an invoice in full or in part", ArgsUsage: "NUMBER",
		Description: "A refund never exceeds the payer's finalized payments; the command waits if a payment is not final yet. Repeating\n" +
			"the command pays nothing and reports the first refund, unless that refund failed or expired. A second refund of the\n" +
			"same amount requires --key. The output and exit codes are those of allegro pay.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "amount", Usage: "`AMOUNT` of tokens to refund (default: all that remains)"},
			&cli.StringFlag{Name: "payer", Usage: "`ACCOUNT` to refund, if several have paid"},
			&cli.StringFlag{Name: "to", Usage: "send the refund to `ACCOUNT` instead of the payer; prompted for if the invoice was paid by an ordinary transfer"},
			&cli.StringFlag{Name: "asset", Usage: "`ASSET` to refund (default: the invoice's asset)"},
			&cli.StringFlag{Name: "key", Usage: "idempotency key: each `TEXT` is refunded at most once for an invoice"},
			earlierInvoiceFlag(),
			&cli.StringFlag{Name: "wait", Value: "certified", Usage: "`STAGE` to wait for: accepted, certified, included or finalized"},
			&cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "maximum `DURATION` to wait"},
		),
		Action: cli.WithSession(refundInvoice),
	}
}

func refundInvoice(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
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
	inv, err := namedInvoice(ctx, cmd, s)
	if err != nil {
		return err
	}
	req, err := refundRequest(cmd, inv, printer.Contacts)
	if err != nil {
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
	fmt.Fprintf(cmd.Root().ErrWriter, "This invoice was paid by an ordinary transfer, whose sender may be an exchange.\nThe customer's address for the refund: ")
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
func (p *paymentFlow) refund(ctx context.Context, req *api.RefundRequest, timeout time.Duration) error {
	cmd, s := p.cmd, p.session
	deadline := time.Now().Add(timeout)
	submitting, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	var paid api.Paid
	if err := s.Post(submitting, api.RouteRefunds, "", req, &paid); err != nil {
		if ctx.Err() == nil && submitting.Err() != nil {
			return cli.WithHint(cli.Fail(cli.ExitDeadline, "no refund within %s: a payment for the invoice is not final yet, or the peer cannot reach any validator", timeout),
				"run the same command again: it will not refund twice")
		}
		return SubmitError(p.inTokens(err, &api.PayRequest{Asset: req.Asset}), ctx.Err() != nil, cli.HomeArg(s.Home.Dir()))
	}
	if paid.Before {
		cli.Note(cmd, "already refunded by payment %s: nothing was signed; to refund again, use a new --key", paid.TxID)
	}
	return p.track(ctx, paid.Payment, deadline)
}

// refundRequest builds the request from the flags. It refuses empty values, so that an unset variable in a script does
// not refund everything.
func refundRequest(cmd *cli.Command, inv *api.Invoice, names contacts.Book) (*api.RefundRequest, error) {
	flags, err := cli.FlagValues(cmd, "amount", "payer", "to", "asset", "key", "until")
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"payer", "to"} {
		if !flags.Has(name) {
			continue
		}
		account, err := names.Resolve(flags.Get(name))
		if err != nil {
			return nil, cli.Usagef("--%s: %w", name, err)
		}
		flags.Set(name, account.Hex())
	}
	return &api.RefundRequest{
		Number: inv.Number, Until: flags.Get("until"), Payer: flags.Get("payer"), To: flags.Get("to"),
		Asset: cmp.Or(flags.Get("asset"), inv.Asset), Amount: flags.Get("amount"), Key: flags.Get("key"),
	}, nil
}
