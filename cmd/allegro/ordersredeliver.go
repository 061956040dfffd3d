package main

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/urfave/cli/v3"
)

func ordersRedeliverCommand() *cli.Command {
	one := onOrder(func(ctx context.Context, s *session, id string, doc *api.Order) error {
		return s.Post(ctx, api.RouteRedeliver, id, nil, doc)
	})
	return &cli.Command{
		Name: "redeliver", Usage: "tell the messages of an order again, or all that were missed", ArgsUsage: "[TXID]",
		Description: "Messages keep their ids and bodies. With --missed or --all, the dates bound when a message was made.",
		Flags: append(periodFlags(),
			&cli.BoolFlag{Name: "missed", Usage: "all messages that no receiver has taken"},
			&cli.BoolFlag{Name: "all", Usage: "those that were taken too, for a receiver that has lost them"},
			homeFlag(), outputFlag(),
		),
		Action: func(ctx context.Context, cmd *cli.Command) error {
			missed, all := cmd.Bool("missed"), cmd.Bool("all")
			switch {
			case missed && all, cmd.Args().Present() == (missed || all):
				return usagef("want one of TXID, --missed and --all")
			case missed || all:
				return inSession(redeliverAll)(ctx, cmd)
			case cmd.IsSet("since") || cmd.IsSet("until"):
				return usagef("--since and --until go with --missed or --all, not with a TXID")
			}
			return one(ctx, cmd)
		},
	}
}

func redeliverAll(ctx context.Context, cmd *cli.Command, s *session, asJSON bool) error {
	dates, err := flagValues(cmd, "since", "until")
	if err != nil {
		return err
	}
	req := api.RedeliverRequest{Since: dates.Get("since"), Until: dates.Get("until"), Taken: cmd.Bool("all")}
	var doc api.Redelivered
	if err := s.Post(ctx, api.RouteRedeliverAll, "", req, &doc); err != nil {
		return err
	}
	if s.temporary() && doc.Messages > 0 {
		note(cmd, "no peer runs in this home: the messages wait for its next start")
	}
	if asJSON {
		return writeJSON(cmd.Root().Writer, &doc)
	}
	fmt.Fprintf(cmd.Root().Writer, "messages on their way: %d\n", doc.Messages)
	return nil
}
