package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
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
		Usage: "measure the throughput and latency of a network on this machine",
		Description: "Starts a local network and measures it twice: between two blocks, where payments are only certified, and\n" +
			"with one block per second that settles them all. The results are compared with the floor, which is\n" +
			"measured before and after: the unavoidable signature work on all cores, and a skeleton of one payer and\n" +
			"its validators that does only the same checks and disk syncs.",
		Before: cli.UnixOnly,
		Flags: []cli.Flag{
			&cli.IntFlag{Name: "validators", Value: defaults.Validators, Usage: "`N` validators"},
			&cli.IntFlag{Name: "down", Usage: "stop `N` of the validators before the measurement"},
			&cli.IntFlag{Name: "aggregators", Usage: "`N` aggregators, which verify and archive every payment"},
			&cli.IntFlag{Name: "clients", Value: defaults.Clients, Usage: "`N` client peers"},
			&cli.IntFlag{Name: "accounts", Usage: "`N` accounts that pay each other, spread evenly over the clients", Value: defaults.Accounts},
			&cli.IntFlag{Name: "payees", DefaultText: "1", Usage: "make each account pay `N` accounts of different clients in turn"},
			&cli.StringFlag{Name: "rate", Value: rateMax, Usage: "start `R` payments per second regardless of progress, or max for as many as --in-flight allows"},
			&cli.IntFlag{Name: "in-flight", Value: 1, Usage: "with --rate max: keep `N` payments per account in flight"},
			&cli.IntFlag{Name: "chain-depth", Usage: "follow each payment with a chain of `N`, each spending the previous one as soon as it is certified"},
			&cli.DurationFlag{Name: "rtt", Usage: "add `DURATION` to the round-trip time between any two peers"},
			&cli.DurationFlag{Name: "for", Value: 10 * time.Second, Usage: "measure for `DURATION`"},
			&cli.BoolFlag{Name: "tell", Value: defaults.Tell, Usage: "deliver notifications of certified payments to the payees"},
			vaultFlag(),
			&cli.BoolFlag{Name: "signers", Usage: "give each validator a signer, which it reaches over TLS on loopback"},
			&cli.BoolFlag{Name: "processes", Usage: "run each validator and the chain in a separate process"},
			&cli.IntFlag{Name: "wallets", Usage: "connect `N` extra wallets to validator processes, and measure their cost and notification latency"},
			&cli.StringFlag{Name: "flood", Usage: "measure 50 payments per second, or --rate, beside abuse of `KIND`: " + strings.Join(bench.FloodKinds(), ", ")},
			&cli.BoolFlag{Name: "floor", Usage: "measure only the floor"},
			&cli.BoolFlag{Name: "table", Usage: "measure the full table of performance targets (slow)"},
			&cli.IntFlag{Name: "runs", Value: 5, Usage: "with --table or --fastpay: measure each row `N` times and report the median"},
			&cli.StringSliceFlag{Name: "part", Usage: "with --table: measure only `PART`: " + strings.Join(bench.Parts(), ", ") + "; can be repeated"},
			&cli.IntFlag{Name: "payments", Value: 100_000, Usage: "with --table: settle `N` payments first for the rows that need a history"},
			&cli.StringFlag{Name: "fastpay", Usage: "compare the throughput with FastPay, using its programs server and client in `DIR` or DIR/target/release"},
			&cli.StringFlag{Name: "to", Usage: "use the running network of --home and pay `ACCOUNT`, an address or a name in contacts.toml"},
			&cli.StringFlag{Name: "spend", Value: "1", Usage: "with --to: pay at most `AMOUNT` tokens in total"},
			cli.HomeFlag(),
			&cli.StringFlag{Name: "dir", Usage: "put the peers' temporary files in `DIR`, on the disk to be measured"},
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Value: cli.OutputText, Usage: "print the result as `FORMAT`: text, json or html (a standalone page)"},
		},
		Action: func(ctx context.Context, cmd *cli.Command) error {
			if cmd.String("output") == outputHTML {
				return runBench(ctx, cmd, false)
			}
			return cli.WithOutput(runBench)(ctx, cmd)
		},
	}
}

// outputHTML is an output format that only bench supports.
const outputHTML = "html"

// rateMax is the --rate that starts a payment whenever --in-flight allows one.
const rateMax = "max"

func runBench(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	cfg, load, err := benchConfig(cmd)
	if err != nil {
		return err
	}
	if cfg.Dir != "" {
		if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
			return cli.Usagef("--dir: %w", err)
		}
	}
	bar := newProgressBar(cmd.Root().ErrWriter)
	defer bar.clear()
	cfg.Report = bar.show
	var doc *bench.Document
	var crowd *bench.Crowd
	var flood *bench.Flood
	switch {
	case cmd.IsSet("flood"):
		flood, err = bench.MeasureFlood(ctx, cfg, cmd.String("flood"), load)
	case cmd.IsSet("wallets"):
		crowd, err = bench.MeasureCrowd(ctx, cfg, cmd.Int("wallets"), load)
	case cmd.Bool("floor"):
		floor := bench.FloorConfig{Validators: cfg.Validators, Vault: cfg.Vault, RoundTrip: cfg.RoundTrip, Dir: cfg.Dir, For: load.For}
		doc, err = bench.DocumentFloor(ctx, floor, cfg.Version, fastpay.MaxPayments, fastpay.MaxBatch)
	case cmd.Bool("table") || cmd.IsSet("fastpay"):
		parts := cmd.StringSlice("part")
		if len(parts) == 0 && !cmd.Bool("table") {
			parts = bench.Parts()[:1] // the throughput, which includes the comparison
		}
		doc, err = bench.Table(ctx, bench.TableConfig{
			Config: cfg, For: load.For, Runs: cmd.Int("runs"), Payments: cmd.Int("payments"), FastPay: cmd.String("fastpay"), Parts: parts,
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
	switch out := cmd.Root().Writer; {
	case flood != nil && asJSON:
		return cli.WriteJSON(out, flood)
	case flood != nil:
		return printFlood(out, flood)
	case crowd != nil && asJSON:
		return cli.WriteJSON(out, crowd)
	case crowd != nil:
		return printCrowd(out, crowd)
	case asJSON:
		return cli.WriteJSON(out, doc)
	case cmd.String("output") == outputHTML:
		return doc.WritePage(out)
	default:
		return PrintBench(out, doc)
	}
}

// benchConfig builds the network's configuration and the load from the flags.
func benchConfig(cmd *cli.Command) (bench.Config, bench.Load, error) {
	cfg := bench.DefaultConfig()
	cfg.Validators, cfg.Clients, cfg.Accounts, cfg.Payees = cmd.Int("validators"), cmd.Int("clients"), cmd.Int("accounts"), cmd.Int("payees")
	cfg.RoundTrip, cfg.Tell, cfg.Dir, cfg.Version = cmd.Duration("rtt"), cmd.Bool("tell"), cmd.String("dir"), cli.BuildVersion()
	cfg.Vault, cfg.Signers, cfg.Down, cfg.Aggregators = cmd.Bool("vault"), cmd.Bool("signers"), cmd.Int("down"), cmd.Int("aggregators")
	load := bench.Load{InFlight: cmd.Int("in-flight"), Depth: cmd.Int("chain-depth"), For: cmd.Duration("for")}
	if rate := cmd.String("rate"); rate != rateMax {
		if cmd.IsSet("in-flight") {
			return cfg, load, cli.Usagef("--in-flight requires --rate %s: a fixed rate starts payments regardless of how many are in flight", rateMax)
		}
		perSecond, err := strconv.ParseFloat(rate, 64)
		if err != nil || !(perSecond > 0) || perSecond > 1e6 {
			return cfg, load, cli.Usagef("--rate %s: must be a number of payments per second, or %s", rate, rateMax)
		}
		load.Rate = perSecond
	}
	for _, flag := range []string{"down", "aggregators", "payees"} {
		if cmd.Int(flag) != 0 && slices.ContainsFunc([]string{"to", "floor", "table", "fastpay"}, cmd.IsSet) {
			return cfg, load, cli.Usagef("--%s cannot be combined with --to, --floor, --table or --fastpay", flag)
		}
	}
	if cmd.IsSet("wallets") && cmd.Int("wallets") < 1 {
		return cfg, load, cli.Usagef("--wallets %d: must be at least 1", cmd.Int("wallets"))
	}
	if cmd.IsSet("wallets") && cmd.String("output") == outputHTML {
		return cfg, load, cli.Usagef("--wallets does not support html: use -o text or json")
	}
	if cmd.IsSet("flood") {
		if err := checkFlood(cmd); err != nil {
			return cfg, load, err
		}
		if !cmd.IsSet("rate") && !cmd.IsSet("in-flight") {
			load.Rate = floodRate
		}
	}
	if cmd.Bool("processes") || cmd.IsSet("wallets") || cmd.IsSet("flood") {
		var err error
		if cfg.Program, err = executable(); err != nil {
			return cfg, load, err
		}
	}
	if err := errors.Join(cfg.Validate(), load.Validate(cfg.Accounts)); err != nil {
		return cfg, load, cli.Usage(err)
	}
	return cfg, load, nil
}

// floodRate is the default rate of honest payments beside a flood.
const floodRate = 50

func checkFlood(cmd *cli.Command) error {
	if kind := cmd.String("flood"); !slices.Contains(bench.FloodKinds(), kind) {
		return cli.Usagef("--flood %s: must be one of %s", kind, strings.Join(bench.FloodKinds(), ", "))
	}
	for _, other := range []string{"to", "wallets", "floor", "table", "fastpay"} {
		if cmd.IsSet(other) {
			return cli.Usagef("--flood measures a network of its own, and cannot be combined with --%s", other)
		}
	}
	if cmd.String("output") == outputHTML {
		return cli.Usagef("--flood does not support html: use -o text or json")
	}
	return nil
}
