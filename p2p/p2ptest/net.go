// Package p2ptest simulates a network of [p2p.Node] values in one process, for tests and the simulator. Hosts use real
// QUIC over simulated links, so a whole network can run in the virtual time of testing/synctest.
//
// Virtual time has these requirements:
//
//   - Create everything inside the bubble: the Net, contexts and nodes.
//   - Stop everything inside it: first the nodes, then the Net, then call [Settle]. A leftover goroutine makes the
//     bubble panic.
//   - Do not use real sockets or sleep with a mutex held, because both stop time.
//
// Timestamps differ by fractions of a millisecond between runs, because QUIC ids, gossip and the scheduler are random.
// Tests should assert invariants and sets, not exact traces.
package p2ptest

import (
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/marcopolo/simnet"
)

// bandwidth is that of a small server, in bits per second for each direction.
const bandwidth = 100_000_000

// firstPort is the port of the first host at an IP address.
const firstPort = 4001

// Net is a simulated network of named hosts. It is safe for concurrent use.
type Net struct {
	sim *simnet.Simnet

	mu        sync.Mutex // guards the fields below and the hosts
	cut       map[pair]bool
	random    *rand.Rand // decides which packets a degraded link loses
	hosts     map[string]*Host
	byAddr    map[string]*Host // by address and port
	addresses int              // number of addresses assigned so far
}

// pair holds two host names in sorted order.
type pair struct{ a, b string }

func pairOf(a, b string) pair {
	if a > b {
		a, b = b, a
	}
	return pair{a, b}
}

// NewNet returns a running network with the given round-trip time between hosts. It panics if that is not positive,
// because a network without latency hides races.
func NewNet(roundTrip time.Duration) *Net {
	if roundTrip < 2 {
		panic(fmt.Sprintf("p2ptest: round trip of %s: it must be positive", roundTrip))
	}
	n := &Net{
		cut:    make(map[pair]bool),
		random: rand.New(rand.NewPCG(uint64(roundTrip), 0)),
		hosts:  make(map[string]*Host),
		byAddr: make(map[string]*Host),
	}
	oneWay := roundTrip / 2
	n.sim = &simnet.Simnet{
		LatencyFunc: func(p *simnet.Packet) time.Duration { return oneWay + n.delay(p) },
		Logger:      slog.New(slog.NewTextHandler(io.Discard, nil)), // would log packets to stopped hosts
	}
	n.sim.Start()
	return n
}

// Host returns the host with the given name, and creates it on first use.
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

// HostBehind creates a host that shares the IP address of another, as if both were behind one router.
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

// assignAddrLocked gives a host an address that has never been used.
func (n *Net) assignAddrLocked(h *Host) {
	h.ip, h.port = simnet.IntToPublicIPv4(n.addresses), firstPort
	n.addresses++
	n.byAddr[h.addrLocked().String()] = h
}

// Partition silently drops all packets between hosts in different groups. Hosts in no group are unaffected.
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

// Close stops the network. Stop its nodes first.
func (n *Net) Close() { n.sim.Close() }

// Settle waits until the timers of stopped nodes have expired. Call it last in a bubble, where it takes no real time.
func Settle() { time.Sleep(30 * time.Second) }

// delay returns the time that the links of its sender and its receiver add to a packet.
func (n *Net) delay(p *simnet.Packet) (sum time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, addr := range []net.Addr{p.From, p.To} {
		if h := n.byAddr[addr.String()]; h != nil {
			sum += h.delay
		}
	}
	return sum
}

// connects reports whether a packet from a running host reaches an address.
func (n *Net) connects(from *Host, to net.Addr) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	host := n.byAddr[to.String()]
	return host != nil && host.socket != nil && host.socket.powered.Load() && !n.cut[pairOf(from.name, host.name)] &&
		n.random.Float64() < (1-from.loss)*(1-host.loss)
}
