package dev

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/testnet/bench"
)

// benchCrowd implements --wallets.
func benchCrowd(ctx context.Context, cmd *cli.Command, cfg bench.Config, load bench.Load) error {
	wallets := cmd.Int("wallets")
	if wallets < 1 {
		return cli.Usagef("--wallets %d: must be at least 1", wallets)
	}
	if cmd.String("output") == outputHTML {
		return cli.Usagef("--wallets does not support html: use -o text or json")
	}
	var err error
	if cfg.Program, err = executable(); err != nil {
		return err
	}
	bar := newProgressBar(cmd.Root().ErrWriter)
	defer bar.clear()
	cfg.Report = bar.show
	c, err := bench.MeasureCrowd(ctx, cfg, wallets, load)
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	bar.clear()
	out := cmd.Root().Writer
	if cmd.String("output") == cli.OutputJSON {
		return cli.WriteJSON(out, c)
	}
	return format.PrintRows(out, "", []format.Row{
		{"wallets", format.Plural(c.Wallets, "wallet") + " at " + format.Plural(c.Validators, "validator")},
		{"joined within", c.Joined.Round(time.Second).String()},
		{"memory", format.Number(float64(c.Memory/1024)) + " KiB per wallet and validator"},
		{"reconnects", format.Number(c.Reconnects) + " per minute, for all wallets"},
		{"traffic", format.Number(c.Idle) + " bytes/s per wallet when idle, " + format.Number(c.Busy) + " while others make " + format.Number(c.Others) + " payments/s"},
		{"notified", format.Number(float64(c.Told)) + " of " + format.Number(float64(c.Paid)) + " paid wallets, p50 " + c.Median.Round(time.Millisecond).String() + ", p99 " + c.P99.Round(time.Millisecond).String()},
	})
}
