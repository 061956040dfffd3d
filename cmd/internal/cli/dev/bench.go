package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet/bench"
)

func BenchCommand() *cli.Command {
	defaults := bench.DefaultConfig()
	return &cli.Command{
		Name:  "bench",
		Usage: "measure how many payments a network on this machine certifies, and how fast",
		Description: "Starts a network of its own twice: between two blocks, where payments are certified and nothing else,\n" +
			"and with a block each second that has them all. Beside it stands the floor, measured before and after:\n" +
			"the signatures that no payment can do without, on all cores, and a skeleton of one payer and its\n" +
			"validators with the same checks and syncs and nothing else.",
		Before: cli.UnixOnly,
		Flags: []cli.Flag{
			&cli.IntFlag{Name: "validators", Value: defaults.Validators, Usage: "`N` validators"},
			&cli.IntFlag{Name: "clients", Value: defaults.Clients, Usage: "`N` client peers"},
			&cli.IntFlag{Name: "accounts", Usage: "`N` accounts that pay each other, as many on each client", Value: defaults.Accounts},
			&cli.StringFlag{Name: "rate", Value: rateMax, Usage: "begin `R` payments a second, whatever becomes of them, or max: as many as there is room for"},
			&cli.IntFlag{Name: "in-flight", Value: 1, Usage: "with --rate max: `N` payments of each account at a time"},
			&cli.IntFlag{Name: "chain-depth", Usage: "let `N` payments follow each, every one on the strength of the one before as soon as it is certified"},
			&cli.DurationFlag{Name: "rtt", Usage: "let a round trip between any two peers take `DURATION` more"},
			&cli.DurationFlag{Name: "for", Value: 10 * time.Second, Usage: "measure for `DURATION`"},
			&cli.BoolFlag{Name: "tell", Value: defaults.Tell, Usage: "let the payees' programs be told of certified payments"},
			vaultFlag(),
			&cli.BoolFlag{Name: "processes", Usage: "run each validator and the chain as a process of its own"},
			&cli.IntFlag{Name: "wallets", Usage: "connect `N` further wallets to validators that are processes, and measure what they cost and hear"},
			&cli.BoolFlag{Name: "floor", Usage: "measure the floor alone"},
			&cli.BoolFlag{Name: "table", Usage: "measure the table of targets, which takes long"},
			&cli.IntFlag{Name: "runs", Value: 5, Usage: "with --table: measure each row `N` times, whose median counts"},
			&cli.StringSliceFlag{Name: "part", Usage: "with --table: measure only `PART`: " + strings.Join(bench.Parts(), ", ") + "; can be repeated"},
			&cli.IntFlag{Name: "payments", Value: 100_000, Usage: "with --table: let `N` payments settle where a row is about a network with a past"},
			&cli.StringFlag{Name: "fastpay", Usage: "with --table: compare with FastPay's own benchmark, whose sources are in `DIR`; they are built with cargo"},
			&cli.StringFlag{Name: "to", Usage: "start no network: pay `ACCOUNT`, an address or a name of contacts.toml, from the account of --home in the one that runs"},
			&cli.StringFlag{Name: "spend", Value: "1", Usage: "with --to: pay no more than `AMOUNT` tokens in all"},
			cli.HomeFlag(),
			&cli.StringFlag{Name: "dir", Usage: "let the peers have their files in `DIR`, on the disk that counts; nothing stays there"},
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Value: cli.OutputText, Usage: "print the result as `FORMAT`: text, json, or html, a page of its own"},
		},
		Action: func(ctx context.Context, cmd *cli.Command) error {
			if cmd.String("output") == outputHTML {
				return runBench(ctx, cmd, (*bench.Document).WritePage)
			}
			return cli.WithOutput(func(ctx context.Context, cmd *cli.Command, asJSON bool) error {
				if asJSON {
					return runBench(ctx, cmd, func(doc *bench.Document, w io.Writer) error { return cli.WriteJSON(w, doc) })
				}
				return runBench(ctx, cmd, func(doc *bench.Document, w io.Writer) error { return PrintBench(w, doc) })
			})(ctx, cmd)
		},
	}
}

// outputHTML is the form of a result beside those of every command.
const outputHTML = "html"

// rateMax is the --rate that is as many payments as there is room for.
const rateMax = "max"

// runBench measures and writes the result.
func runBench(ctx context.Context, cmd *cli.Command, write func(*bench.Document, io.Writer) error) error {
	if err := cli.NoArgs(cmd); err != nil {
		return err
	}
	cfg, load, err := benchConfig(cmd)
	if err != nil {
		return err
	}
	if cfg.Dir != "" {
		if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
			return cli.Usagef("--dir: %w", err)
		}
	}
	if cmd.IsSet("wallets") {
		return benchCrowd(ctx, cmd, cfg, load)
	}
	bar := newBenchBar(cmd.Root().ErrWriter)
	defer bar.clear()
	cfg.Report = bar.show
	var doc *bench.Document
	switch {
	case cmd.Bool("floor"):
		floor := bench.FloorConfig{Validators: cfg.Validators, RoundTrip: cfg.RoundTrip, Dir: cfg.Dir, For: load.For}
		doc, err = bench.DocumentFloor(ctx, floor, cfg.Version, fastpay.MaxPayments, fastpay.MaxBatch)
	case cmd.Bool("table"):
		doc, err = bench.Table(ctx, bench.TableConfig{
			Config: cfg, For: load.For, Runs: cmd.Int("runs"), Payments: cmd.Int("payments"), FastPay: cmd.String("fastpay"), Parts: cmd.StringSlice("part"),
			Sample: func(run int, row string, value float64, figures string) {
				bar.clear()
				fmt.Fprintf(cmd.Root().ErrWriter, "run %d   %s   %.3g   %s\n", run, row, value, figures)
			},
		})
	case cmd.IsSet("to"):
		doc, err = benchRunning(ctx, cmd, cfg, load)
	default:
		doc, err = bench.Measure(ctx, cfg, load)
	}
	if err != nil && !cli.HasCode(err) {
		return cli.Fail(cli.ExitInternal, "%w", err)
	} else if err != nil {
		return err
	}
	bar.clear()
	return write(doc, cmd.Root().Writer)
}

// benchConfig turns flags into a network and its load.
func benchConfig(cmd *cli.Command) (bench.Config, bench.Load, error) {
	cfg := bench.DefaultConfig()
	cfg.Validators, cfg.Clients, cfg.Accounts = cmd.Int("validators"), cmd.Int("clients"), cmd.Int("accounts")
	cfg.RoundTrip, cfg.Tell, cfg.Dir, cfg.Version = cmd.Duration("rtt"), cmd.Bool("tell"), cmd.String("dir"), cli.BuildVersion()
	cfg.Vault = cmd.Bool("vault")
	load := bench.Load{InFlight: cmd.Int("in-flight"), Depth: cmd.Int("chain-depth"), For: cmd.Duration("for")}
	if rate := cmd.String("rate"); rate != rateMax {
		if cmd.IsSet("in-flight") {
			return cfg, load, cli.Usagef("--in-flight is for --rate %s: at a rate, payments begin whatever is on its way", rateMax)
		}
		perSecond, err := strconv.ParseFloat(rate, 64)
		if err != nil || !(perSecond > 0) || perSecond > 1e6 {
			return cfg, load, cli.Usagef("--rate %s: want payments a second, or %s", rate, rateMax)
		}
		load.Rate = perSecond
	}
	if cmd.Bool("processes") {
		var err error
		if cfg.Program, err = testnetProgram(); err != nil {
			return cfg, load, err
		}
	}
	if err := errors.Join(cfg.Validate(), load.Validate(cfg.Accounts)); err != nil {
		return cfg, load, cli.Usage(err)
	}
	return cfg, load, nil
}
