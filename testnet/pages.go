package testnet

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/p2p"
	"golang.org/x/sync/errgroup"
)

// maxPorts is the number of consecutive ports that are tried.
const maxPorts = 100

// ServePages serves each aggregator's page and API on loopback until stop is called, and returns the URLs by peer name.
// Each takes the first free port, starting at port. Visitors can replay the scene from the page.
func (n *Network) ServePages(ctx context.Context, port int) (urls map[string]string, stop func() error, err error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	g, ctx := errgroup.WithContext(ctx)
	stop = func() error {
		cancel()
		return g.Wait()
	}
	urls = make(map[string]string)
	for _, p := range n.Peers {
		if p.Role != p2p.RoleAggregator {
			continue
		}
		server, err := p.Aggregator.HTTP(aggregator.HTTPConfig{File: p.peer.File, Version: n.cfg.Version, Demo: &demo{n, ctx}, Gatherer: p.Registry})
		if err != nil {
			return nil, nil, errors.Join(err, stop())
		}
		listener, err := listenFrom(ctx, port)
		if err != nil {
			return nil, nil, errors.Join(fmt.Errorf("serving the page of %s: %w", p.Name, err), stop())
		}
		urls[p.Name] = aggregator.URL(listener.Addr())
		g.Go(func() error { return server.Serve(ctx, listener) })
	}
	return urls, stop, nil
}

// listenFrom listens on the first free loopback port, starting at port.
func listenFrom(ctx context.Context, port int) (listener net.Listener, err error) {
	for i := range maxPorts {
		listener, err = new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port+i))
		if !errors.Is(err, errPortTaken) {
			return listener, err
		}
	}
	return nil, fmt.Errorf("all %d ports are in use: %w", maxPorts, err)
}
