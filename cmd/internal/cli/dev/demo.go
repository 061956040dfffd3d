package dev

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/devnode"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// pagePort is where the page of a demo is served, or on the next port that is free.
const pagePort = 8080

// demoStartTimeout bounds the time until all peers are connected.
const demoStartTimeout = time.Minute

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
			laneFlag(), vaultFlag(), feeSwitch(),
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

func runDemo(ctx context.Context, cmd *cli.Command, asJSON bool) (err error) {
	if cmd.Args().Present() {
		return cli.Usagef("demo takes no argument, it got %q", cmd.Args().First())
	}
	if cmd.Bool("once") && cmd.Bool("open") {
		return cli.Usagef("--open cannot be used with --once, which serves no page")
	}
	if cmd.Bool("processes") {
		if err := cli.NeedsUnix("--processes"); err != nil {
			return err
		}
	}
	prose := cmd.Root().Writer
	if asJSON {
		prose = cmd.Root().ErrWriter // standard output is the document's
	}
	cfg, end, err := demoConfig(cmd)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	if slices.Equal(cfg.ChainURLs, []string{chainAnvil}) || slices.Equal(cfg.ChainURLs, []string{chainTempo}) {
		node, err := startNode(ctx, cmd, cfg.ChainURLs[0])
		if err != nil {
			return err
		}
		defer func() { _ = node.Stop() }() // what it ends with says nothing about the demo
		cfg.ChainURLs = []string{node.URL()}
	}

	printer := &demoPrinter{out: prose, cfg: cfg, how: "all keys are public: never use them for money"}
	if len(cfg.ChainURLs) > 0 {
		printer.how = "temporary accounts, funded by a development account"
	}
	if cmd.Bool("processes") {
		printer.how = "one process each"
		return demoOfProcesses(ctx, cmd, cfg, printer, asJSON)
	}
	started := time.Now()
	spans := &demoSpans{version: cfg.Version}
	defer spans.close()
	cfg.Tracer = spans.tracer
	network, err := testnet.Start(ctx, cfg)
	if errors.Is(err, validator.ErrNoSubBlocks) || errors.Is(err, testnet.ErrNoNode) {
		return cli.Usagef("--lane %s: %w", cfg.Lane, err)
	}
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	defer func() {
		if cerr := network.Close(); cerr != nil {
			err = errors.Join(err, cli.Fail(cli.ExitInternal, "stopping: %w", cerr))
		}
	}()
	urls, stopMetrics, err := network.ServeMetrics()
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	defer func() { err = errors.Join(err, stopMetrics()) }()

	printer.header(cmd.String("home"))
	ready, cancel := context.WithTimeout(ctx, demoStartTimeout)
	defer cancel()
	if err := network.WaitReady(ready); err != nil {
		return cli.Fail(cli.ExitInternal, "the peers were not ready within %s: %w", demoStartTimeout, err)
	}
	printer.ready(network.Committee(), time.Since(started))
	if !cmd.Bool("once") {
		pages, stopPages, perr := network.ServePages(ctx, pagePort)
		if perr != nil {
			return cli.Fail(cli.ExitInternal, "%w", perr)
		}
		defer func() { err = errors.Join(err, stopPages()) }()
		printer.pages(ctx, cmd, pages)
	}
	printer.waiting()
	result, err := network.Play(ctx, printer.event)
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	printer.verdict(result)
	if home := cmd.String("home"); home != "" {
		if err := keepDemo(home, network, result); err != nil {
			return cli.Fail(cli.ExitInternal, "%w", err)
		}
		printer.kept(home, result)
	}
	if asJSON {
		if err := cli.WriteJSON(cmd.Root().Writer, newDemoDocument(network.File(), network.Committee(), result)); err != nil {
			return cli.Fail(cli.ExitInternal, "writing the result: %w", err)
		}
	}
	if !cmd.Bool("once") {
		if err := network.Rewind(ctx); err != nil && ctx.Err() == nil {
			fmt.Fprintf(cmd.Root().ErrWriter, "allegro: could not prepare the replay yet: %v\n", err) // it tries again
		}
		printer.running(network.Peers, urls)
		<-ctx.Done()
		return nil
	}
	return demoExit(result)
}

// laneFlag names the kind of a network's lanes.
func laneFlag() cli.Flag {
	return &cli.StringFlag{
		Name: "lane", Value: string(netfile.PaymentLane),
		Usage: "settle through `LANE`: payment, vault, or subblock (only on Tempo chains before hardfork T4)",
	}
}

// vaultFlag is the short form of --lane vault; laneOf reads both.
func vaultFlag() cli.Flag {
	return &cli.BoolFlag{Name: "vault", Usage: "hold the money in a vault, so that payers cannot take back a certified payment"}
}

// feeSwitch turns on the default fees in a demo or a testnet.
func feeSwitch() cli.Flag {
	return &cli.BoolFlag{Name: "fee", Usage: "require the default fee of a real network for each payment"}
}

func laneOf(cmd *cli.Command) (netfile.Lane, error) {
	lane := netfile.Lane(cmd.String("lane"))
	if !cmd.Bool("vault") {
		return lane, nil
	}
	if cmd.IsSet("lane") && lane != netfile.VaultLane {
		return "", cli.Usagef("--vault means --lane %s: use only one of the two flags", netfile.VaultLane)
	}
	return netfile.VaultLane, nil
}

// demoConfig turns flags into a network. end deletes what need not be kept.
func demoConfig(cmd *cli.Command) (cfg testnet.Config, end func() error, err error) {
	cfg = testnet.DefaultConfig()
	cfg.BlockTime = cmd.Duration("block-time")
	cfg.Validators = cmd.Int("validators")
	cfg.Version = cli.BuildVersion()
	if cfg.Lane, err = laneOf(cmd); err != nil {
		return cfg, nil, err
	}
	if cmd.Bool("fee") {
		if cfg.Fees = netfile.DefaultFees(cfg.Lane); cfg.Fees.IsZero() {
			return cfg, nil, cli.Usagef("--fee requires --lane %s or %s", netfile.PaymentLane, netfile.VaultLane)
		}
	}
	cfg.TakeBack = cfg.Lane == netfile.VaultLane
	cfg.Faucet = !cmd.Bool("once")
	// Payments of one home are in one sub-block, in order. Those of several would come
	// one block after the other.
	cfg.OneHome = cfg.Lane == netfile.SubBlockLane
	if cfg.Finality, err = finalityOf(cmd); err != nil {
		return cfg, nil, err
	}
	if cmd.IsSet("chain") {
		cfg.ChainURLs, cfg.Salt = cmd.StringSlice("chain"), rand.Text()
		for _, started := range []string{chainAnvil, chainTempo} {
			if len(cfg.ChainURLs) > 1 && slices.Contains(cfg.ChainURLs, started) {
				return cfg, nil, cli.Usagef("--chain %s starts a single node and cannot be combined with other --chain values", started)
			}
		}
	}
	hops := cmd.Int("hops")
	if hops < 1 || hops > fastpay.MaxDepth {
		return cfg, nil, cli.Usagef("--hops %d: must be between 1 and %d", hops, fastpay.MaxDepth)
	}
	cfg.Clients = testnet.SceneAccounts(hops)
	cfg.Dir = cmd.String("home")
	end = func() error { return home.InheritAll(cfg.Dir) } // root may have filled somebody else's folder
	if cfg.Dir == "" {
		if cfg.Dir, err = os.MkdirTemp("", "allegro-demo-"); err != nil {
			return cfg, nil, cli.Fail(cli.ExitInternal, "creating a directory for the peers: %w", err)
		}
		end = func() error { return os.RemoveAll(cfg.Dir) }
	} else if err := emptyFolder(cfg.Dir); err != nil {
		return cfg, nil, err
	}
	if err := cfg.Validate(); err != nil {
		return cfg, nil, errors.Join(cli.Usage(err), end())
	}
	return cfg, end, nil
}

// chainAnvil is the --chain that stands for anvil, which is started.
const chainAnvil = "anvil"

// startedNode is a chain node that the demo has started.
type startedNode interface {
	URL() string
	Stop() error
}

// startNode starts the node that a --chain stands for.
func startNode(ctx context.Context, cmd *cli.Command, chain string) (startedNode, error) {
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
		OwnFees: cmd.Bool("vault"), // what offers more comes first, as on a real node
	})
	if err != nil {
		return nil, cli.Usagef("--chain anvil: %w", err)
	}
	return node, nil
}

// finalityFlag says which blocks of a chain count as final; finalityOf reads it.
func finalityFlag() cli.Flag {
	return &cli.StringFlag{Name: "finality", Usage: "`BLOCKS` to treat as final: finalized, or latest for a development chain without finality", Value: string(netfile.Finalized)}
}

func finalityOf(cmd *cli.Command) (netfile.Finality, error) {
	switch f := netfile.Finality(cmd.String("finality")); f {
	case netfile.Finalized, netfile.Latest:
		return f, nil
	default:
		return "", cli.Usagef("--finality %q: must be %s or %s", f, netfile.Finalized, netfile.Latest)
	}
}

// emptyFolder makes a folder, or accepts one in which nothing is.
func emptyFolder(dir string) error {
	if err := home.MakeFolder(dir); err != nil {
		return cli.Usagef("--home: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return cli.Usagef("--home: %w", err)
	}
	if len(entries) > 0 {
		return cli.Usagef("--home %s is not empty: the demo starts a new chain, so choose a new directory", dir)
	}
	return nil
}

// keepDemo writes the network file and the QCs as the last client holds them.
func keepDemo(home string, network *testnet.Network, result *testnet.Result) error {
	data, err := network.File().Encode()
	if err != nil {
		return fmt.Errorf("writing the network file: %w", err)
	}
	if err := os.WriteFile(filepath.Join(home, networkFileName), data, 0o644); err != nil {
		return fmt.Errorf("writing the network file: %w", err)
	}
	clients := network.Clients()
	last := clients[len(clients)-1].Client
	for _, hop := range result.Hops {
		qc, err := last.QC(hop.ID)
		if err != nil {
			continue // not certified: the verdict says so
		}
		var file bytes.Buffer
		if err := cli.WriteJSON(&file, qc.File()); err != nil {
			return fmt.Errorf("writing the QC of %s: %w", hop.Name, err)
		}
		if err := os.WriteFile(filepath.Join(home, qcFileName(hop)), file.Bytes(), 0o644); err != nil {
			return fmt.Errorf("writing the QC of %s: %w", hop.Name, err)
		}
	}
	return nil
}

// networkFileName is the network file in a home.
const networkFileName = "network.toml"

// qcFileName is the file of a payment's QC in a home.
func qcFileName(hop *testnet.Hop) string { return fmt.Sprintf("qc-%s.json", hop.Name) }

// demoExit is the command's end for a verdict.
func demoExit(result *testnet.Result) error {
	switch result.Verdict {
	case testnet.Pass:
		return nil
	case testnet.BlockFirst:
		return cli.Fail(cli.ExitDeadline, "%s", result.Reason)
	default:
		return cli.Fail(cli.ExitInternal, "%s", result.Reason)
	}
}
