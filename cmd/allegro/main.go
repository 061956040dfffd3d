// Command allegro is every role of the Allegro payment network in one binary.
// Each file here is one command: it turns flags into the configuration of a
// package and calls its Run; no decision of the protocol is made here.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/committee"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/dev"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/inspect"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/node"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/vault"
	"github.com/allegro-p2p/allegro/cmd/internal/cli/wallet"
)

// collectAt is how far the heap grows, in percent of what is in use, before it is collected.
// A busy peer makes much that it needs for a moment: with Go's own 100 it would spend a tenth
// of its time on that.
const gcPercent = 400

// atOnce is how much Go code runs at a time for each processor. Go looks whether a message has
// come or the disk is done once nothing else is left to do: with more than one, that is sooner
// while the peer is busy, and the system shares the processors out.
const procsPerCPU = 2

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(procsPerCPU * runtime.GOMAXPROCS(0))
	}
	ctx, cancel := interruptible()
	err := cli.Execute(ctx, newApp(), os.Args)
	cancel()
	if err != nil {
		cli.PrintError(os.Stderr, err)
	}
	os.Exit(cli.ExitCode(err))
}

// interruptible returns a context that ends with the first signal to stop, of which the
// end of the terminal is one: a demo leaves no process behind. The second one finds no handler and ends the process at once.
func interruptible() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	go func() {
		<-signals
		signal.Stop(signals)
		cancel()
	}()
	return ctx, cancel
}

// newApp builds the command tree.
func newApp() *cli.Command {
	return cli.Prepare(&cli.Command{
		Name:  "allegro",
		Usage: "send payments on Tempo that are confirmed in milliseconds",
		Description: "Clients, validators and aggregators are the peers of a network. Each peer keeps its keys, configuration and\n" +
			"data in a home directory, which allegro init creates. A command with --home uses the peer that is running in that\n" +
			"directory. If none is, the command starts a temporary one, except for a validator. For details of any command, use\n" +
			"--help or allegro man.",
		Commands: []*cli.Command{
			dev.DemoCommand(),
			dev.TestnetCommand(),
			dev.DevchainCommand(),
			node.InitCommand(),
			node.ValidatorCommand(),
			node.ClientCommand(),
			node.AggregatorCommand(),
			wallet.PayCommand(),
			wallet.RequestCommand(),
			wallet.OrdersCommand(),
			wallet.InvoicesCommand(),
			wallet.BalanceCommand(),
			inspect.TxCommand(),
			inspect.WhyCommand(),
			wallet.QCCommand(),
			vault.Command(),
			committee.Command(),
			node.IDCommand(),
			inspect.PeersCommand(),
			inspect.PubsubCommand(),
			inspect.TopCommand(),
			inspect.MetricsCommand(),
			inspect.WaitCommand(),
			node.DoctorCommand(),
			node.ProfileCommand(),
			dev.BenchCommand(),
			committee.KeyCommand(),
			wallet.AccountCommand(),
			node.ConfigCommand(),
			dev.TempoCommand(),
			cli.ManCommand(),
			cli.VersionCommand(),
		},
	})
}
