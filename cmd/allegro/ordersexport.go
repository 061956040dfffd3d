package main

import (
	"context"
	"strconv"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/urfave/cli/v3"
)

func ordersExportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Usage: "print orders and refunds as CSV for a spreadsheet, the oldest first",
		Description: "Amounts are in tokens and times in UTC. The columns received and refunded leave out what came to nothing.\n" +
			"Text that a spreadsheet would take for a formula, a date or another number has an apostrophe before it.",
		Flags: append(periodFlags(),
			&cli.StringFlag{Name: "to", Usage: "only payments to `ACCOUNT`, one that the peer uses, and their refunds"},
			&cli.BoolFlag{Name: "decimal-comma", Usage: "write 10,50 and semicolons, as spreadsheets in much of Europe expect"},
			homeFlag(),
		),
		Action: func(ctx context.Context, cmd *cli.Command) error { return proposing(cmd, exportOrders(ctx, cmd)) },
	}
}

func exportOrders(ctx context.Context, cmd *cli.Command) error {
	noSecretsInErrors(cmd) // nor a shop's books
	if err := takesNothing(cmd); err != nil {
		return err
	}
	query, err := flagValues(cmd, "since", "until")
	if err != nil {
		return err
	}
	query.Set("decimal_comma", strconv.FormatBool(cmd.Bool("decimal-comma")))
	return inOpenSession(ctx, cmd, func(s *session) error {
		payee, err := ownAccount(ctx, s, cmd.String("to"))
		if err != nil {
			return err
		}
		query.Set("payee", payee)
		return s.again(ctx, api.ErrNotSent, func() error { return s.Copy(ctx, api.RouteExport, query, cmd.Root().Writer) })
	})
}
