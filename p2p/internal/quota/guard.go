// Package quota limits the work that other peers can cause. Peer ids cost nothing, so each limit also applies to all peers
// of one IP address together.
package quota

import (
	"net/netip"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common/lru"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/allegro-p2p/allegro/internal/fair"
)

// remembered is the number of recently active peers, and of sources, whose state is kept.
const remembered = 4096

// Peers describes a host's peers.
type Peers interface {
	// Trusted reports whether a peer is a validator or is configured.
	Trusted(peer.ID) bool
	// Address returns the address of a connected peer, or nil.
	Address(peer.ID) ma.Multiaddr
}

// Guard identifies a node's senders and records when they exceed a limit. It is safe for concurrent use.
type Guard struct {
	Peers // must be set before the first connection

	// sources outlasts the connections, because a peer may have left before its messages are examined.
	sources *lru.Cache[peer.ID, fair.Source]
	counter *prometheus.CounterVec // by input

	mu     sync.Mutex // guards the fields below
	input  string     // of the last call of Throttled
	last   time.Time
	streak int // calls without a pause of calmAfter
}

// NewGuard returns a Guard that counts throttled input by its name.
func NewGuard(counter *prometheus.CounterVec) *Guard {
	return &Guard{sources: lru.NewCache[peer.ID, fair.Source](remembered), counter: counter}
}

// SourceOf returns the source of a connection's remote address.
func SourceOf(address ma.Multiaddr) fair.Source {
	ip, err := manet.ToIP(address)
	if err != nil {
		return fair.Source{} // this node has dialed a name
	}
	parsed, _ := netip.AddrFromSlice(ip)
	return fair.SourceOf(parsed)
}

// Connected records the address of a peer's newest connection, and returns its source.
func (g *Guard) Connected(id peer.ID, address ma.Multiaddr) fair.Source {
	source := SourceOf(address)
	g.sources.Add(id, source)
	return source
}

// Source returns the source of a peer. A trusted peer is [fair.Local], so that strangers at its address cannot affect it.
func (g *Guard) Source(id peer.ID) fair.Source {
	if g.Trusted(id) {
		return fair.Local
	}
	if source, known := g.sources.Get(id); known {
		return source
	}
	return g.Connected(id, g.Address(id))
}

// A node is overloaded after overloadStreak throttled inputs, until none has arrived for calmAfter.
const (
	overloadStreak = 8
	calmAfter      = time.Second
)

// Throttled records that a limit has refused or delayed an input.
func (g *Guard) Throttled(input string) {
	g.counter.WithLabelValues(input).Inc()
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.last) >= calmAfter {
		g.streak = 0
	}
	g.input, g.last, g.streak = input, time.Now(), g.streak+1
}

// Overload returns the input that was throttled last, or "" unless input is being throttled continuously.
func (g *Guard) Overload() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.streak < overloadStreak || time.Since(g.last) >= calmAfter {
		return ""
	}
	return g.input
}
