package p2p

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

// committeeTopics holds the four topics of a joined committee. The node relays them instead of subscribing: pubsub's
// topic validators pass messages to the sink, so there is no subscription buffer to overflow.
type committeeTopics struct {
	committee *fastpay.Committee
	topics    [gossip.Kinds]*pubsub.Topic
	relays    [gossip.Kinds]pubsub.RelayCancelFunc // nil for topics that the node does not receive; guarded by gossipRouter.mu
	events    [gossip.Kinds]*pubsub.TopicEventHandler

	mu          sync.Mutex
	subscribers [gossip.Kinds]map[PeerID]struct{} // guarded by mu

	reach reach
}

// joinTopics joins a committee's topics. After an error it leaves those already joined.
func (g *gossipRouter) joinTopics(c *fastpay.Committee) (_ *committeeTopics, err error) {
	r := &committeeTopics{committee: c}
	defer func() {
		if err != nil {
			_ = g.leaveTopics(r) // report the first error
		}
	}()
	for kind := range gossip.Kind(gossip.Kinds) {
		name := gossip.TopicName(c.ID(), kind)
		r.subscribers[kind] = make(map[PeerID]struct{})
		if err := g.pubsub.RegisterTopicValidator(name, g.validator(r, kind), pubsub.WithValidatorInline(true)); err != nil {
			return nil, fmt.Errorf("p2p: joining topic %s: %w", name, err)
		}
		if r.topics[kind], err = g.pubsub.Join(name); err != nil {
			return nil, fmt.Errorf("p2p: joining topic %s: %w", name, err)
		}
		if err := r.topics[kind].SetScoreParams(gossip.TopicScoreParams(kind)); err != nil {
			return nil, fmt.Errorf("p2p: joining topic %s: %w", name, err)
		}
		if r.events[kind], err = r.topics[kind].EventHandler(); err != nil {
			return nil, fmt.Errorf("p2p: joining topic %s: %w", name, err)
		}
	}
	return r, nil
}

// leaveTopics leaves the topics and returns the first error.
func (g *gossipRouter) leaveTopics(r *committeeTopics) error {
	var first error
	for kind, topic := range r.topics {
		if topic == nil {
			continue
		}
		if r.relays[kind] != nil {
			r.relays[kind]()
		}
		if r.events[kind] != nil {
			r.events[kind].Cancel()
		}
		err := g.pubsub.UnregisterTopicValidator(topic.String())
		if cerr := topic.Close(); err == nil {
			err = cerr
		}
		if err != nil && first == nil {
			first = fmt.Errorf("p2p: leaving topic %s: %w", topic, err)
		}
	}
	return first
}

// trackSubscribers maintains a topic's subscriber list until ctx ends. It calls left for each peer that unsubscribes.
func (r *committeeTopics) trackSubscribers(ctx context.Context, kind gossip.Kind, events *pubsub.TopicEventHandler, changed func(), left func(PeerID)) {
	for {
		e, err := events.NextPeerEvent(ctx)
		if err != nil {
			return
		}
		r.mu.Lock()
		if e.Type == pubsub.PeerJoin {
			r.subscribers[kind][e.Peer] = struct{}{}
		} else {
			delete(r.subscribers[kind], e.Peer)
		}
		r.mu.Unlock()
		changed()
		if e.Type == pubsub.PeerLeave {
			left(e.Peer)
		}
	}
}

func (r *committeeTopics) subscribesToQuorumTopics(p PeerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for kind, subscribers := range r.subscribers {
		if _, ok := subscribers[p]; !ok && gossip.Kind(kind).ForQuorum() {
			return false
		}
	}
	return true
}

func (r *committeeTopics) subscribesToAny(p PeerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, subscribers := range r.subscribers {
		if _, ok := subscribers[p]; ok {
			return true
		}
	}
	return false
}

// hasSubscriberExcept reports whether a topic has a subscriber that is not in signers. Its cost does not grow with the
// number of wallets.
func (r *committeeTopics) hasSubscriberExcept(kind gossip.Kind, signers map[PeerID]int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id := range r.subscribers[kind] {
		if _, member := signers[id]; !member {
			return true
		}
	}
	return false
}

func (r *committeeTopics) subscribersOf(kind gossip.Kind) []PeerID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.subscribers[kind]))
}
