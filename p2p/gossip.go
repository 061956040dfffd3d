package p2p

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/gologshim"
)

// gossip is a node's pubsub: it joins the topics of committees, verifies what comes
// in and publishes what the role has to say. Safe for concurrent use.
type gossipRouter struct {
	rules        *fastpay.Rules
	verify       *verifier
	sink         sinks
	subscribers  *subscriberSet
	lacks        *lacks
	wallet       bool           // it hears payments and votes only while somebody reads along
	random       func() float64 // see [Config.Jitter]
	metrics      *metrics
	tracer       *gossip.Tracer
	changed      func()       // called after subscriptions changed; must not block
	unsubscribed func(PeerID) // called with who subscribes to nothing any more; must not block
	pubsub       *pubsub.PubSub
	scores       atomic.Pointer[map[PeerID]*pubsub.PeerScoreSnapshot]
	tails        tails

	mu         sync.Mutex
	committees []*committeeTopics // joined committees, in order of joining; guarded by mu
}

// newGossip starts pubsub on a host that nobody is connected to yet. It runs until
// ctx ends. standing is what the node knows about a peer beside its messages.
func newGossip(ctx context.Context, h host.Host, cfg *Config, sink sinks, v *verifier, f *subscriberSet, m *metrics, appScore func(PeerID) float64, changed func()) (*gossipRouter, error) {
	g := &gossipRouter{
		rules: cfg.Rules, verify: v, sink: sink, subscribers: f, lacks: &lacks{byKey: make(map[voteKey][]Lack)},
		wallet: sink.news != nil, random: cfg.Jitter, metrics: m, tracer: gossip.NewTracer(m.gossip, changed), changed: changed,
	}
	committee, _ := cfg.Rules.Committee(cfg.Committee)
	opts := []pubsub.Option{
		// What is gossiped signs itself; without an author the id must come from the
		// content, or all messages would have one id.
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign),
		pubsub.WithNoAuthor(),
		pubsub.WithMessageIdFn(gossip.MessageID),
		pubsub.WithGossipSubParams(gossip.Params(committee.Len())),
		pubsub.WithFloodPublish(true),
		// A floodsub peer would get everything, whatever the mesh is.
		pubsub.WithGossipSubProtocols(gossip.Protocols, pubsub.GossipSubDefaultFeatures),
		pubsub.WithMaxMessageSize(gossip.MaxRPCSize),
		pubsub.WithSeenMessagesTTL(gossip.SeenTTL),
		pubsub.WithValidateQueueSize(cfg.Limits.Queue),
		pubsub.WithPeerOutboundQueueSize(cfg.Limits.Queue),
		pubsub.WithSubscriptionFilter(gossip.NewTopicFilter(cfg.Rules)),
		pubsub.WithPeerScore(gossip.ScoreParams(appScore), gossip.ScoreThresholds()),
		pubsub.WithPeerScoreInspect(pubsub.ExtendedPeerScoreInspectFn(func(scores map[PeerID]*pubsub.PeerScoreSnapshot) { g.scores.Store(&scores) }), gossip.InspectInterval),
		pubsub.WithRawTracer(g.tracer),
		pubsub.WithLogger(slog.New(gologshim.Logger("pubsub").Handler())),
	}
	if cfg.Public {
		opts = append(opts, pubsub.WithPeerGater(pubsub.DefaultPeerGaterParams()))
	}
	ps, err := pubsub.NewGossipSub(ctx, h, opts...)
	if err != nil {
		return nil, fmt.Errorf("p2p: starting gossip: %w", err)
	}
	g.pubsub = ps
	return g, nil
}

// score returns a peer's score as it was at the last inspection.
func (g *gossipRouter) score(p PeerID) float64 {
	if scores := g.scores.Load(); scores != nil && (*scores)[p] != nil {
		return (*scores)[p].Score
	}
	return 0
}

// join joins the topics of a committee; watch runs the goroutines that follow its
// subscribers until ctx ends. Joining twice is no error.
func (g *gossipRouter) join(ctx context.Context, committeeID common.Hash, watch func(func())) error {
	c, ok := g.rules.Committee(committeeID)
	if !ok {
		return fmt.Errorf("p2p: joining committee %s: %w: it is not in the network file", committeeID, fastpay.WrongCommittee)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.topicsOfLocked(committeeID) != nil {
		return nil
	}
	r, err := g.joinTopics(c)
	if err != nil {
		return err
	}
	if err := g.updateRelaysLocked(r); err != nil {
		_ = g.leaveTopics(r) // the first error is the one to tell
		return err
	}
	for kind, events := range r.events {
		watch(func() { r.trackSubscribers(ctx, gossip.Kind(kind), events, g.changed, g.onUnsubscribe) })
	}
	g.committees = append(g.committees, r)
	return nil
}

// tune subscribes to the topics that this node hears, and to no others.
func (g *gossipRouter) updateRelays() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, r := range g.committees {
		if err := g.updateRelaysLocked(r); err != nil {
			return err
		}
	}
	return nil
}

func (g *gossipRouter) updateRelaysLocked(r *committeeTopics) error {
	for kind := range gossip.Kind(gossip.Kinds) {
		needed := !g.wallet || !kind.ForQuorum() || len(g.tails.readers()) > 0
		switch {
		case needed && r.relays[kind] == nil:
			relay, err := r.topics[kind].Relay()
			if err != nil {
				return fmt.Errorf("p2p: joining topic %s: %w", r.topics[kind], err)
			}
			r.relays[kind] = relay
		case !needed && r.relays[kind] != nil:
			r.relays[kind]()
			r.relays[kind] = nil
		}
	}
	return nil
}

// leave leaves the topics of a committee. Rejoining them within 10 s is penalised
// by other peers.
func (g *gossipRouter) leave(committeeID common.Hash) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.topicsOfLocked(committeeID)
	if r == nil {
		return nil
	}
	g.committees = slices.DeleteFunc(g.committees, func(other *committeeTopics) bool { return other == r })
	return g.leaveTopics(r)
}

// close leaves all topics.
func (g *gossipRouter) close() {
	for _, r := range g.joined() {
		if err := g.leave(r.committee.ID()); err != nil {
			log.Warnw("leaving topics", "err", err)
		}
	}
}

// joined returns the rooms in order of joining.
func (g *gossipRouter) joined() []*committeeTopics {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.committees)
}

// room returns the room of a joined committee.
func (g *gossipRouter) topicsOf(committeeID common.Hash) (*committeeTopics, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.topicsOfLocked(committeeID)
	return r, r != nil
}

func (g *gossipRouter) topicsOfLocked(committeeID common.Hash) *committeeTopics {
	for _, r := range g.committees {
		if r.committee.ID() == committeeID {
			return r
		}
	}
	return nil
}

// left is told that a peer has left a topic.
func (g *gossipRouter) onUnsubscribe(p PeerID) {
	if !g.subscribes(p) {
		g.unsubscribed(p)
	}
}

// subscribes reports whether p subscribes to any joined topic.
func (g *gossipRouter) subscribes(p PeerID) bool {
	for _, r := range g.joined() {
		if r.subscribesToAny(p) {
			return true
		}
	}
	return false
}
