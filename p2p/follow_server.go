package p2p

import (
	"bufio"
	"context"
	"fmt"

	"github.com/libp2p/go-libp2p/core/network"
)

// serveFollow answers the follow protocol until ctx ends. Wallets do not: they hold no more
// than their own.
func (n *Node) serveFollow(ctx context.Context) {
	n.host.SetStreamHandler(followProtocol, func(stream network.Stream) {
		leave, ok := n.tasks.enter()
		if !ok {
			_ = stream.ResetWithError(network.StreamShutdown)
			return
		}
		defer leave()
		err := n.followed(ctx, stream)
		if ctx.Err() != nil {
			_ = stream.ResetWithError(network.StreamShutdown)
			return
		}
		log.Debugw("subscriber stream ended", "peer", stream.Conn().RemotePeer(), "err", err)
		_ = stream.ResetWithError(resetCode(err))
	})
}

// followed tells the peer of a stream what it wants to know, until the stream breaks or ctx
// ends.
func (n *Node) followed(ctx context.Context, stream network.Stream) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = stream.ResetWithError(network.StreamShutdown) })
	defer stop()
	scope := stream.Scope()
	if err := scope.SetService(followService); err != nil {
		return fmt.Errorf("%w: %w", errOverload, err)
	}
	w := newFollower(stream.Conn().RemotePeer(), n.metrics)
	defer n.followers.remove(w)
	n.tasks.start(func() {
		defer cancel()
		_ = w.write(ctx, stream) // the stream is broken, or nobody wants to write
	})
	in := newFrameReader(stream, maxFollow)
	for {
		data, err := in.next()
		if err != nil {
			return err
		}
		var b followBody
		if err := decodeMessage("follow", data, &b); err != nil {
			return err
		}
		n.followers.add(w, b.Accounts, b.Relay)
	}
}

// frameReader reads the frames of a stream that stays open.
type frameReader struct {
	in       *bufio.Reader
	limit    int
	scope    network.StreamScope
	reserved int // for the largest frame so far
}

func newFrameReader(stream network.Stream, limit int) *frameReader {
	return &frameReader{in: bufio.NewReader(stream), limit: limit, scope: stream.Scope()}
}

// next waits for a frame.
func (r *frameReader) next() ([]byte, error) {
	return readFrame(r.in, r.limit, func(size int) error {
		if size <= r.reserved {
			return nil
		}
		if err := r.scope.ReserveMemory(size-r.reserved, network.ReservationPriorityMedium); err != nil {
			return fmt.Errorf("%w: %w", errOverload, err)
		}
		r.reserved = size
		return nil
	})
}
