package committee

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/holiman/uint256"
)

func newCommand() *cli.Command {
	chain := devchain.DefaultConfig()
	return &cli.Command{
		Name:  "new",
		Usage: "add the next epoch's committee to a network file, or create a network",
		Description: "The committee is a copy of the last one, changed by the flags. ID.json is the output of allegro init or\n" +
			"allegro id with -o json on the new validator's host. The file is written only if it is valid, and its comments\n" +
			"are replaced by the standard ones. Peers with the new file work together with peers that still have the old\n" +
			"one, so restart them one at a time, all before the epoch starts.\n\n" +
			"--create writes a new file for a Tempo chain with the given --block-time. Its first epoch starts immediately.\n" +
			"Unless --chain-id names a development chain (31337 or 1337), the defaults are safe for real money: payments\n" +
			"carry a fee that covers their gas, and have at least ten minutes to settle.",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "create", Usage: "create a network called `NAME`"},
			&cli.Uint64Flag{Name: "chain-id", Usage: "with --create: chain `ID`", Value: chain.ChainID},
			&cli.DurationFlag{Name: "block-time", Usage: "with --create: time between blocks", Value: chain.BlockTime},
			&cli.DurationFlag{Name: "max-life", Usage: "with --create: longest lifetime of a payment, in whole seconds; also the delay between choosing a committee and its start", Value: netfile.DefaultMaxLife},
			&cli.DurationFlag{Name: "min-settle", Usage: "with --create: lifetime that a payment must have left when validators vote, in whole seconds", DefaultText: "10m; ten blocks on a development chain"},
			&cli.StringFlag{Name: "min-amount", Usage: "with --create: minimum `AMOUNT` of a payment, in tokens", DefaultText: "0.01; one unit on a development chain"},
			&cli.StringFlag{Name: "lane", Usage: "with --create: `KIND` of network: payment keeps the money in ordinary accounts, vault in a contract (see allegro vault deploy)", Value: string(netfile.PaymentLane)},
			&cli.StringFlag{Name: "vault", Usage: "with --create: same as --lane vault; `ADDRESS` has no effect, because any account can deploy the vault"},
		}, memberFlags(), []cli.Flag{
			cli.NetworkFlag(),
			&cli.StringFlag{Name: "start", Usage: "start `TIME` of the new epoch: RFC 3339, Unix seconds, now or now+DURATION", DefaultText: "the end of the last epoch"},
			&cli.DurationFlag{Name: "length", Usage: "`DURATION` of the new epoch", Value: 30 * 24 * time.Hour},
			&cli.StringFlag{Name: "chain", Usage: "`URL` of a chain node, to check that the chain has the network's tokens"},
			&cli.StringFlag{Name: "out", Usage: "output `FILE`", DefaultText: "the network file"},
			cli.OutputFlag(),
		}, priceFlags("unchanged; with --create, enough to cover the gas, or none on a development chain")),
		DisableSliceFlagSeparator: true, // a file name may contain a comma
		Action:                    cli.WithOutput(newCommittee),
	}
}

func newCommittee(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	path, open, now := cmd.String("network"), loadNetwork, time.Now()
	if cmd.String("create") != "" {
		open = createNetwork
	}
	network, err := open(cmd, path)
	if err != nil {
		return err
	}
	if err := checkChain(ctx, cmd.String("chain"), network); err != nil {
		return err
	}
	start, err := startFlag(cmd, now)
	if err != nil {
		return err
	}
	next, err := draft.ForFile(network, start, cmd.Duration("length"), now)
	if err != nil {
		return cli.Usage(err)
	}
	if err := applyFlags(cmd, next); err != nil {
		return err
	}
	data, err := next.Append()
	if err != nil && len(next.Members) == 0 {
		err = cli.WithHint(err, "add a validator with --add ID.json; allegro id -o json prints that file on the validator's host")
	}
	if err != nil {
		return cli.Usage(err)
	}
	if cmd.IsSet("out") {
		path = cmd.String("out")
	}
	doc, err := describeFile(network, path)
	if err != nil {
		return cli.Usage(err)
	}
	if err := home.WriteFile(path, data, 0o644); err != nil {
		return cli.HomeError(err)
	}

	for _, m := range next.Members {
		if len(m.Addresses) == 0 {
			cli.Note(cmd, "validator %s has no address: it can dial other peers, but they cannot dial it", m.Name)
		}
	}
	for _, risk := range network.Risks() {
		cli.Note(cmd, "%s", risk.Text)
	}
	if next.Epoch > 1 {
		cli.Note(cmd, "restart all peers with this file, one at a time, before epoch %d starts", next.Epoch)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	return doc.print(cmd.Root().Writer)
}

// loadNetwork reads an existing network file.
func loadNetwork(cmd *cli.Command, path string) (*netfile.File, error) {
	for _, flag := range []string{"min-settle", "min-amount", "lane"} {
		if cmd.IsSet(flag) {
			return nil, cli.Usagef("--%s requires --create: it cannot change in an existing network", flag)
		}
	}
	network, err := netfile.Load(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = cli.WithHint(err, "name the network file with --network, or create one with --create NAME")
	}
	if err != nil {
		return nil, cli.Usage(err)
	}
	return network, nil
}

// createNetwork returns the network that --create describes, without a committee.
func createNetwork(cmd *cli.Command, path string) (*netfile.File, error) {
	p := netfile.Params{
		Name: cmd.String("create"), ChainID: cmd.Uint64("chain-id"), Lane: netfile.Lane(cmd.String("lane")),
		BlockTime: cmd.Duration("block-time"), MaxLife: cmd.Duration("max-life"), MinSettle: cmd.Duration("min-settle"),
	}
	if _, err := os.Stat(path); err == nil {
		return nil, cli.Usagef("--create: %s exists: name a new file with --network", path)
	}
	if err := netfile.CheckBlockTime(p.BlockTime); err != nil {
		return nil, cli.Usagef("--block-time: %w", err)
	}
	for _, flag := range []string{"max-life", "min-settle"} {
		if d := cmd.Duration(flag); cmd.IsSet(flag) && (d < time.Second || d%time.Second != 0) {
			return nil, cli.Usagef("--%s %s: use whole seconds, at least 1s", flag, d)
		}
	}
	if lanes := []netfile.Lane{netfile.PaymentLane, netfile.VaultLane}; !slices.Contains(lanes, p.Lane) {
		return nil, cli.Usagef("--lane %q: use %s or %s", p.Lane, lanes[0], lanes[1])
	}
	if address := cmd.String("vault"); address != "" {
		if err := new(netfile.Address).UnmarshalText([]byte(address)); err != nil {
			return nil, cli.Usagef("--vault: %w", err)
		}
		p.Lane = netfile.VaultLane
	}
	network := netfile.New(p)
	asset := &network.Assets[0]
	return network, readTokens(cmd, "min-amount", *asset, (*uint256.Int)(&asset.MinAmount))
}

// checkChain runs [draft.CheckChain] against the node at url, unless url is empty.
func checkChain(ctx context.Context, url string, network *netfile.File) error {
	if url == "" {
		return nil
	}
	node, err := tempo.Dial(ctx, url, tempo.Options{})
	if err != nil {
		return cli.Usagef("--chain: %w", err)
	}
	defer node.Close()
	switch err := draft.CheckChain(ctx, node, network); {
	case errors.Is(err, draft.ErrWrongChain):
		return cli.Usagef("--chain: %w", err)
	case err != nil:
		return cli.Fail(cli.ExitUnreachable, "--chain: %w", err)
	}
	return nil
}
