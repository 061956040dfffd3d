package wallet

import (
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
)

func ordersAssignCommand() *cli.Command {
	return &cli.Command{
		Name: "assign", Usage: "count an order toward an invoice that it has missed", ArgsUsage: "TXID",
		Description: "An order that belongs to another invoice moves, unless it has been refunded. If it completes the invoice and\n" +
			"delivery.paid_in_full is set, the receiver gets that message.",
		Flags: cli.BooksFlags(cli.HomeFlags(
			&cli.StringFlag{Name: "invoice", Usage: "`NUMBER` of the invoice"},
			&cli.BoolFlag{Name: "none", Usage: "remove the order from its invoice instead"},
		)),
		Action: func(ctx context.Context, cmd *cli.Command) error {
			number := cmd.String("invoice")
			if cmd.Bool("none") == cmd.IsSet("invoice") || cmd.IsSet("invoice") && number == "" {
				return cli.Usagef("orders assign requires either --invoice NUMBER or --none")
			}
			return onOrder(func(ctx context.Context, s *cli.Session, id string, doc *api.Order) error {
				if number == "" {
					return s.Delete(ctx, api.RouteOrderInvoice, id, doc)
				}
				return s.Post(ctx, api.RouteOrderInvoice, id, api.AssignRequest{Number: number}, doc)
			})(ctx, cmd)
		},
	}
}
