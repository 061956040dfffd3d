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
		Name: "refund", Usage: "give back what was paid for an invoice, or a part of it", ArgsUsage: "NUMBER",
		Description: "A payer never gets back more than finalized blocks have of its payments: the command waits for one that is not\n" +
			"final yet. The same command again pays nothing and tells of the first refund, unless that came to nothing.\n" +
			"A second refund of the same amount needs a --key. Output and exit codes are those of allegro pay.",
		Flags: cli.HomeFlags(
			&cli.StringFlag{Name: "amount", Usage: "give back `AMOUNT` tokens; by default all that is left"},
			&cli.StringFlag{Name: "payer", Usage: "give back what `ACCOUNT` has paid, if several have"},
			&cli.StringFlag{Name: "to", Usage: "send it to `ACCOUNT` instead of the payer; asked for if the invoice was paid by an ordinary transfer"},
			&cli.StringFlag{Name: "asset", Usage: "give back what was paid in `ASSET`; by default the invoice's"},
			&cli.StringFlag{Name: "key", Usage: "name this refund `TEXT`: each name is paid once for an invoice"},
			earlierInvoiceFlag(),
			&cli.StringFlag{Name: "wait", Value: "certified", Usage: "wait for `STAGE`: accepted, certified, included or finalized"},
			&cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "wait no longer than this `DURATION`"},
		),
		Action: cli.WithSession(refundInvoice),
	}
}

func refundInvoice(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	want, err := cli.ParseStage(cmd.String("wait"))
	if err != nil {
		return err
	}
	timeout, err := cli.Timeout(cmd)
	if err != nil {
		return err
	}
	show, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	inv, err := namedInvoice(ctx, cmd, s)
	if err != nil {
		return err
	}
	req, err := refundRequest(cmd, inv, show.Contacts)
	if err != nil {
		return err
	}
	p := paying{cmd: cmd, s: s, want: want, asJSON: asJSON, show: show, met: meet(ctx, s.Client, nil)}
	defer p.met.end()
	err = p.refund(ctx, req, timeout)
	if told, ok := errors.AsType[*api.Error](err); !ok || told.Code != api.CodeNeedsAddress {
		return err
	}
	if in, ok := cmd.Root().Reader.(*os.File); asJSON || !ok || !term.IsTerminal(int(in.Fd())) {
		return err
	}
	if req.To, err = askRefundAddress(ctx, cmd, show.Contacts); err != nil {
		return err
	}
	return p.refund(ctx, req, timeout)
}

// askRefundAddress asks at the terminal where the refund of an ordinary transfer goes.
func askRefundAddress(ctx context.Context, cmd *cli.Command, names contacts.Book) (string, error) {
	fmt.Fprintf(cmd.Root().ErrWriter, "This invoice was paid by an ordinary transfer, whose sender may be an exchange.\nThe customer's address for the refund: ")
	lines := bufio.NewScanner(cmd.Root().Reader)
	read := make(chan bool, 1) // a read of a terminal cannot be broken off: it ends with the program
	go func() { read <- lines.Scan() }()
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case <-read:
	}
	if err := lines.Err(); err != nil {
		return "", cli.Fail(cli.ExitInternal, "asking for the address: %w", err)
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

// refund orders a refund and follows its payment.
func (p *paying) refund(ctx context.Context, req *api.RefundRequest, timeout time.Duration) error {
	cmd, s := p.cmd, p.s
	deadline := time.Now().Add(timeout)
	asked, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	var paid api.Paid
	if err := s.Post(asked, api.RouteRefunds, "", req, &paid); err != nil {
		if ctx.Err() == nil && asked.Err() != nil {
			return cli.WithHint(cli.Fail(cli.ExitDeadline, "no refund within %s: a payment of the invoice is not final yet, or the peer reaches no validator", timeout),
				"give the same command again: it pays once")
		}
		return Unpaid(p.inTokens(err, &api.PayRequest{Asset: req.Asset}), ctx.Err() != nil, cli.HomeArg(s.Home.Dir()))
	}
	if paid.Before {
		cli.Note(cmd, "this refund was made already, by payment %s: nothing was signed; a further one needs a --key of its own", paid.TxID)
	}
	return p.follow(ctx, paid.Payment, deadline)
}

// refundRequest is what the flags ask for. An empty one is refused: an amount that a script forgot to set
// must not mean everything.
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
