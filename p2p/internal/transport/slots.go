package transport

import (
	"sync"

	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	// connMemory is what a connection is taken to need, in bytes: docs/performance.md has what a
	// wallet's does.
	ConnMemory = 256 << 10
	// minConns is for a machine on which next to nothing is left: a large committee fits.
	minConns = 128
)

// capacity is how many connections this machine is good for: half of the file descriptors that the
// process may open, or an eighth of the memory, whichever is less.
var Capacity = sync.OnceValue(func() int {
	machine := autoScaled().ToPartialLimitConfig().System
	return max(minConns, min(int(machine.FD), int(machine.Memory/ConnMemory)))
})

// places says whose connections are kept when there are too many.
type slots struct {
	*connmgr.BasicConnMgr
	refused prometheus.Counter // connections that there was no room for

	mu       sync.Mutex
	reserved map[peer.ID]struct{} // members and configured peers; guarded by mu
}

// Protect reserves a place if the tag is this package's own. Pubsub protects the peers of its meshes
// too, and goes on when they have left: there would be more of them all the time.
func (p *slots) Protect(id peer.ID, tag string) {
	if tag != ProtectTag {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reserved[id] = struct{}{}
	p.BasicConnMgr.Protect(id, tag)
}

// Unprotect ends that.
func (p *slots) Unprotect(id peer.ID, tag string) bool {
	if tag == ProtectTag {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.reserved, id)
	}
	return p.BasicConnMgr.Unprotect(id, tag)
}

// InterceptSecured lets strangers in only while there is room beside the reserved places. Who they
// are is known only now.
func (p *slots) InterceptSecured(dir network.Direction, id peer.ID, _ network.ConnMultiaddrs) bool {
	p.mu.Lock()
	_, reserved := p.reserved[id]
	others := len(p.reserved)
	p.mu.Unlock()
	if now := p.GetInfo(); dir == network.DirOutbound || reserved || now.ConnCount < now.HighWater+others {
		return true
	}
	p.refused.Inc()
	return false
}

// The other hooks of [connmgr.ConnectionGater] let everybody pass.

func (*slots) InterceptPeerDial(peer.ID) bool               { return true }
func (*slots) InterceptAddrDial(peer.ID, ma.Multiaddr) bool { return true }
func (*slots) InterceptAccept(network.ConnMultiaddrs) bool  { return true }
func (*slots) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) {
	return true, 0
}
