package gossip

import (
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	// maxUnknownCommittees limits the unknown committees whose topics one peer may announce. Some are allowed because
	// this node may not have received a new committee yet, and a peer announces a topic only once.
	maxUnknownCommittees = 4
	// maxAnnouncers limits the peers whose unknown committees are remembered.
	maxAnnouncers = 1024
)

// topicFilter accepts subscriptions to the topics of all of this network's committees, joined or not. A peer announces
// a topic only once, so an announcement dropped before this node joins would be lost permanently. It is safe for
// concurrent use.
type topicFilter struct {
	rules *fastpay.Rules

	mu      sync.Mutex
	unknown map[peer.ID][]string // topic prefixes of unknown committees, by announcing peer; guarded by mu
}

// NewTopicFilter returns the subscription filter, which also limits the subscriptions in one message.
func NewTopicFilter(rules *fastpay.Rules) pubsub.SubscriptionFilter {
	return pubsub.WrapLimitSubscriptionFilter(&topicFilter{rules: rules, unknown: make(map[peer.ID][]string)}, MaxSubscriptions)
}

// CanSubscribe reports whether the topic belongs to a known committee.
func (f *topicFilter) CanSubscribe(topic string) bool {
	prefix, _, ok := ParseTopic(topic)
	return ok && f.known(prefix)
}

func (f *topicFilter) known(prefix string) bool {
	return slices.ContainsFunc(f.rules.Committees(), func(c *fastpay.Committee) bool { return fastpay.TopicPrefix(c.ID()) == prefix })
}

// FilterIncomingSubscriptions keeps the topics of known committees and of a few unknown ones.
func (f *topicFilter) FilterIncomingSubscriptions(from peer.ID, subs []*pb.RPC_SubOpts) ([]*pb.RPC_SubOpts, error) {
	return pubsub.FilterSubscriptions(subs, func(topic string) bool {
		prefix, _, ok := ParseTopic(topic)
		return ok && (f.known(prefix) || f.admits(from, prefix))
	}), nil
}

// admits records an unknown committee for a peer. It returns false if the peer has announced too many.
func (f *topicFilter) admits(from peer.ID, prefix string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	prefixes := f.unknown[from]
	switch {
	case slices.Contains(prefixes, prefix):
		return true
	case len(prefixes) == maxUnknownCommittees:
		return false
	case prefixes == nil && len(f.unknown) == maxAnnouncers:
		clear(f.unknown)
	}
	f.unknown[from] = append(prefixes, prefix)
	return true
}
