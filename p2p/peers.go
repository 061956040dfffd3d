package p2p

import (
	"crypto/ed25519"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/transport"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p/core/network"
)

// PeerState is the state of the connection to a peer.
type PeerState string

const (
	// PeerAbsent is a configured peer without a connection. PeerInfo.Problem gives the reason.
	PeerAbsent PeerState = "absent"
	// PeerConnected is a connected peer whose hello has not succeeded.
	PeerConnected PeerState = "connected"
	// PeerReady is a connected peer whose hello has succeeded.
	PeerReady PeerState = "ready"
	// PeerRefused is a temporarily banned peer. PeerInfo.Problem gives the reason.
	PeerRefused PeerState = "refused"
	// PeerOutdated is a peer that supports only protocol version 1 and must be upgraded.
	PeerOutdated PeerState = "outdated"
)

// PeerInfo describes a peer.
type PeerInfo struct {
	ID        PeerID
	State     PeerState
	Name      string // from the network file; empty if the peer is not listed there
	Role      Role   // from its hello; empty before that
	Version   string // from its hello
	Committee common.Hash
	// Member is the vote key that the peer has proved, or nil if it is not a validator.
	Member    ed25519.PublicKey
	Outbound  bool          // this node dialed
	Transport string        // "tcp" or "quic-v1"; for a browser, "ws" or "webrtc-direct"
	Addr      string        // remote end of the connection
	Addrs     []string      // advertised listen addresses, including those for browsers
	Since     time.Time     // when its first connection was opened
	Latency   time.Duration // smoothed round-trip time; 0 before the first ping and while disconnected
	Score     float64       // gossip score at the last inspection
	Problem   string        // why it is absent or refused, or its hello failed
}

// PeerEvent reports that a peer's hello succeeded on a new connection, or that its last such connection closed. A
// second connection causes another Joined event, because messages may have been lost in between.
type PeerEvent struct {
	Joined bool
	Peer   PeerInfo
}

func (r *roster) infoLocked(id PeerID, rec *peerRecord) PeerInfo {
	i := PeerInfo{ID: id, State: PeerAbsent, Name: r.names[id], Since: rec.since}
	if g := rec.hello; g != nil {
		i.Role, i.Version, i.Committee, i.Member, i.Addrs = g.role, g.version, g.committee, g.member, g.addrs
	}
	for c, greeted := range rec.conns {
		if i.State == PeerAbsent || greeted {
			i.State = PeerConnected
			if greeted {
				i.State = PeerReady
			}
			i.Outbound = c.Stat().Direction == network.DirOutbound
			i.Addr = c.RemoteMultiaddr().String()
			i.Transport = transport.Name(c.LocalMultiaddr())
		}
	}
	if rec.problem != nil {
		i.Problem = rec.problem.Error()
	}
	if ref, ok := r.bans[id]; ok && time.Now().Before(ref.until) {
		i.State, i.Problem = ref.state(), ref.reason
	}
	return i
}

func (r *ban) state() PeerState {
	if r.outdated {
		return PeerOutdated
	}
	return PeerRefused
}

// list describes the connected and the banned peers.
func (r *roster) list() map[PeerID]PeerInfo {
	r.mu.Lock()
	defer r.mu.Unlock()
	peers := make(map[PeerID]PeerInfo, len(r.peers))
	for id, rec := range r.peers {
		if len(rec.conns) > 0 {
			peers[id] = r.infoLocked(id, rec)
		}
	}
	for id, ref := range r.bans {
		if _, listed := peers[id]; !listed && time.Now().Before(ref.until) {
			peers[id] = PeerInfo{ID: id, State: ref.state(), Name: r.names[id], Problem: ref.reason}
		}
	}
	return peers
}

// Peers describes the peers that are connected, banned or being dialed, sorted by id.
func (n *Node) Peers() []PeerInfo {
	peers := n.roster.list()
	for _, t := range n.dialer.list() {
		if _, listed := peers[t.id]; !listed {
			peers[t.id] = PeerInfo{ID: t.id, State: PeerAbsent, Name: t.name, Addrs: t.texts, Problem: t.lastError()}
		}
	}
	out := make([]PeerInfo, 0, len(peers))
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		out = append(out, n.withMeasurements(peers[id]))
	}
	return out
}

func (n *Node) info(id PeerID) PeerInfo {
	n.roster.mu.Lock()
	defer n.roster.mu.Unlock()
	rec := n.roster.peers[id]
	if rec == nil {
		return PeerInfo{ID: id, State: PeerAbsent, Name: n.roster.names[id]}
	}
	return n.roster.infoLocked(id, rec)
}

// withMeasurements adds the latency and the gossip score. libp2p remembers the latency of a disconnected peer, which is
// omitted.
func (n *Node) withMeasurements(i PeerInfo) PeerInfo {
	if i.State == PeerConnected || i.State == PeerReady {
		i.Latency = n.host.Peerstore().LatencyEWMA(i.ID)
	}
	i.Score = n.gossip.score(i.ID)
	return i
}
