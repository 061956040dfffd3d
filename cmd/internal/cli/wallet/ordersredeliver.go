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
		Name: "redeliver", Usage: "tell the messages of an order again, or all that were missed", ArgsUsage: "[TXID]",
		Description: "Messages keep their ids and bodies. With --missed or --all, the dates bound when a message was made.",
		Flags: append(cli.PeriodFlags(),
			&cli.BoolFlag{Name: "missed", Usage: "all messages that no receiver has taken"},
			&cli.BoolFlag{Name: "all", Usage: "those that were taken too, for a receiver that has lost them"},
			cli.HomeFlag(), cli.OutputFlag(),
		),
		Action: func(ctx context.Context, cmd *cli.Command) error {
			missed, all := cmd.Bool("missed"), cmd.Bool("all")
			switch {
			case missed && all, cmd.Args().Present() == (missed || all):
				return cli.Usagef("want one of TXID, --missed and --all")
			case missed || all:
				return cli.WithSession(redeliverAll)(ctx, cmd)
			case cmd.IsSet("since") || cmd.IsSet("until"):
				return cli.Usagef("--since and --until go with --missed or --all, not with a TXID")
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
		cli.Note(cmd, "no peer runs in this home: the messages wait for its next start")
	}
	return cli.Result(cmd, asJSON, &doc, "messages on their way: %d", doc.Messages)
}
