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
	// maxStrange is how many committees that this node does not know a peer may announce topics of: one may have
	// followed of which this node has not heard yet, and an announcement is made once.
	maxUnknownCommittees = 4
	// maxAnnouncers bounds the peers of which such committees are remembered.
	maxAnnouncers = 1024
)

// topicFilter lets peers announce the topics of this network's committees, joined
// or not: an announcement is made once, so that one dropped before we join would be
// missed for good. Safe for concurrent use.
type topicFilter struct {
	rules *fastpay.Rules

	mu      sync.Mutex
	unknown map[peer.ID][]string // prefixes of topics of unknown committees, by who announced them; guarded by mu
}

// newTopicFilter also bounds how many subscriptions one message may announce.
func NewTopicFilter(rules *fastpay.Rules) pubsub.SubscriptionFilter {
	return pubsub.WrapLimitSubscriptionFilter(&topicFilter{rules: rules, unknown: make(map[peer.ID][]string)}, MaxSubscriptions)
}

// CanSubscribe reports whether the topic is one of ours.
func (f *topicFilter) CanSubscribe(topic string) bool {
	prefix, _, ok := ParseTopic(topic)
	return ok && f.known(prefix)
}

func (f *topicFilter) known(prefix string) bool {
	return slices.ContainsFunc(f.rules.Committees(), func(c *fastpay.Committee) bool { return fastpay.TopicPrefix(c.ID()) == prefix })
}

// FilterIncomingSubscriptions keeps the topics that are ours, or may be once this node has heard of another
// committee.
func (f *topicFilter) FilterIncomingSubscriptions(from peer.ID, subs []*pb.RPC_SubOpts) ([]*pb.RPC_SubOpts, error) {
	return pubsub.FilterSubscriptions(subs, func(topic string) bool {
		prefix, _, ok := ParseTopic(topic)
		return ok && (f.known(prefix) || f.admits(from, prefix))
	}), nil
}

// admits notes that a peer takes part in an unknown committee, unless it has said so of too many.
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
