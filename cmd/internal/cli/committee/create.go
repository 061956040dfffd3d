package committee

import (
	"os"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
)

// createFlags describe a new network.
func createFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "create", Usage: "make a new file for a network called `NAME`"},
		&cli.Uint64Flag{Name: "chain-id", Usage: "with --create: the chain's `ID`", Value: devchain.DefaultConfig().ChainID},
		&cli.DurationFlag{Name: "block-time", Usage: "with --create: the chain's time between blocks", Value: devchain.DefaultConfig().BlockTime},
		&cli.DurationFlag{Name: "max-life", Usage: "with --create: the longest that a payment may wait for its block, in whole seconds: a new committee can take over that long after it was chosen", Value: 12 * time.Hour},
		&cli.DurationFlag{Name: "min-settle", Usage: "with --create: the least time that a payment must have left when validators vote, in whole seconds", DefaultText: "10m; ten blocks on a development chain"},
		&cli.StringFlag{Name: "min-amount", Usage: "with --create: the least `AMOUNT` of a payment, in tokens", DefaultText: "0.01; one unit on a development chain"},
		&cli.StringFlag{Name: "lane", Usage: "with --create: keep the money in ordinary accounts (`KIND` payment) or in a vault (vault), which allegro vault deploy creates", Value: string(netfile.PaymentLane)},
		&cli.StringFlag{Name: "vault", Usage: "with --create: the same as --lane vault; `ADDRESS` has no effect, since any account can deploy the vault"},
	}
}

// createNetwork returns the network that --create describes, without a committee.
func createNetwork(cmd *cli.Command, path string) (*netfile.File, error) {
	if _, err := os.Stat(path); err == nil {
		return nil, cli.Usagef("--create: %s exists: name a new file with --network", path)
	}
	if err := testnet.CheckBlockTime(cmd.Duration("block-time")); err != nil {
		return nil, cli.Usagef("--block-time: %w", err)
	}
	for _, flag := range []string{"max-life", "min-settle"} {
		if d := cmd.Duration(flag); cmd.IsSet(flag) && (d < time.Second || d%time.Second != 0) {
			return nil, cli.Usagef("--%s %s: use whole seconds, at least 1s", flag, d)
		}
	}
	lane, err := createLane(cmd)
	if err != nil {
		return nil, err
	}
	network := testnet.NewFile(lane, cmd.Duration("block-time"))
	network.Name = cmd.String("create")
	testnet.ForChain(network, cmd.Uint64("chain-id"), netfile.Finalized)
	if !network.Chain.Development() {
		network.SetSafeLimits()
	}
	testnet.SetMaxLife(network, cmd.Duration("max-life"))
	if l := &network.Limits; cmd.IsSet("min-settle") {
		l.MinSettleSeconds = uint64(cmd.Duration("min-settle") / time.Second)
		l.DefaultLifeSeconds = max(l.DefaultLifeSeconds, l.MinSettleSeconds)
	}
	asset := &network.Assets[0]
	return network, readTokens(cmd, "min-amount", *asset, (*uint256.Int)(&asset.MinAmount))
}

// createLane returns the kind of network that --lane or --vault selects.
func createLane(cmd *cli.Command) (netfile.Lane, error) {
	lane := netfile.Lane(cmd.String("lane"))
	if lane != netfile.PaymentLane && lane != netfile.VaultLane {
		return "", cli.Usagef("--lane %q: use %s or %s", lane, netfile.PaymentLane, netfile.VaultLane)
	}
	text := cmd.String("vault")
	if text == "" {
		return lane, nil
	}
	if err := new(netfile.Address).UnmarshalText([]byte(text)); err != nil {
		return "", cli.Usagef("--vault: %w", err)
	}
	return netfile.VaultLane, nil
}

// firstTerms returns the gas and fees of a new network's first committee.
func firstTerms(chain netfile.Chain) netfile.Committee {
	c := testnet.NewCommittee(chain.Lane)
	c.Epoch = 0
	if !chain.Development() {
		c.SetFees(chain.Lane, netfile.DefaultFees(chain.Lane))
	}
	return c
}

// placeVault sets the address of a new network's vault, which follows from its first committee.
func placeVault(network *netfile.File) error {
	network.Chain.VaultVersion, network.Chain.Vault = 2, netfile.Address{1} // any address will do for the calculation
	rules, err := network.Rules()
	if err != nil {
		return err
	}
	network.Chain.Vault = netfile.Address(vaultlist.Address(rules.Committees()[0], rules.MaxLife()))
	return nil
}
