package p2ptest

import (
	"context"

	"github.com/allegro-p2p/allegro/p2p"
)

// Loopback configures a new node to listen on 127.0.0.1 with TCP and QUIC, on ports that the system chooses. It derives
// Identity from name.
func Loopback(cfg *p2p.Config, name string) {
	cfg.Identity = p2p.IdentityFromSeed("p2ptest/" + name)
	cfg.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}
}

// Run starts a node, and returns once it is listening or has failed. stop stops the node and returns the result of its
// Run method.
func Run(n *p2p.Node) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- n.Run(ctx) }()
	stop = func() error {
		cancel()
		err := <-done
		done <- err
		return err
	}
	select {
	case <-n.Listening():
	case err := <-done:
		done <- err
	}
	return stop
}
