package transport

import (
	"sync"

	"github.com/allegro-p2p/allegro/internal/memory"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	// ConnMemory is the assumed memory use of one connection, in bytes. docs/performance.md has the measured value for
	// a wallet's connection.
	ConnMemory = 256 << 10
	// minConns fits a large committee, even on a machine with few resources.
	minConns = 128
)

// Capacity returns the number of connections that this machine supports: half of the process's file descriptors, or as
// many as fit into an eighth of the memory, whichever is less.
var Capacity = sync.OnceValue(func() int {
	machine := autoScaled().ToPartialLimitConfig().System
	return max(minConns, min(int(machine.FD), int(min(int64(machine.Memory), memory.Available()/8)/ConnMemory)))
})

// slots is a connection manager and gater that reserves connection slots for validators and configured peers.
type slots struct {
	*connmgr.BasicConnMgr
	guard   *quota.Guard
	refused prometheus.Counter // counts connections refused at the limit

	mu       sync.Mutex
	reserved map[peer.ID]struct{} // guarded by mu
}

// Protect reserves a slot if the tag is ProtectTag. It ignores other tags: pubsub protects its mesh peers and does not
// release them when they leave, so their number would grow without limit.
func (p *slots) Protect(id peer.ID, tag string) {
	if tag != ProtectTag {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reserved[id] = struct{}{}
	p.BasicConnMgr.Protect(id, tag)
}

// Unprotect releases a reserved slot.
func (p *slots) Unprotect(id peer.ID, tag string) bool {
	if tag == ProtectTag {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.reserved, id)
	}
	return p.BasicConnMgr.Unprotect(id, tag)
}

// InterceptSecured admits an inbound peer without a reservation only while unreserved slots are free. It is the first
// hook that knows the peer's id.
func (p *slots) InterceptSecured(dir network.Direction, id peer.ID, _ network.ConnMultiaddrs) bool {
	p.mu.Lock()
	_, reserved := p.reserved[id]
	others := len(p.reserved)
	p.mu.Unlock()
	if now := p.GetInfo(); dir == network.DirOutbound || reserved || now.ConnCount < now.HighWater+others {
		return true
	}
	p.refused.Inc()
	p.guard.Throttled("connection")
	return false
}

// The other hooks of [connmgr.ConnectionGater] admit every connection.

func (*slots) InterceptPeerDial(peer.ID) bool               { return true }
func (*slots) InterceptAddrDial(peer.ID, ma.Multiaddr) bool { return true }
func (*slots) InterceptAccept(network.ConnMultiaddrs) bool  { return true }
func (*slots) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) {
	return true, 0
}
