package p2p

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/libp2p/go-libp2p/core/network"
)

// serveFollow serves the follow protocol until ctx ends. Wallets do not serve it, because they hold only their own
// payments.
func (n *Node) serveFollow(ctx context.Context) {
	n.host.SetStreamHandler(wire.Follow.ID, func(stream network.Stream) {
		leave, ok := n.tasks.Enter()
		if !ok {
			_ = stream.ResetWithError(network.StreamShutdown)
			return
		}
		defer leave()
		err := n.serveSubscriber(ctx, stream)
		if ctx.Err() != nil {
			_ = stream.ResetWithError(network.StreamShutdown)
			return
		}
		log.Debugw("subscriber stream ended", "peer", stream.Conn().RemotePeer(), "err", err)
		_ = stream.ResetWithError(wire.ResetCode(err))
	})
}

// serveSubscriber reads a wallet's subscriptions and sends it updates until the stream breaks or ctx ends.
func (n *Node) serveSubscriber(ctx context.Context, stream network.Stream) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = stream.ResetWithError(network.StreamShutdown) })
	defer stop()
	scope := stream.Scope()
	if err := scope.SetService(wire.Follow.Service); err != nil {
		return fmt.Errorf("%w: %w", wire.ErrResourceLimit, err)
	}
	w := newSubscriber(stream.Conn().RemotePeer(), n.metrics)
	w.source = n.guard.Source(w.peer)
	defer n.subscribers.remove(w)
	n.tasks.Go(func() {
		defer cancel()
		_ = w.write(ctx, stream) // a write error cancels ctx, which resets the stream
	})
	in := wire.NewFrameReader(stream, wire.Follow.MaxRequest)
	for {
		data, err := in.Next()
		if err != nil {
			return err
		}
		var b followBody
		if err := wire.Decode("follow", data, &b); err != nil {
			return err
		}
		if err := n.budgets.Follow.Wait(ctx, w.peer, quota.CostFrame+len(b.Accounts)); err != nil {
			return err
		}
		w.escapes.Store(b.Escapes)
		n.subscribers.add(w, b.Accounts, b.Relay)
	}
}
