// Package p2ptest is a network of [p2p.Node] values in one process, for the tests of
// every package and for the simulator. Hosts speak real QUIC over simulated links,
// so that a whole network runs in the virtual time of testing/synctest.
//
// What virtual time needs:
//   - Everything is made inside the bubble: the Net, contexts, nodes.
//   - Everything that was started is stopped inside it: nodes first, the Net last,
//     then [Settle]. Anything left makes the bubble panic.
//   - Sockets and sleeping with a mutex held stop time.
//
// Time stamps differ by fractions of a millisecond between runs, since QUIC ids,
// gossip and the scheduler are random. Tests assert invariants and sets, not traces.
package p2ptest

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/marcopolo/simnet"
)

// bandwidth of each host's link and direction, in bits per second: a small server's.
const bandwidth = 100_000_000

// firstPort is the one that a host listens on which shares its address with no other.
const firstPort = 4001

// Net is a simulated network of named hosts. Safe for concurrent use.
type Net struct {
	sim *simnet.Simnet

	mu        sync.Mutex // guards what follows, and the hosts
	cut       map[pair]bool
	hosts     map[string]*Host
	byAddr    map[string]*Host // by address and port
	addresses int              // given out so far
}

// pair names two hosts, in the order of their names.
type pair struct{ a, b string }

func pairOf(a, b string) pair {
	if a > b {
		a, b = b, a
	}
	return pair{a, b}
}

// NewNet returns a running network whose hosts are roundTrip apart. It panics if
// that is not positive: a network without latency hides every race.
func NewNet(roundTrip time.Duration) *Net {
	if roundTrip < 2 {
		panic(fmt.Sprintf("p2ptest: round trip of %s: it must be positive", roundTrip))
	}
	n := &Net{
		cut:    make(map[pair]bool),
		hosts:  make(map[string]*Host),
		byAddr: make(map[string]*Host),
	}
	oneWay := roundTrip / 2
	n.sim = &simnet.Simnet{
		LatencyFunc: func(*simnet.Packet) time.Duration { return oneWay },
		Logger:      slog.New(slog.NewTextHandler(io.Discard, nil)), // packets to stopped hosts
	}
	n.sim.Start()
	return n
}

// Host returns the host of a name, a new one at the first call.
func (n *Net) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h, ok := n.hosts[name]; ok {
		return h
	}
	h := &Host{net: n, name: name, identity: p2p.IdentityFromSeed("p2ptest/" + name)}
	n.hosts[name] = h
	n.assignAddrLocked(h)
	return h
}

// HostBehind returns a new host of a name, which shares the address of another one: both are
// behind one router.
func (n *Net) HostBehind(other *Host, name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, taken := n.hosts[name]; taken {
		panic("p2ptest: duplicate host " + name)
	}
	h := &Host{net: n, name: name, identity: p2p.IdentityFromSeed("p2ptest/" + name), ip: other.ip, port: firstPort}
	for n.byAddr[h.addrLocked().String()] != nil {
		h.port++
	}
	n.hosts[name] = h
	n.byAddr[h.addrLocked().String()] = h
	return h
}

// settleLocked gives a host an address that no other ever had.
func (n *Net) assignAddrLocked(h *Host) {
	h.ip, h.port = simnet.IntToPublicIPv4(n.addresses), firstPort
	n.addresses++
	n.byAddr[h.addrLocked().String()] = h
}

// Partition cuts every connection between hosts of different groups: packets vanish,
// nobody is told. Hosts that are in no group keep all theirs.
func (n *Net) Partition(groups ...[]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i, group := range groups {
		for _, other := range groups[i+1:] {
			for _, a := range group {
				for _, b := range other {
					n.cut[pairOf(a, b)] = true
				}
			}
		}
	}
}

// Heal ends all partitions. Killed hosts stay dead.
func (n *Net) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
}

// Close stops the network. Nodes on it have been stopped before.
func (n *Net) Close() { n.sim.Close() }

// Settle waits until the timers of what was stopped have run out. It is the last
// thing in a bubble, and takes no real time there.
func Settle() { time.Sleep(30 * time.Second) }

// connects reports whether a packet from a running host gets to an address.
func (n *Net) connects(from *Host, to net.Addr) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	host := n.byAddr[to.String()]
	return host != nil && host.socket != nil && host.socket.powered.Load() && !n.cut[pairOf(from.name, host.name)]
}
