package link

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/libp2p/go-libp2p/p2p/transport/tcpreuse"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Wire connects the peers of one process. It counts their traffic and adds latency. Set RoundTrip before creating the
// first peer. It is safe for concurrent use.
type Wire struct {
	// RoundTrip is the latency that is added to each round trip.
	RoundTrip time.Duration

	bytes, messages atomic.Uint64
}

// Sent returns the number of encrypted bytes sent so far, and the number of messages, which are writes to a connection.
func (w *Wire) Sent() (bytes, messages uint64) { return w.bytes.Load(), w.messages.Load() }

// Configure routes the connections that a node dials through the wire; the other side needs no configuration. The node
// then uses only TCP and does not accept browsers.
func (w *Wire) Configure(cfg *p2p.Config) {
	var listen []string
	for _, addr := range cfg.Listen {
		if !strings.Contains(addr, "/udp/") {
			listen = append(listen, addr)
		}
	}
	cfg.Listen, cfg.Browser = listen, false
	cfg.Transport = []libp2p.Option{w.transport()}
}

// transport returns the TCP transport of package p2p, routed through the wire.
func (w *Wire) transport() libp2p.Option {
	return libp2p.Transport(func(u transport.Upgrader, r network.ResourceManager, shared *tcpreuse.ConnMgr) (*tcp.TcpTransport, error) {
		return tcp.NewTCPTransport(upgrader{u, w}, r, shared, tcp.DisableReuseport())
	})
}

// upgrader inserts the wire below the encryption layer of dialed connections. It affects both directions.
type upgrader struct {
	transport.Upgrader
	wire *Wire
}

// Upgrade implements [transport.Upgrader].
func (u upgrader) Upgrade(ctx context.Context, t transport.Transport, c manet.Conn, dir network.Direction, p peer.ID, scope network.ConnManagementScope) (transport.CapableConn, error) {
	c = &countingConn{c, u.wire}
	if u.wire.RoundTrip > 0 {
		d, err := newDelayedConn(c, u.wire.RoundTrip/2)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("adding latency to a connection: %w", err), c.Close())
		}
		c = d
	}
	return u.Upgrader.Upgrade(ctx, t, c, dir, p, scope)
}

type countingConn struct {
	manet.Conn
	wire *Wire
}

func (c *countingConn) count(n int) {
	if n > 0 {
		c.wire.bytes.Add(uint64(n))
		c.wire.messages.Add(1)
	}
}

// Read implements [net.Conn].
func (c *countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.count(n)
	return n, err
}

// Write implements [net.Conn].
func (c *countingConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.count(n)
	return n, err
}
