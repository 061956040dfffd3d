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

// Wire is all that lies between the peers of one process: it counts what they send, and puts
// them apart. Set RoundTrip before the first peer is made. Safe for concurrent use.
type Wire struct {
	// RoundTrip is how long a question and its answer take more than on loopback.
	RoundTrip time.Duration

	bytes, messages atomic.Uint64
}

// Sent returns how many bytes went over the wire so far, encrypted, and in how many messages:
// writes to a connection.
func (w *Wire) Sent() (bytes, messages uint64) { return w.bytes.Load(), w.messages.Load() }

// Configure connects a node by the wire with those that it dials; they need not be asked. The
// node speaks TCP alone then, and no browser reaches it.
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

// transport is TCP as package p2p uses it, over the wire.
func (w *Wire) transport() libp2p.Option {
	return libp2p.Transport(func(u transport.Upgrader, r network.ResourceManager, shared *tcpreuse.ConnMgr) (*tcp.TcpTransport, error) {
		return tcp.NewTCPTransport(upgrader{u, w}, r, shared, tcp.DisableReuseport())
	})
}

// upgrader puts the wire below the encryption of the connections that a host dials. That is
// both ways.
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

// counted is a connection whose traffic is counted.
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
