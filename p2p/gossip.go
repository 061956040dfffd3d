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
	"github.com/allegro-p2p/allegro/p2p/internal/quota"
	"github.com/ethereum/go-ethereum/common"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/gologshim"
)

// gossipRouter wraps a node's pubsub. It joins the topics of committees, verifies incoming messages and publishes the
// role's messages. It is safe for concurrent use.
type gossipRouter struct {
	rules        *fastpay.Rules
	verify       *verifier
	sink         sinks
	subscribers  *subscriberSet
	lacks        *lacks
	budget       *quota.Budget
	inspector    *gossip.Inspector
	wallet       bool           // receive payments and votes only while a Tail is open
	random       func() float64 // see [Config.Jitter]
	metrics      *metrics
	tracer       *gossip.Tracer
	changed      func()       // called after subscriptions change; must not block
	unsubscribed func(PeerID) // called when a peer has left its last topic; must not block
	pubsub       *pubsub.PubSub
	forwarder    *gossip.Forwarder
	scores       atomic.Pointer[map[PeerID]*pubsub.PeerScoreSnapshot]
	tails        tails

	mu         sync.Mutex
	committees []*committeeTopics // in the order joined; guarded by mu
}

// newGossip starts pubsub, which runs until the node has stopped. The node must have no connections yet.
func newGossip(n *Node, sink sinks) (*gossipRouter, error) {
	cfg, m, changed := &n.cfg, n.metrics, n.changes.Notify
	g := &gossipRouter{
		rules: cfg.Rules, verify: n.verify, sink: sink, subscribers: n.subscribers, lacks: &lacks{byKey: make(map[voteKey][]Lack)},
		wallet: sink.news != nil, random: cfg.Jitter, metrics: m, tracer: gossip.NewTracer(m.gossip, changed), changed: changed,
		budget: n.budgets.Gossip, inspector: gossip.NewInspector(n.guard, n.budgets.Gossip),
	}
	committee, _ := cfg.Rules.Committee(cfg.Committee)
	opts := []pubsub.Option{
		// Gossiped values carry their own signatures. Without an author, the message id must be derived from the
		// content, or all messages would have the same id.
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign),
		pubsub.WithNoAuthor(),
		pubsub.WithMessageIdFn(gossip.MessageID),
		pubsub.WithGossipSubParams(gossip.Params(committee.Len())),
		pubsub.WithFloodPublish(true),
		// Exclude floodsub, whose peers would receive every message regardless of the mesh.
		pubsub.WithGossipSubProtocols(gossip.Protocols, pubsub.GossipSubDefaultFeatures),
		pubsub.WithMaxMessageSize(gossip.MaxRPCSize),
		pubsub.WithSeenMessagesTTL(gossip.SeenTTL),
		pubsub.WithValidateQueueSize(cfg.Limits.Queue),
		pubsub.WithPeerOutboundQueueSize(cfg.Limits.Queue),
		pubsub.WithSubscriptionFilter(gossip.NewTopicFilter(cfg.Rules)),
		pubsub.WithPeerScore(gossip.ScoreParams(n.roster.appScore), gossip.ScoreThresholds()),
		pubsub.WithPeerScoreInspect(pubsub.ExtendedPeerScoreInspectFn(func(scores map[PeerID]*pubsub.PeerScoreSnapshot) { g.scores.Store(&scores) }), gossip.InspectInterval),
		pubsub.WithAppSpecificRpcInspector(g.inspector.Inspect),
		pubsub.WithRawTracer(g.tracer),
		pubsub.WithLogger(slog.New(gologshim.Logger("pubsub").Handler())),
	}
	// Pubsub's peer gater is not used. It counts ignored messages against their sender, and most honest messages are ignored
	// because they need no forwarding.
	ps, err := pubsub.NewGossipSub(n.life, n.host, opts...)
	if err != nil {
		return nil, fmt.Errorf("p2p: starting gossip: %w", err)
	}
	g.pubsub, g.forwarder = ps, gossip.NewForwarder(ps)
	return g, nil
}

// score returns a peer's score at the last inspection.
func (g *gossipRouter) score(p PeerID) float64 {
	if scores := g.scores.Load(); scores != nil && (*scores)[p] != nil {
		return (*scores)[p].Score
	}
	return 0
}

// join joins a committee's topics, and is idempotent. It uses watch to start the goroutines that track their
// subscribers until ctx ends.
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
		_ = g.leaveTopics(r) // report the first error
		return err
	}
	for kind, events := range r.events {
		watch(func() { r.trackSubscribers(ctx, gossip.Kind(kind), events, g.changed, g.onUnsubscribe) })
	}
	g.committees = append(g.committees, r)
	return nil
}

// updateRelays subscribes to the topics that this node needs, and unsubscribes from the others.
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

// leave leaves a committee's topics. Other peers penalize rejoining within 10 s.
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

func (g *gossipRouter) close() {
	g.forwarder.Close()
	for _, r := range g.joined() {
		if err := g.leave(r.committee.ID()); err != nil {
			log.Warnw("leaving topics", "err", err)
		}
	}
}

// joined returns the topics of all joined committees, in the order joined.
func (g *gossipRouter) joined() []*committeeTopics {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.committees)
}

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

// onUnsubscribe is called when a peer leaves a topic.
func (g *gossipRouter) onUnsubscribe(p PeerID) {
	if !g.subscribes(p) {
		g.unsubscribed(p)
	}
}

// subscribes reports whether p subscribes to any joined topic.
func (g *gossipRouter) subscribes(p PeerID) bool {
	return slices.ContainsFunc(g.joined(), func(r *committeeTopics) bool { return r.subscribesToAny(p) })
}

// reaches reports whether p subscribes to any joined topic, and pubsub has a stream on which to send to it.
func (g *gossipRouter) reaches(p PeerID) bool {
	return g.subscribes(p) && slices.Contains(g.pubsub.ListPeers(""), p)
}
