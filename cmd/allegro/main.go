// Command allegro runs every role of the Allegro payment network, and the tools that operate it. This package only
// assembles the command tree. The commands are in cmd/internal/cli, and the tests that need the whole tree are here.
package main

import (
	"context"
	"fmt"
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

// gcPercent is the default for GOGC. A busy peer allocates much short-lived memory, and with Go's default of 100 it
// would spend a tenth of its time collecting it.
const gcPercent = 400

// procsFor returns the default for GOMAXPROCS. The Go scheduler checks for network and disk events mostly when a processor is
// idle. With more processors than CPUs, a busy peer notices them sooner, and the operating system shares out the CPUs.
//
// Two CPUs must not get four processors. The garbage collector would then dedicate one to itself, and while no other is idle,
// the goroutines and timers of that processor would wait until the collection ends, which can take seconds.
func procsFor(cpus int) int { return cpus + (cpus+1)/2 }

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(procsFor(runtime.GOMAXPROCS(0)))
	}
	ctx, cancel := interruptible()
	err := cli.Execute(ctx, newApp(), os.Args)
	cancel()
	if err != nil {
		cli.PrintError(os.Stderr, err)
	}
	os.Exit(cli.ExitCode(err))
}

// interruptible returns a context that is canceled by the first SIGINT, SIGTERM or SIGHUP. SIGHUP is included so that a
// demo stops its child processes when the terminal closes, unless it runs under nohup. A second signal has no handler and
// kills the process.
func interruptible() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	go func() {
		received := <-signals
		signal.Stop(signals)
		cancel(fmt.Errorf("%w by the signal %q", context.Canceled, received))
	}()
	return ctx, func() { cancel(nil) }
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
			node.SignerCommand(),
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
