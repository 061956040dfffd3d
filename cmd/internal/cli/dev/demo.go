package dev

import (
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/demo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/devnode"
	"github.com/allegro-p2p/allegro/testnet"
)

func DemoCommand() *cli.Command {
	return &cli.Command{
		Name:  "demo",
		Usage: "run a network and its chain on this machine, in which Alice pays Bob and Bob pays Carol",
		Description: "The scene starts just after a block. Each client pays the next one $10 as soon as it has the quorum\n" +
			"certificate (QC) for its own incoming payment. The demo reports whether all QCs formed before the next\n" +
			"block. A web page shows the payments and can replay them. All keys are public.\n\n" +
			"Exit codes with --once: 0 if all QCs formed in time and the balances are exact, 4 if a block came first,\n" +
			"1 otherwise.",
		Flags: []cli.Flag{
			&cli.DurationFlag{Name: "block-time", Value: 5 * time.Second, Usage: "time between blocks"},
			&cli.IntFlag{Name: "validators", Value: 2, Usage: "number of validators"},
			&cli.IntFlag{Name: "hops", Value: 2, Usage: "number of chained payments; the demo has one client more than that"},
			laneFlag(), vaultFlag(), feeFlag(),
			&cli.StringFlag{Name: "home", Usage: "keep the network file, the QC files and the peers' data in `DIR`"},
			&cli.BoolFlag{Name: "once", Usage: "exit after the verdict, without serving the page"},
			&cli.BoolFlag{Name: "open", Usage: "open the page in a browser"},
			&cli.StringSliceFlag{Name: "chain", Usage: "settle on `CHAIN` instead of the embedded chain: anvil or tempo to start that node, or the URL of a Tempo node with funded development accounts and the same --block-time; repeat it to spread the peers over several nodes"},
			finalityFlag(),
			&cli.StringFlag{Name: "anvil", Usage: "with --chain anvil: `PATH` of the anvil program"},
			tempoFlag(),
			&cli.StringFlag{Name: "hardfork", Usage: "with --chain anvil: the hardfork `FORK`, t0 to t4", Value: "t4"},
			&cli.BoolFlag{Name: "processes", Usage: "run each peer and the chain in a separate process, as allegro testnet does"},
			cli.OutputFlag(),
		},
		Action: cli.WithOutput(runDemo),
	}
}

func runDemo(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	opts, err := demoOptions(cmd, asJSON)
	if err != nil {
		return err
	}
	result, err := demo.Run(ctx, opts)
	switch {
	case cli.HasCode(err):
		return err
	case errors.As(err, new(demo.OptionError)):
		return cli.Usage(err)
	case err != nil:
		return cli.WithCode(cli.ExitInternal, err)
	case !opts.Once || result.Verdict == testnet.Pass:
		return nil
	case result.Verdict == testnet.BlockFirst:
		return cli.Fail(cli.ExitDeadline, "%s", result.Reason)
	}
	return cli.Fail(cli.ExitInternal, "%s", result.Reason)
}

func demoOptions(cmd *cli.Command, asJSON bool) (o demo.Options, err error) {
	o = demo.Options{
		Validators: cmd.Int("validators"), Hops: cmd.Int("hops"), BlockTime: cmd.Duration("block-time"), Fee: cmd.Bool("fee"),
		ChainURLs: cmd.StringSlice("chain"), Home: cmd.String("home"), Once: cmd.Bool("once"), Open: cmd.Bool("open"),
		Version: cli.BuildVersion(), Out: cmd.Root().Writer, Warnings: cmd.Root().ErrWriter,
	}
	if asJSON {
		o.Out, o.Report = o.Warnings, func(doc *demo.Document) error { return cli.WriteJSON(cmd.Root().Writer, doc) }
	}
	if o.Once && o.Open {
		return o, cli.Usagef("--open cannot be used with --once, which serves no page")
	}
	if cmd.Bool("processes") {
		if err := cli.NeedsUnix("--processes"); err != nil {
			return o, err
		}
		if o.Program, err = executable(); err != nil {
			return o, err
		}
	}
	if o.Lane, err = laneOf(cmd); err != nil {
		return o, err
	}
	if o.Finality, err = finalityOf(cmd); err != nil {
		return o, err
	}
	chain, err := chainToStart(cmd, chainAnvil, chainTempo)
	if chain != "" {
		o.StartChain = func(ctx context.Context, byTip bool) (demo.ChainNode, error) {
			return startNode(ctx, cmd, chain, byTip)
		}
	}
	return o, err
}

// startNode starts the node for --chain anvil or --chain tempo.
func startNode(ctx context.Context, cmd *cli.Command, chain string, byTip bool) (demo.ChainNode, error) {
	if err := cli.NeedsUnix("--chain " + chain); err != nil {
		return nil, err
	}
	if chain == chainTempo {
		path, err := tempoProgram(cmd)
		if err != nil {
			return nil, err
		}
		node, err := devnode.Start(ctx, devnode.Options{Path: path, BlockTime: cmd.Duration("block-time")})
		if err != nil {
			return nil, cli.Usagef("--chain tempo: %w", err)
		}
		return node, nil
	}
	node, err := anvil.Start(ctx, anvil.Options{
		Path: cmd.String("anvil"), Hardfork: cmd.String("hardfork"), BlockTime: cmd.Duration("block-time"),
		OwnFees: byTip,
	})
	if err != nil {
		return nil, cli.Usagef("--chain anvil: %w", err)
	}
	return node, nil
}
