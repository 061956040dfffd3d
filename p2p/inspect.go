package p2p

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	ma "github.com/multiformats/go-multiaddr"
)

// TopicInfo describes a joined gossip topic.
type TopicInfo struct {
	Name      string
	Kind      string // "tx", "cert", "head" or "evidence"
	Committee common.Hash
	Peers     []PeerID // connected subscribers, sorted
	Mesh      []PeerID // subscribers that receive each message immediately, sorted
}

// Topics describes the joined topics, grouped by committee.
func (n *Node) Topics() []TopicInfo {
	var out []TopicInfo
	for _, r := range n.gossip.joined() {
		for kind := range gossip.Kind(gossip.Kinds) {
			t := TopicInfo{
				Name: gossip.TopicName(r.committee.ID(), kind), Kind: kind.String(), Committee: r.committee.ID(),
				Peers: r.subscribersOf(kind),
			}
			t.Mesh = n.gossip.tracer.MeshPeers(t.Name)
			slices.Sort(t.Peers)
			slices.Sort(t.Mesh)
			out = append(out, t)
		}
	}
	return out
}

// Forwarded reports whether this node is in a mesh for payments in every joined committee, so that payments are
// forwarded to it immediately. Nodes outside the meshes are only offered message ids at a later heartbeat.
func (n *Node) Forwarded() bool {
	for _, r := range n.gossip.joined() {
		if len(n.gossip.tracer.MeshPeers(gossip.TopicName(r.committee.ID(), gossip.Tx))) == 0 {
			return false
		}
	}
	return true
}

// Connect dials an address in the format of [ParsePeer] once. The hello follows automatically; see [Node.Peers] and
// [Node.OnPeer].
func (n *Node) Connect(ctx context.Context, addr string) error {
	a, err := ParsePeer(addr)
	if err != nil {
		return err
	}
	m, err := ma.NewMultiaddr(a.Addr)
	if err != nil {
		return fmt.Errorf("address %q: %w", addr, err)
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Limits.DialTimeout)
	defer cancel()
	info := peer.AddrInfo{ID: a.ID, Addrs: []ma.Multiaddr{m}}
	if err := n.host.Connect(network.WithForceDirectDial(ctx, "asked for"), info); err != nil {
		return fmt.Errorf("connecting to %s: %w", a, flattenDialError(err))
	}
	return nil
}

// Disconnect closes the connections to a peer. Configured peers and validators are redialed.
func (n *Node) Disconnect(id PeerID) error {
	if n.host.Network().Connectedness(id) != network.Connected {
		return fmt.Errorf("disconnecting %s: %w", id, ErrNotConnected)
	}
	return n.host.Network().ClosePeer(id)
}

// Ping measures one round trip to a connected peer.
func (n *Node) Ping(ctx context.Context, id PeerID) (time.Duration, error) {
	if n.host.Network().Connectedness(id) != network.Connected {
		return 0, fmt.Errorf("pinging %s: %w", id, ErrNotConnected)
	}
	ctx, cancel := context.WithCancel(network.WithNoDial(ctx, "ping"))
	defer cancel()
	select {
	case r := <-ping.Ping(ctx, n.host, id):
		if r.Error != nil {
			return 0, fmt.Errorf("pinging %s: %w", id, r.Error)
		}
		return r.RTT, nil
	case <-ctx.Done():
		return 0, fmt.Errorf("pinging %s: %w", id, ctx.Err())
	}
}

// ScoreInfo is a peer's gossipsub score at the last inspection.
type ScoreInfo struct {
	ID         PeerID
	Score      float64            // total; below -2500 the peer's messages are ignored
	Standing   float64            // application-specific part: a bonus for validators, a penalty for banned peers
	Colocation float64            // Deprecated: always 0. Peers that share an IP address are not penalized.
	Behaviour  float64            // unweighted count of unanswered IWANT requests and of grafts during a prune backoff
	Invalid    map[string]float64 // decaying count of rejected messages by topic kind; zero counts are omitted
}

// Scores returns the gossipsub scores of other peers, sorted by peer id.
func (n *Node) Scores() []ScoreInfo {
	scores := n.gossip.scores.Load()
	if scores == nil {
		return nil
	}
	out := make([]ScoreInfo, 0, len(*scores))
	for _, id := range slices.Sorted(maps.Keys(*scores)) {
		s := (*scores)[id]
		info := ScoreInfo{
			ID: id, Score: s.Score, Standing: s.AppSpecificScore, Behaviour: s.BehaviourPenalty,
			Invalid: make(map[string]float64),
		}
		for topic, t := range s.Topics {
			if _, kind, ok := gossip.ParseTopic(topic); ok && t.InvalidMessageDeliveries > 0 {
				info.Invalid[kind.String()] += t.InvalidMessageDeliveries
			}
		}
		out = append(out, info)
	}
	return out
}
