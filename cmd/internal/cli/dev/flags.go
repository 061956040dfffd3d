package dev

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devnode"
)

// chainAnvil is the value of --chain that starts anvil.
const chainAnvil = "anvil"

// chainTempo is the value of --chain that starts a Tempo node.
const chainTempo = "tempo"

// chainToStart returns the value of --chain if it is one of the given node programs, and "" if the flag has only URLs.
func chainToStart(cmd *cli.Command, programs ...string) (string, error) {
	chains := cmd.StringSlice("chain")
	i := slices.IndexFunc(chains, func(chain string) bool { return slices.Contains(programs, chain) })
	switch {
	case i < 0:
		return "", nil
	case len(chains) > 1:
		return "", cli.Usagef("--chain %s starts a single node and cannot be combined with other --chain values", chains[i])
	}
	return chains[i], nil
}

func tempoFlag() cli.Flag {
	return &cli.StringFlag{Name: "tempo", Usage: "with --chain tempo: `PATH` of the Tempo node program"}
}

// tempoProgram returns the program for --chain tempo. The path is absolute, because a testnet stores it and may be used
// from another directory.
func tempoProgram(cmd *cli.Command) (string, error) {
	path := cmd.String("tempo")
	if path == "" {
		var err error
		if path, err = devnode.Find(); err != nil {
			return "", cli.Usagef("--chain tempo: %w", err)
		}
	}
	if _, err := os.Stat(path); err != nil {
		return "", cli.Usagef("--tempo: %w", err)
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return "", cli.Fail(cli.ExitInternal, "--tempo: %w", err)
	}
	return path, nil
}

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

// feeFlag enables the default fees in a demo or a testnet.
func feeFlag() cli.Flag {
	return &cli.BoolFlag{Name: "fee", Usage: "require the default fee of a real network for each payment"}
}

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

func timeoutFlag(value time.Duration) cli.Flag {
	return &cli.DurationFlag{Name: "timeout", Value: value, Usage: "give up after `DURATION`"}
}
