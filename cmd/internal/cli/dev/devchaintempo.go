package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devnode"
)

// chainTempo is the --chain that stands for Tempo's own node, which is started.
const chainTempo = "tempo"

// tempoFlag names the program of --chain tempo.
func tempoFlag() cli.Flag {
	return &cli.StringFlag{Name: "tempo", Usage: "with --chain tempo: `PATH` of the Tempo node program"}
}

// tempoProgram is the program of --chain tempo, as an absolute path: the testnet that keeps it may be used
// from another folder.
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

// embeddedOnly are the flags of devchain that Tempo's own node has nothing for.
var embeddedOnly = []string{"alloc", "fund", "chain-id", "finality-lag", "base-fee", "fork", "validator", "dev-rpc"}

// runTempo runs Tempo's own node in place of the embedded chain, until ctx ends.
func runTempo(ctx context.Context, cmd *cli.Command, asJSON bool) (err error) {
	if err := cli.NeedsUnix("--tempo"); err != nil {
		return err
	}
	for _, name := range embeddedOnly {
		if cmd.IsSet(name) {
			return cli.Usagef("--%s applies only to the embedded chain and cannot be used with --tempo", name)
		}
	}
	opts := devnode.Options{Path: cmd.String("tempo"), Listen: cmd.String("listen"), BlockTime: cmd.Duration("block-time"), Output: cmd.Root().ErrWriter}
	if dir := cmd.String("data"); dir != "" {
		if err := home.MakeFolder(dir); err != nil {
			return cli.Usagef("--data: %w", err)
		}
		lock, err := home.LockFolder(dir, home.CommandName(os.Args))
		if err != nil {
			return cli.Usagef("--data: %w", err)
		}
		defer func() { err = errors.Join(err, lock.Free()) }()
		opts.Dir = filepath.Join(dir, "tempo")
	}
	node, err := devnode.Start(ctx, opts)
	if err != nil {
		return cli.Usage(err)
	}
	defer func() {
		if serr := node.Stop(); serr != nil {
			err = errors.Join(err, cli.Fail(cli.ExitInternal, "%w", serr))
		}
	}()
	doc, err := tempoDocument(ctx, cmd, node.URL())
	if err != nil {
		return cli.Fail(cli.ExitInternal, "%w", err)
	}
	fmt.Fprintf(cmd.Root().ErrWriter, "Tempo node with a development chain, which holds no real money. Listening on %s and %s\n", doc.HTTP, doc.WS)
	if asJSON {
		if err := cli.WriteJSON(cmd.Root().Writer, doc); err != nil {
			return cli.Fail(cli.ExitInternal, "writing the chain's address: %w", err)
		}
	}
	select {
	case <-node.Done():
	case <-ctx.Done():
	}
	return nil
}

// tempoDocument says where a node listens and which chain it is on.
func tempoDocument(ctx context.Context, cmd *cli.Command, url string) (*DevchainDocument, error) {
	chain, err := tempo.Dial(ctx, url, tempo.Options{})
	if err != nil {
		return nil, err
	}
	defer chain.Close()
	id, err := chain.ChainID(ctx)
	if err != nil {
		return nil, err
	}
	genesis, err := chain.HeaderByNumber(ctx, 0)
	if err != nil {
		return nil, err
	}
	head, err := chain.Header(ctx, tempo.Latest)
	if err != nil {
		return nil, err
	}
	forks, _, err := chain.ForkSchedule(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the hardfork: %w", err)
	}
	return &DevchainDocument{
		Schema: "allegro.devchain/v1", ChainID: strconv.FormatUint(id, 10), HTTP: url, WS: "ws" + strings.TrimPrefix(url, "http"),
		GenesisHash: genesis.Hash, Height: strconv.FormatUint(head.Number, 10), BlockTimeSeconds: cmd.Duration("block-time").Seconds(),
		FinalityLag: 1, Fork: strings.ToLower(forks.Active), PID: os.Getpid(), Validators: []DevchainValidator{},
	}, nil
}
