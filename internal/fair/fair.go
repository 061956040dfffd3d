// Package fair divides a limited resource among the networks that requests come from. Keys and peer ids cost nothing, so
// only an IP address identifies a stranger.
package fair

import (
	"net/netip"
	"sync"
)

// Source identifies the addresses that one party typically controls: an IPv4 address, or the /64 of an IPv6 address.
type Source struct{ prefix netip.Prefix }

// Local is the source of this machine's own programs, which are not limited to a share. It is the zero value.
var Local Source

// SourceOf returns the source of an address. 127.0.0.1, ::1 and the zero address are [Local]. Other loopback addresses are
// not, so that one machine can simulate strangers.
func SourceOf(address netip.Addr) Source {
	address = address.Unmap()
	if !address.IsValid() || address == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || address == netip.IPv6Loopback() {
		return Local
	}
	return Source{netip.PrefixFrom(address, min(address.BitLen(), 64)).Masked()}
}

// Pool counts the units of a resource that each source holds. It is safe for concurrent use.
type Pool struct {
	size, share int

	mu   sync.Mutex // guards the fields below
	used int
	held map[Source]int
}

// NewPool returns a pool of size units, of which each source other than [Local] may hold share.
func NewPool(size, share int) *Pool {
	return &Pool{size: size, share: share, held: make(map[Source]int)}
}

// Take acquires units, or reports false if they exceed the pool or the source's share.
func (p *Pool) Take(s Source, units int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.used+units > p.size || s != Local && p.held[s]+units > p.share {
		return false
	}
	p.used += units
	p.held[s] += units
	return true
}

// Release returns units that the source has taken.
func (p *Pool) Release(s Source, units int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used -= units
	if p.held[s] -= units; p.held[s] == 0 {
		delete(p.held, s)
	}
}
