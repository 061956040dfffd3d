package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/devchain"
)

// DevchainCommand returns allegro devchain.
func DevchainCommand() *cli.Command {
	defaults := devchain.DefaultConfig()
	return &cli.Command{
		Name:  "devchain",
		Usage: "run a local Tempo chain for development",
		Description: "Serves JSON-RPC over HTTP and WebSocket on one port. The chain holds no real money. Its state is lost on\n" +
			"exit unless --data is set; restarting with the same directory resumes the chain, without pending\n" +
			"transactions. Tempo features that it does not implement are rejected with an error that names them.\n\n" +
			"With -o json, it prints one JSON object once it is listening, and keeps running.",
		Flags: []cli.Flag{
			&cli.StringFlag{
				Name:    "data",
				Usage:   "store blocks in `DIR`, and resume the chain that is already there",
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_DATA"),
			},
			&cli.StringFlag{
				Name:    "alloc",
				Usage:   "start a new chain with the balances in `FILE`: {\"0xTOKEN\": {\"0xACCOUNT\": \"UNITS\"}}",
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_ALLOC"),
			},
			&cli.StringSliceFlag{
				Name:  "fund",
				Usage: "start a new chain with `ACCOUNT=TOKENS`, that amount of each token; repeatable",
			},
			&cli.StringFlag{
				Name:    "listen",
				Usage:   "serve on `ADDRESS`",
				Value:   "127.0.0.1:8545",
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_LISTEN"),
			},
			&cli.DurationFlag{
				Name:    "block-time",
				Usage:   "produce a block every `DURATION`",
				Value:   defaults.BlockTime,
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_BLOCK_TIME"),
			},
			&cli.Uint64Flag{
				Name:    "chain-id",
				Usage:   "accept transactions signed for chain `ID`",
				Value:   defaults.ChainID,
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_CHAIN_ID"),
			},
			&cli.Uint64Flag{
				Name:    "finality-lag",
				Usage:   "keep the finalized block `N` blocks behind the latest",
				Value:   defaults.FinalityLag,
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_FINALITY_LAG"),
			},
			&cli.Uint64Flag{
				Name:    "base-fee",
				Usage:   "before T7: charge `PRICE` per gas, in 10^-18 USD; Tempo's was 20000000000",
				Value:   defaults.BaseFee,
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_BASE_FEE"),
			},
			&cli.StringFlag{
				Name:    "fork",
				Usage:   "emulate hardfork `FORK`: t12 (dynamic base fee), t6 (payees can refuse transfers), t4, or t3 (sub-block lanes)",
				Value:   string(defaults.Fork),
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_FORK"),
			},
			&cli.StringSliceFlag{
				Name:  "validator",
				Usage: "with --fork t3: add a sub-block lane for the validator with Ed25519 `KEY`, at /validator/KEY; repeatable",
			},
			&cli.BoolFlag{
				Name:    "dev-rpc",
				Usage:   "serve evm_mine and anvil_setStorageAt: anyone who can reach the port can mint tokens",
				Sources: cli.EnvVars("ALLEGRO_DEVCHAIN_DEV_RPC"),
			},
			&cli.StringFlag{Name: "tempo", Usage: "run the Tempo node program at `PATH` instead of the embedded chain"},
			cli.OutputFlag(),
		},
		Commands:        []*cli.Command{fundCommand()},
		HideHelpCommand: true,
		Action:          cli.WithOutput(runDevchain),
	}
}

// runDevchain serves the chain until ctx ends, which is not an error.
func runDevchain(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if cmd.IsSet("tempo") {
		return runTempo(ctx, cmd, asJSON)
	}
	cfg := devchain.DefaultConfig()
	cfg.BlockTime = cmd.Duration("block-time")
	cfg.ChainID = cmd.Uint64("chain-id")
	cfg.FinalityLag = cmd.Uint64("finality-lag")
	cfg.BaseFee = cmd.Uint64("base-fee")
	cfg.Fork = devchain.Fork(cmd.String("fork"))
	for _, text := range cmd.StringSlice("validator") {
		var key netfile.Key
		if err := key.UnmarshalText([]byte(text)); err != nil {
			return cli.Usagef("--validator: %w", err)
		}
		cfg.Validators = append(cfg.Validators, key)
	}
	cfg.DevRPC = cmd.Bool("dev-rpc")
	cfg.Dir = cmd.String("data")
	if path := cmd.String("alloc"); path != "" {
		var err error
		if cfg.Alloc, err = localchain.ReadAlloc(path); err != nil {
			return cli.Usagef("--alloc: %w", err)
		}
	}
	for _, text := range cmd.StringSlice("fund") {
		if cfg.Alloc == nil {
			cfg.Alloc = make(localchain.Allocation)
		}
		if err := localchain.Fund(cfg.Alloc, text); err != nil {
			return cli.Usagef("--fund: %w", err)
		}
	}
	address := cmd.String("listen")
	switch {
	case cfg.BlockTime <= 0:
		return cli.Usagef("block time is %s: --block-time must be positive, such as 5s", cfg.BlockTime)
	case cfg.ChainID == 0:
		return cli.Usagef("chain id is 0: --chain-id must be positive, such as %d", devchain.DefaultConfig().ChainID)
	case !slices.Contains(devchain.Forks(), cfg.Fork):
		return cli.Usagef("hardfork %q is unknown: use --fork %s, %s, %s or %s", cfg.Fork, devchain.T12, devchain.T6, devchain.T4, devchain.T3)
	case cfg.Fork == devchain.T12 && cfg.BaseFee != 0:
		return cli.Usagef("--base-fee applies only before hardfork T7, after which the chain sets the base fee: omit it")
	case len(cfg.Validators) > 0 && cfg.Fork != devchain.T3:
		return cli.Usagef("--validator is for sub-block lanes, which ended with T4: omit it, or add --fork %s", devchain.T3)
	case cfg.FinalityLag >= uint64(cfg.RetainBlocks):
		return cli.Usagef("--finality-lag %d is too long: must be less than the %d blocks that the chain keeps", cfg.FinalityLag, cfg.RetainBlocks)
	case strings.HasPrefix(address, "/"):
		return cli.Usagef("--listen %s: the chain listens on HOST:PORT such as 127.0.0.1:8545, not on a multiaddr", address)
	}
	if err := cfg.Validate(); err != nil {
		return cli.Usage(err)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return cli.Usagef("devchain cannot listen on %s, choose another address with --listen: %w", address, err)
	}
	chain, err := localchain.New(cfg)
	if err != nil {
		listener.Close()
		return devchainError(cfg, err)
	}
	devchainBanner(cmd.Root().ErrWriter, cfg, chain, listener.Addr())
	if asJSON {
		if err := cli.WriteJSON(cmd.Root().Writer, localchain.Describe(cfg, chain, listener.Addr())); err != nil {
			listener.Close()
			return cli.Fail(cli.ExitInternal, "writing the chain's address: %w", errors.Join(err, chain.Close()))
		}
	}
	if err := localchain.Serve(ctx, chain, listener); err != nil {
		return cli.WithCode(cli.ExitInternal, err)
	}
	return nil
}

// devchainError translates an error from [localchain.New] into one that names the flags.
func devchainError(cfg devchain.Config, err error) error {
	if cfg.Dir == "" {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	// Any error with --data concerns that directory or its content, so it is a usage error.
	var mismatch *devchain.MismatchError
	if !errors.As(err, &mismatch) {
		return cli.Usagef("--data: %w", err)
	}
	flag := ""
	kept, given := mismatch.Kept, mismatch.Given
	switch mismatch.Field {
	case "ChainID":
		flag = "--chain-id"
	case "BaseFee":
		flag = "--base-fee"
	case "Fork":
		flag = "--fork"
	case "Validators":
		return cli.Usagef("the chain in %s runs with the validators %s, not %s: use the same --validator flags, or a new --data directory", cfg.Dir, kept, given)
	default:
		return cli.Usagef("the chain in %s started with different balances; --alloc and --fund only apply to a new chain: omit them, or use a new --data directory", cfg.Dir)
	}
	return cli.Usagef("the chain in %s runs with %s %s, not %s: use the same value, or a new --data directory", cfg.Dir, flag, kept, given)
}

// devchainBanner prints the chain's settings and addresses.
func devchainBanner(w io.Writer, cfg devchain.Config, chain *devchain.Chain, addr net.Addr) {
	memory := "loses its state on exit (--data DIR keeps it)"
	if cfg.Dir != "" {
		memory = "keeps its blocks in " + cfg.Dir
	}
	fmt.Fprintf(w, "allegro devchain: a development chain. It holds no real money and %s.\n\n", memory)
	fmt.Fprintf(w, "  chain id      %d\n", cfg.ChainID)
	fmt.Fprintf(w, "  genesis       %s\n", chain.GenesisHash())
	fmt.Fprintf(w, "  height        %d\n", chain.Height())
	fmt.Fprintf(w, "  block time    %s\n", cfg.BlockTime)
	fmt.Fprintf(w, "  finalized     %s behind the latest\n", format.Plural(int(cfg.FinalityLag), "block"))
	if cfg.Fork == devchain.T12 {
		fmt.Fprintf(w, "  base fee      %d to %d\n", devchain.MinBaseFee, devchain.MaxBaseFee)
	} else {
		fmt.Fprintf(w, "  base fee      %d\n", cfg.BaseFee)
	}
	if cfg.Fork == devchain.T3 {
		fmt.Fprintf(w, "  hardfork      %s, with sub-block lanes (historical: Tempo removed them in T4)\n", cfg.Fork)
	} else {
		fmt.Fprintf(w, "  hardfork      %s\n", cfg.Fork)
	}
	for _, key := range cfg.Validators {
		fmt.Fprintf(w, "  validator     http://%s%s\n", addr, devchain.ValidatorPath(key))
	}
	if cfg.DevRPC {
		fmt.Fprintf(w, "  dev rpc       on: anyone who can reach this port can mint tokens\n")
	}
	fmt.Fprintf(w, "\n  prefunded accounts, whose keys are public (mnemonic test test test test test test test test test test test junk):\n")
	for _, account := range devchain.DevAccounts() {
		fmt.Fprintf(w, "    %s\n", account)
	}
	fmt.Fprintf(w, "\n  each started with 18446744073709551615 units of every token, unless --alloc or --fund set another balance:\n")
	for _, token := range devchain.Tokens() {
		fmt.Fprintf(w, "    %s\n", token)
	}
	fmt.Fprintf(w, "\nlistening on http://%s and ws://%s\n", addr, addr)
}
