// Command wallet is an example: a peer of its own that pays an invoice or is paid for one,
// with the packages of this module and nothing else.
//
//	wallet HOME pay PAYEE AMOUNT INVOICE
//	wallet HOME receive AMOUNT INVOICE
//
// HOME is one that `allegro init --role client` has made. docs/integrators.md explains it.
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

// run is the program.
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

// wallet is a peer that pays and is paid in one asset.
type wallet struct {
	*client.Client
	asset netfile.Asset
}
