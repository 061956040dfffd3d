package main

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/testnet/bench"
	"github.com/urfave/cli/v3"
)

// benchCrowd measures a crowd of wallets.
func benchCrowd(ctx context.Context, cmd *cli.Command, cfg bench.Config, load bench.Load) error {
	wallets := cmd.Int("wallets")
	if wallets < 1 {
		return usagef("--wallets %d: at least one is needed", wallets)
	}
	if cmd.String("output") == outputHTML {
		return usagef("--wallets has no page: want -o text or json")
	}
	var err error
	if cfg.Program, err = testnetProgram(); err != nil {
		return err
	}
	bar := newBenchBar(cmd.Root().ErrWriter)
	defer bar.clear()
	cfg.Report = bar.show
	c, err := bench.MeasureCrowd(ctx, cfg, wallets, load)
	if err != nil {
		return fail(exitInternal, "%w", err)
	}
	bar.clear()
	out := cmd.Root().Writer
	if cmd.String("output") == outputJSON {
		return writeJSON(out, c)
	}
	return printRows(out, "", []row{
		{"wallets", plural(c.Wallets, "wallet") + " at " + plural(c.Validators, "validator")},
		{"joined within", c.Joined.Round(time.Second).String()},
		{"memory", numberText(float64(c.Memory/1024)) + " KiB a wallet and validator"},
		{"reconnects", numberText(c.Reconnects) + " a minute, of all wallets"},
		{"traffic", numberText(c.Idle) + " bytes/s a wallet while nobody pays, " + numberText(c.Busy) + " while others make " + numberText(c.Others) + " payments/s"},
		{"told", numberText(float64(c.Told)) + " of " + numberText(float64(c.Paid)) + " paid wallets, p50 " + c.Median.Round(time.Millisecond).String() + ", p99 " + c.P99.Round(time.Millisecond).String()},
	})
}
