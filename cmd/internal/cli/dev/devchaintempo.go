package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/localchain"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/tempo/devnode"
)

// embeddedOnly lists the flags of devchain that a Tempo node does not support.
var embeddedOnly = []string{"alloc", "fund", "chain-id", "finality-lag", "base-fee", "fork", "validator", "dev-rpc"}

// runTempo runs a Tempo node instead of the embedded chain, until ctx ends.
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
		var lock *home.Lock
		if lock, err = home.LockFolder(dir, home.CommandName(os.Args)); err != nil {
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
	doc, err := localchain.DescribeNode(ctx, node.URL(), opts.BlockTime)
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
