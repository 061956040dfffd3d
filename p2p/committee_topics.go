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

// room is a joined committee's four topics. Those that the node hears are relayed, not
// subscribed to: messages reach the sink from the validators, so that no subscription
// buffer can overflow.
type committeeTopics struct {
	committee *fastpay.Committee
	topics    [gossip.Kinds]*pubsub.Topic
	relays    [gossip.Kinds]pubsub.RelayCancelFunc // of the topics that are heard; guarded by gossip.mu
	events    [gossip.Kinds]*pubsub.TopicEventHandler

	mu          sync.Mutex
	subscribers [gossip.Kinds]map[PeerID]struct{} // guarded by mu

	reach reach
}

// openRoom joins the topics. What was joined before an error is left again.
func (g *gossipRouter) joinTopics(c *fastpay.Committee) (_ *committeeTopics, err error) {
	r := &committeeTopics{committee: c}
	defer func() {
		if err != nil {
			_ = g.leaveTopics(r) // the first error is the one to tell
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

// closeRoom leaves the topics and returns the first error.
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

// follow keeps the topic's subscribers until ctx ends. left is told of each that is none any more.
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

// subscribed reports whether p subscribes to payments and votes, the two topics
// that a quorum needs.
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

// subscribes reports whether p subscribes to any of the topics.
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

// subscribersOf returns who subscribes to a topic.
func (r *committeeTopics) subscribersOf(kind gossip.Kind) []PeerID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.subscribers[kind]))
}
