package wallet

import (
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
)

// InvoicesCommand returns the command group invoices.
func InvoicesCommand() *cli.Command {
	return &cli.Command{
		Name:        "invoices",
		Usage:       "list, show and refund invoices",
		Description: "An invoice is a payment request together with its orders and refunds. Create one with allegro request; its note is the invoice number.",
		Commands: []*cli.Command{
			{
				Name: "list", Usage: "list invoices, newest first",
				Flags: cli.BooksFlags(cli.ListFlags(50,
					&cli.StringFlag{Name: "state", Usage: "only invoices in `STATE`: open, part_paid, paid, part_refunded, refunded, expired or removed"},
				)),
				Action: cli.WithBooks(listInvoices),
			},
			{
				Name: "show", Usage: "show an invoice with its orders and refunds", ArgsUsage: "NUMBER",
				Flags:  cli.BooksFlags(cli.HomeFlags(earlierInvoiceFlag())),
				Action: cli.WithBooks(showInvoice),
			},
			invoicesRefundCommand(),
		},
	}
}

func earlierInvoiceFlag() cli.Flag {
	return &cli.StringFlag{Name: "until", Usage: "if NUMBER was used more than once, select the last invoice created before `DATE`"}
}

func listInvoices(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	query, err := cli.ListQuery(cmd, "state")
	if err != nil {
		return err
	}
	var doc api.Invoices
	if err := s.Get(ctx, api.RouteInvoices, "", query, &doc); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	cli.PrintCursor(cmd, doc.NextCursor)
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "NUMBER\tSTATE\tAMOUNT\tPAID\tREFUNDED\tOPEN\tCREATED\n")
	for _, inv := range doc.Invoices {
		tokens := func(units string) string { return format.Amount(units, inv.Decimals, inv.Symbol) }
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", format.Printable(inv.Number), inv.State, tokens(inv.Amount), tokens(inv.Paid), tokens(inv.Refunded), tokens(inv.Open), format.DateMicros(inv.Made))
	}
	return t.Flush()
}

// namedInvoice fetches the invoice that the command's argument names.
func namedInvoice(ctx context.Context, cmd *cli.Command, s *cli.Session) (*api.Invoice, error) {
	number, err := cli.OneArg(cmd, "NUMBER")
	if err != nil {
		return nil, err
	}
	query, err := cli.FlagValues(cmd, "until")
	if err != nil {
		return nil, err
	}
	query.Set("number", number)
	inv := new(api.Invoice)
	return inv, s.Get(ctx, api.RouteInvoice, "", query, inv)
}

func showInvoice(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	inv, err := namedInvoice(ctx, cmd, s)
	if err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, inv)
	}
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	tokens := func(units string) string { return format.Amount(units, inv.Decimals, inv.Symbol) }
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "invoice %s\n  state\t%s\n  to\t%s\n  created\t%s\n", format.Printable(inv.Number), inv.State, p.Name(inv.Payee), format.DateMicros(inv.Made))
	if inv.Expires != nil {
		fmt.Fprintf(t, "  until\t%s\n", format.Date(*inv.Expires))
	}
	fmt.Fprintf(t, "  amount\t%s\n  paid\t%s\n  refunded\t%s\n  open\t%s\n", tokens(inv.Amount), tokens(inv.Paid), tokens(inv.Refunded), tokens(inv.Open))
	if inv.Excess != "" && inv.Excess != "0" {
		fmt.Fprintf(t, "  excess\t%s\n", tokens(inv.Excess))
	}
	for _, o := range inv.Orders {
		fmt.Fprintf(t, "  order\t%s\tfrom %s\t%s\t%s\t%s\n", format.Amount(o.Amount, o.Decimals, o.Symbol), p.Name(o.Payer), o.State, paidAt(&o), o.TxID)
	}
	printRefunds(t, p, inv.Refunds)
	return t.Flush()
}

func printRefunds(t *tabwriter.Writer, p cli.Printer, refunds []api.Refund) {
	for _, r := range refunds {
		fmt.Fprintf(t, "  refund\t%s\tto %s\t%s\t%s\t%s\n", format.Amount(r.Amount, r.Decimals, r.Symbol), p.Name(r.To), r.State, format.DateMicros(r.Made), r.TxID)
	}
}
