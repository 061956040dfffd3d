package transport

import (
	"math"
	"sync"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/allegro-p2p/allegro/internal/fair"
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/allegro-p2p/allegro/p2p/internal/wire"
)

// hostPeers implements [quota.Peers].
type hostPeers struct{ host.Host }

func (h hostPeers) Trusted(id peer.ID) bool { return h.ConnManager().IsProtected(id, ProtectTag) }

func (h hostPeers) Address(id peer.ID) ma.Multiaddr {
	if conns := h.Network().ConnsToPeer(id); len(conns) > 0 {
		return conns[0].RemoteMultiaddr()
	}
	return nil
}

// sourceShare lets one source use 1/sourceShare of a protocol's streams and memory.
const sourceShare = 8

// sourceHandshakes limits one source's TCP connections that have not finished their handshake. The listener that TCP
// shares with WebSocket accepts no connection while 64 have yet to send their first byte.
const sourceHandshakes = 64 / sourceShare

// shares adds limits per source to libp2p's resource manager, which limits streams only per peer id. All strangers
// together get less than it allows, which leaves a reserve for trusted peers.
type shares struct {
	network.ResourceManager
	guard      *quota.Guard
	handshakes *fair.Pool // libp2p limits their total
	streams    *fair.Pool // all inbound streams, also before they name a protocol
	services   map[string]servicePools
}

type servicePools struct{ streams, memory *fair.Pool }

func newShares(manager network.ResourceManager, guard *quota.Guard, connHigh int) *shares {
	s := &shares{
		ResourceManager: manager, guard: guard, services: make(map[string]servicePools),
		handshakes: fair.NewPool(math.MaxInt, sourceHandshakes),
		streams:    fair.NewPool(streamsPerConn*max(connHigh, 96), streamsPerConn/2*connsPerIP(connHigh)),
	}
	for _, p := range wire.Protocols {
		streams, memory := max(p.Streams*3/4, connHigh), int(p.Memory)
		s.services[p.Service] = servicePools{
			fair.NewPool(streams, max(streams/sourceShare, p.PeerStreams, ConnsPerIP)), fair.NewPool(memory/2, memory/sourceShare),
		}
	}
	return s
}

// OpenConnection charges an inbound TCP handshake to its source, and counts all refusals.
func (s *shares) OpenConnection(dir network.Direction, usesFD bool, from ma.Multiaddr) (network.ConnManagementScope, error) {
	if dir != network.DirInbound {
		return s.ResourceManager.OpenConnection(dir, usesFD, from)
	}
	source := fair.Local // the address of a datagram can be forged
	if usesFD {
		source = quota.SourceOf(from)
	}
	if !s.handshakes.Take(source, 1) {
		s.guard.Throttled("connection")
		return nil, network.ErrResourceLimitExceeded
	}
	release := sync.OnceFunc(func() { s.handshakes.Release(source, 1) })
	scope, err := s.ResourceManager.OpenConnection(dir, usesFD, from)
	if err != nil {
		release()
		s.guard.Throttled("connection")
		return nil, err
	}
	return &inboundConn{scope, release}, nil
}

// inboundConn is the scope of a connection. It calls release when the handshake has succeeded or failed.
type inboundConn struct {
	network.ConnManagementScope
	release func()
}

func (c *inboundConn) SetPeer(id peer.ID) error {
	c.release()
	return c.ConnManagementScope.SetPeer(id)
}

func (c *inboundConn) Done() {
	c.release()
	c.ConnManagementScope.Done()
}

// OpenStream charges a stranger's inbound stream to its source.
func (s *shares) OpenStream(id peer.ID, dir network.Direction) (network.StreamManagementScope, error) {
	scope, err := s.ResourceManager.OpenStream(id, dir)
	if err != nil || dir != network.DirInbound || s.guard.Trusted(id) {
		return scope, err
	}
	stream := &strangerStream{StreamManagementScope: scope, shares: s, source: s.guard.Source(id), held: make(map[*fair.Pool]int)}
	if err := stream.take(s.streams, 1); err != nil {
		scope.Done()
		return nil, err
	}
	return stream, nil
}

// strangerStream is the scope of a stream. It keeps the units of the pools until the stream ends.
type strangerStream struct {
	network.StreamManagementScope
	shares  *shares
	source  fair.Source
	service servicePools // only the stream's handler uses it; zero for libp2p's own protocols

	mu   sync.Mutex
	held map[*fair.Pool]int // guarded by mu; nil once the stream has ended
}

func (s *strangerStream) take(pool *fair.Pool, units int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if pool == nil || s.held == nil {
		return nil // an ended scope refuses the request itself
	}
	if !pool.Take(s.source, units) {
		s.shares.guard.Throttled("stream")
		return network.ErrResourceLimitExceeded
	}
	s.held[pool] += units
	return nil
}

func (s *strangerStream) SetService(name string) error {
	s.service = s.shares.services[name]
	if err := s.take(s.service.streams, 1); err != nil {
		return err
	}
	return s.StreamManagementScope.SetService(name)
}

func (s *strangerStream) ReserveMemory(size int, priority uint8) error {
	if err := s.take(s.service.memory, size); err != nil {
		return err
	}
	return s.StreamManagementScope.ReserveMemory(size, priority)
}

func (s *strangerStream) Done() {
	s.StreamManagementScope.Done()
	s.mu.Lock()
	defer s.mu.Unlock()
	for pool, units := range s.held {
		pool.Release(s.source, units)
	}
	s.held = nil
}
