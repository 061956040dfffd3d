package main

import (
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/urfave/cli/v3"
)

func invoicesCommand() *cli.Command {
	return &cli.Command{
		Name:        "invoices",
		Usage:       "see what is open, paid and refunded, and give money back",
		Description: "An invoice is a payment request with its orders and refunds. allegro request makes one, and its note is the number.",
		Commands: []*cli.Command{
			{
				Name: "list", Usage: "list invoices, the newest first",
				Flags: listFlags(50,
					&cli.StringFlag{Name: "state", Usage: "only those in `STATE`: open, part_paid, paid, part_refunded, refunded, expired or removed"},
				),
				Action: inSession(listInvoices),
			},
			{
				Name: "show", Usage: "show an invoice with its orders and refunds", ArgsUsage: "NUMBER",
				Flags:  homeFlags(earlierInvoiceFlag()),
				Action: inSession(showInvoice),
			},
			invoicesRefundCommand(),
		},
	}
}

func earlierInvoiceFlag() cli.Flag {
	return &cli.StringFlag{Name: "until", Usage: "if NUMBER was used more than once: the last invoice made before `DATE`"}
}

func listInvoices(ctx context.Context, cmd *cli.Command, s *session, asJSON bool) error {
	if err := takesNothing(cmd); err != nil {
		return err
	}
	query, err := listQuery(cmd, "state")
	if err != nil {
		return err
	}
	var doc api.Invoices
	if err := s.Get(ctx, api.RouteInvoices, "", query, &doc); err != nil {
		return err
	}
	if asJSON {
		return writeJSON(cmd.Root().Writer, &doc)
	}
	sayMore(cmd, doc.NextCursor)
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "NUMBER\tSTATE\tAMOUNT\tPAID\tREFUNDED\tOPEN\tMADE\n")
	for _, inv := range doc.Invoices {
		tokens := func(units string) string { return amount(units, inv.Decimals, inv.Symbol) }
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", printable(inv.Number), inv.State, tokens(inv.Amount), tokens(inv.Paid), tokens(inv.Refunded), tokens(inv.Open), dateOfMicros(inv.Made))
	}
	return t.Flush()
}

// namedInvoice asks for the invoice that a command names.
func namedInvoice(ctx context.Context, cmd *cli.Command, s *session) (*api.Invoice, error) {
	number, err := takesOne(cmd, "NUMBER")
	if err != nil {
		return nil, err
	}
	query, err := flagValues(cmd, "until")
	if err != nil {
		return nil, err
	}
	query.Set("number", number)
	inv := new(api.Invoice)
	return inv, s.Get(ctx, api.RouteInvoice, "", query, inv)
}

func showInvoice(ctx context.Context, cmd *cli.Command, s *session, asJSON bool) error {
	inv, err := namedInvoice(ctx, cmd, s)
	if err != nil {
		return err
	}
	if asJSON {
		return writeJSON(cmd.Root().Writer, inv)
	}
	p, err := printerOf(cmd, s)
	if err != nil {
		return err
	}
	tokens := func(units string) string { return amount(units, inv.Decimals, inv.Symbol) }
	t := tabwriter.NewWriter(p.out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "invoice %s\n  state\t%s\n  to\t%s\n  made\t%s\n", printable(inv.Number), inv.State, p.name(inv.Payee), dateOfMicros(inv.Made))
	if inv.Expires != nil {
		fmt.Fprintf(t, "  until\t%s\n", dateOf(*inv.Expires))
	}
	fmt.Fprintf(t, "  amount\t%s\n  paid\t%s\n  refunded\t%s\n  open\t%s\n", tokens(inv.Amount), tokens(inv.Paid), tokens(inv.Refunded), tokens(inv.Open))
	for _, o := range inv.Orders {
		fmt.Fprintf(t, "  order\t%s\tfrom %s\t%s\t%s\t%s\n", amount(o.Amount, o.Decimals, o.Symbol), p.name(o.Payer), o.State, acceptedAt(&o), o.TxID)
	}
	for _, r := range inv.Refunds {
		fmt.Fprintf(t, "  refund\t%s\tto %s\t%s\t%s\t%s\n", amount(r.Amount, r.Decimals, r.Symbol), p.name(r.To), r.State, dateOfMicros(r.Made), r.TxID)
	}
	return t.Flush()
}
