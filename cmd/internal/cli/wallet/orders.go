package wallet

import (
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/printable"
)

// OrdersCommand returns the command group orders.
func OrdersCommand() *cli.Command {
	return &cli.Command{
		Name:  "orders",
		Usage: "list incoming payments and their status",
		Description: "An order is an incoming payment. It is accepted according to the [[accept]] rules in config.toml. The receiver set in\n" +
			"delivery.webhook or delivery.command gets a message then, and another when the payment is final, fails or expires.\n" +
			"An ordinary Tempo transfer is also an order, and is accepted when it is final.",
		Commands: []*cli.Command{
			{
				Name: "list", Usage: "list orders, waiting ones first and then newest first",
				Flags: cli.BooksFlags(cli.ListFlags(50,
					&cli.StringFlag{Name: "state", Usage: "only orders in `STATE`: waiting, accepted, reversed or final"},
					&cli.StringFlag{Name: "to", Usage: "only payments to `ACCOUNT`, one of the peer's accounts"},
				)),
				Action: cli.WithBooks(listOrders),
			},
			{
				Name: "show", Usage: "show an order, the reason for its state, and its messages", ArgsUsage: "TXID",
				Flags: cli.BooksFlags(cli.HomeFlags()),
				Action: onOrder(func(ctx context.Context, s *cli.Session, id string, doc *api.Order) error {
					return s.Get(ctx, api.RouteOrder, id, nil, doc)
				}),
			},
			ordersAssignCommand(),
			ordersRefundCommand(),
			ordersRedeliverCommand(),
			ordersExportCommand(),
		},
	}
}

func listOrders(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	query, err := cli.ListQuery(cmd, "state")
	if err != nil {
		return err
	}
	payee, err := ownAccount(ctx, s, cmd.String("to"))
	if err != nil {
		return err
	}
	if payee != "" {
		query.Set("payee", payee)
	}
	var doc api.Orders
	if err := s.Get(ctx, api.RouteOrders, "", query, &doc); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	cli.PrintCursor(cmd, doc.NextCursor)
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "STATE\tSTAGE\tFROM\tAMOUNT\tFOR\tDELIVERED\tPAID\tTXID\n")
	for i := range doc.Orders {
		o := &doc.Orders[i]
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", o.State, o.Stage, p.Name(o.Payer), format.Amount(o.Amount, o.Decimals, o.Symbol), purposeText(o), lastDelivered(o), paidAt(o), o.TxID)
	}
	return t.Flush()
}

// paidAt returns the time of an order's payment.
func paidAt(o *api.Order) string {
	if o.Paid == nil {
		return "–"
	}
	return format.DateMicros(*o.Paid)
}

// onOrder returns an action that obtains the order with the given TXID through call and prints it.
func onOrder(call func(ctx context.Context, s *cli.Session, id string, doc *api.Order) error) cli.ActionFunc {
	return cli.WithBooks(func(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
		id, err := cli.OneArg(cmd, "TXID")
		if err != nil {
			return err
		}
		var doc api.Order
		if err := call(ctx, s, id, &doc); err != nil {
			return err
		}
		return printOrder(cmd, s, &doc, asJSON)
	})
}

// printOrder prints an order in detail.
func printOrder(cmd *cli.Command, s *cli.Session, o *api.Order, asJSON bool) error {
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, o)
	}
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	d := s.Home.Config().Delivery
	receiver := d.Webhook != "" || len(d.Command) > 0
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "order %s\n", o.TxID)
	fmt.Fprintf(t, "  from\t%s\n  to\t%s\n  amount\t%s\n  state\t%s\n", p.Name(o.Payer), p.Name(o.Payee), format.Amount(o.Amount, o.Decimals, o.Symbol), o.State)
	fmt.Fprintf(t, "  stage\t%s, %s required (%s)\n  for\t%s\n", o.Stage, o.At, format.Printable(o.Reason), purposeText(o))
	if o.Paid != nil {
		fmt.Fprintf(t, "  paid\t%s\n", paidAt(o))
	}
	if o.Request != nil && o.NoteText != nil {
		fmt.Fprintf(t, "  note\t%s\n", printable.Quote(*o.NoteText))
	}
	if o.NoteHash != nil {
		fmt.Fprintf(t, "  note hash\t%s\n", *o.NoteHash)
	}
	if o.Transfer != nil {
		fmt.Fprintf(t, "  transfer\ttransaction %s in block %d\n  memo\t%s\n", o.Transfer.TxHash, o.Transfer.Block, o.Transfer.Memo)
	}
	for _, m := range o.Messages {
		fmt.Fprintf(t, "  %s\t%s, %s\n", m.Kind, format.DateMicros(m.Made), DeliveryText(&m, receiver))
	}
	printRefunds(t, p, o.Refunds)
	return t.Flush()
}

// purposeText returns the request or note that an order refers to.
func purposeText(o *api.Order) string {
	switch {
	case o.Request == nil && o.NoteText != nil:
		return printable.Quote(*o.NoteText) // quoted, so that a payer's note cannot imitate a paid request
	case o.Request == nil && o.NoteHash != nil:
		return "hash " + (*o.NoteHash)[:10] + "…"
	case o.Request == nil:
		return "–"
	case o.Request.Removed:
		return format.Printable(o.Request.Note) + " (" + string(o.Request.Verdict) + ", removed)"
	case o.Request.Late:
		return format.Printable(o.Request.Note) + " (" + string(o.Request.Verdict) + ", late)"
	}
	return format.Printable(o.Request.Note) + " (" + string(o.Request.Verdict) + ")"
}

// lastDelivered returns the kind of the order's last delivered message.
func lastDelivered(o *api.Order) string {
	last := orders.Kind("–")
	for _, m := range o.Messages {
		if m.Delivered != nil {
			last = m.Kind
		}
	}
	return string(last)
}

// DeliveryText describes when a message was delivered, or why it was not.
func DeliveryText(m *api.OrderMessage, receiver bool) string {
	switch {
	case m.Delivered != nil:
		return "delivered at " + format.DateMicros(*m.Delivered)
	case !receiver:
		return "not delivered: config.toml has neither delivery.webhook nor delivery.command"
	case m.Problem != nil:
		return "not delivered after " + m.Attempts + " attempts: " + format.Printable(*m.Problem)
	}
	return "not delivered"
}
