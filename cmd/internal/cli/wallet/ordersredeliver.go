package wallet

import (
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
)

func ordersRedeliverCommand() *cli.Command {
	one := onOrder(func(ctx context.Context, s *cli.Session, id string, doc *api.Order) error {
		return s.Post(ctx, api.RouteRedeliver, id, nil, doc)
	})
	return &cli.Command{
		Name: "redeliver", Usage: "resend an order's messages, or all undelivered messages", ArgsUsage: "[TXID]",
		Description: "Messages keep their IDs and bodies. With --missed or --all, --since and --until select by the time a message was created.",
		Flags: append(cli.BooksFlags(cli.PeriodFlags()),
			&cli.BoolFlag{Name: "missed", Usage: "resend all undelivered messages"},
			&cli.BoolFlag{Name: "all", Usage: "resend delivered messages too, for a receiver that has lost them"},
			cli.HomeFlag(), cli.OutputFlag(),
		),
		Action: func(ctx context.Context, cmd *cli.Command) error {
			missed, all := cmd.Bool("missed"), cmd.Bool("all")
			switch {
			case missed && all, cmd.Args().Present() == (missed || all):
				return cli.Usagef("specify exactly one of TXID, --missed and --all")
			case missed || all:
				return cli.WithBooks(redeliverAll)(ctx, cmd)
			case cmd.IsSet("since") || cmd.IsSet("until"):
				return cli.Usagef("--since and --until require --missed or --all")
			}
			return one(ctx, cmd)
		},
	}
}

func redeliverAll(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	dates, err := cli.FlagValues(cmd, "since", "until")
	if err != nil {
		return err
	}
	req := api.RedeliverRequest{Since: dates.Get("since"), Until: dates.Get("until"), Taken: cmd.Bool("all")}
	var doc api.Redelivered
	if err := s.Post(ctx, api.RouteRedeliverAll, "", req, &doc); err != nil {
		return err
	}
	if s.Temporary() && doc.Messages > 0 {
		cli.Note(cmd, "no peer is running in this home: the messages will be sent when it starts")
	}
	return cli.Result(cmd, asJSON, &doc, "messages queued: %d", doc.Messages)
}
