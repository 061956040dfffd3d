package p2p

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// reach describes which peers receive a committee's messages in one hop. A publisher sends to every connected
// subscriber. If all validators have a message from there, forwarding it to them is unnecessary; that
// would cost four times as much as receiving.
type reach struct {
	members     atomic.Int64                   // connected validators that subscribe to payments and votes, including this node
	signers     atomic.Pointer[map[PeerID]int] // signer index by peer; replaced, never modified
	membersOnly [gossip.Kinds]atomic.Bool      // only validators subscribe to the topic at this node
}

// updateReach recomputes a committee's reach. It is called whenever a peer or a subscription changes.
func (n *Node) updateReach(r *committeeTopics) {
	signers := make(map[PeerID]int)
	for i := range r.committee.Len() {
		key := r.committee.Key(i)
		if key.Equal(n.cfg.ValidatorKey) {
			signers[n.host.ID()] = i
		} else if id, ok := n.roster.peerOf(key); ok {
			signers[id] = i
		}
	}
	reached := 0
	for id := range signers {
		if id == n.host.ID() || r.subscribesToQuorumTopics(id) {
			reached++
		}
	}
	r.reach.members.Store(int64(reached))
	r.reach.signers.Store(&signers)
	for kind := range gossip.Kind(gossip.Kinds) {
		r.reach.membersOnly[kind].Store(!r.hasSubscriberExcept(kind, signers))
	}
}

// GossipReachesValidator reports whether a payment that is published now reaches a validator of a joined committee directly,
// which may be this node. A validator that still has a dead connection to this node needs seconds to announce its
// subscriptions on a new one.
func (n *Node) GossipReachesValidator(committeeID common.Hash) bool {
	r, joined := n.gossip.topicsOf(committeeID)
	return joined && r.reach.members.Load() > 0
}

// HasVoteObservers reports whether a connected peer outside a joined committee, such as an aggregator, subscribes to the
// gossip of its votes.
func (n *Node) HasVoteObservers(committeeID common.Hash) bool {
	r, joined := n.gossip.topicsOf(committeeID)
	return joined && !r.reach.membersOnly[gossip.Cert].Load()
}

// provenance describes the origin of a message.
type provenance struct {
	reached uint64 // validators that received it directly, according to its publisher
	author  int    // signer index of a vote batch, or noAuthor
}

const noAuthor = -1

// redundant reports whether a received message has reached all validators and need not be forwarded to them. It ignores
// validators that this node cannot reach either. Evidence is always forwarded. So is a Head if wallets subscribe, because
// selective forwarding visits every subscriber, and there can be thousands.
//
// A dishonest validator could send conflicting votes to different peers and claim that all have received them. Only
// forwarding reveals the conflict. So each peer that receives votes from their author forwards them with a probability
// that makes one forwarder on average; the author cannot predict random. Votes that arrive from another peer are always
// forwarded, because they evidently did not reach this node directly.
func (r *committeeTopics) redundant(kind gossip.Kind, from PeerID, p provenance, random func() float64) bool {
	signers, members := r.reach.signers.Load(), r.reach.members.Load()
	if signers == nil || p.reached < uint64(members) || kind == gossip.Evidence || kind == gossip.Head && !r.reach.membersOnly[kind].Load() {
		return false
	}
	if kind != gossip.Cert {
		return true
	}
	if signer, member := (*signers)[from]; !member || signer != p.author {
		return false
	}
	return random()*float64(members-1) >= 1
}

// forwardToObservers forwards a redundant message to the mesh peers outside the committee, such as aggregators.
func (g *gossipRouter) forwardToObservers(ctx context.Context, r *committeeTopics, kind gossip.Kind, msg *pubsub.Message) error {
	if r.reach.membersOnly[kind].Load() {
		return nil
	}
	signers := *r.reach.signers.Load()
	observers := slices.DeleteFunc(g.tracer.MeshPeers(msg.GetTopic()), func(id PeerID) bool {
		_, member := signers[id]
		return member || id == msg.ReceivedFrom
	})
	return g.forwarder.Forward(ctx, r.topics[kind], msg.GetData(), observers)
}
