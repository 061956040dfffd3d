package wallet

import (
	"context"
	"strconv"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
)

func ordersExportCommand() *cli.Command {
	return &cli.Command{
		Name: "export", Usage: "print orders and refunds as CSV, oldest first",
		Description: "Amounts are in tokens, and times are those of the payments in UTC. The columns received and refunded exclude\n" +
			"failed and expired payments. Text that a spreadsheet would read as a formula, a date or a number is prefixed with\n" +
			"an apostrophe. The command fails unless the books have caught up with the chain.",
		Flags: append(cli.BooksFlags(cli.PeriodFlags()),
			&cli.StringFlag{Name: "to", Usage: "only payments to `ACCOUNT`, one of the peer's accounts, and their refunds"},
			&cli.BoolFlag{Name: "decimal-comma", Usage: "use decimal commas (10,50) and semicolons, as many European spreadsheets expect"},
			cli.HomeFlag(),
		),
		Action: func(ctx context.Context, cmd *cli.Command) error {
			return cli.AddHomeToError(cmd, exportOrders(ctx, cmd))
		},
	}
}

func exportOrders(ctx context.Context, cmd *cli.Command) error {
	cli.KeepOutputOutOfErrors(cmd) // a shop's accounts are confidential
	query, err := cli.FlagValues(cmd, "since", "until")
	if err != nil {
		return err
	}
	query.Set("decimal_comma", strconv.FormatBool(cmd.Bool("decimal-comma")))
	return cli.RunSession(ctx, cmd, func(s *cli.Session) error {
		if err := s.CatchUp(ctx, true); err != nil {
			return err
		}
		payee, err := ownAccount(ctx, s, cmd.String("to"))
		if err != nil {
			return err
		}
		query.Set("payee", payee)
		return s.Retry(ctx, api.ErrNotSent, func() error { return s.Copy(ctx, api.RouteExport, query, cmd.Root().Writer) })
	})
}
