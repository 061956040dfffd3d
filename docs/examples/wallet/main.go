// Command wallet is an example that runs its own peer to pay an invoice or to receive the payment for one. It uses only
// this module's packages.
//
//	wallet HOME pay PAYEE AMOUNT INVOICE
//	wallet HOME receive AMOUNT INVOICE
//
// Create HOME with `allegro init --role client`. docs/tutorial-go.md explains it.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "wallet:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) (err error) {
	usage := errors.New("usage: wallet HOME pay PAYEE AMOUNT INVOICE, or wallet HOME receive AMOUNT INVOICE")
	if len(args) == 0 {
		return usage
	}
	c, err := client.Open(ctx, args[0])
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.WaitReady(ctx); err != nil {
		return fmt.Errorf("waiting for a quorum of validators: %w", err)
	}
	w := &wallet{c, c.Network().Assets[0]}
	switch rest := args[1:]; {
	case len(rest) == 4 && rest[0] == "pay":
		return w.pay(ctx, out, rest[1], rest[2], rest[3])
	case len(rest) == 3 && rest[0] == "receive":
		return w.receive(ctx, out, rest[1], rest[2])
	default:
		return usage
	}
}

// wallet is a client that pays and receives one asset.
type wallet struct {
	*client.Client
	asset netfile.Asset
}
