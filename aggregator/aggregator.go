package aggregator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/aggregator/relay"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/p2p/tracing"
	"github.com/allegro-p2p/allegro/tempo"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/aggregator")

// Config is what an aggregator needs.
type Config struct {
	Rules *fastpay.Rules
	// Node says how the peer takes part in the network: identity, addresses,
	// members, digest. Role, sink and responder are filled in.
	Node  p2p.Config
	Store *replica.Store
	// Limits bound what is kept in memory and served by sync.
	Limits fastpay.BoardLimits
	// Retention bounds what is kept on disk and shown.
	Retention archive.Retention

	Chain    Chain
	Follower Follower

	// Now is the clock, which the follower has too: see [archive.Clock].
	Now        func() time.Time
	Jitter     func() float64
	Boot       [8]byte // tells this run from earlier ones
	Registerer prometheus.Registerer
	Tracer     *tracing.Tracer  // nil: nothing is traced
	Health     *health.Registry // gets the aggregator's conditions; nil: it has one of its own
}

// ConfigOn is the config of an aggregator that is made of a peer, with the usual limits. The peer has
// [archive.Clock] as its clock.
func ConfigOn(p *peer.Peer) Config {
	return Config{
		Rules: p.Rules, Node: p.Node, Store: p.Store, Limits: DefaultLimits(), Retention: archive.DefaultRetention(),
		Chain: p.Chain, Follower: p.Follower,
		Now: p.Now, Jitter: p.Jitter("aggregator"), Boot: p.Boot, Registerer: p.Registerer, Tracer: p.Tracer, Health: p.Health,
	}
}

// Chain is what an aggregator asks of its own node. Its page sees ordinary transfers if that
// implements httpapi.Transfers too, as [tempo.Chain] does.
type Chain interface {
	planner.Chain
	replica.LaneReader
}

// Follower reports the chain step by step until ctx ends or handle fails.
type Follower interface {
	Run(ctx context.Context, handle func(tempo.Update) error) error
}

// DefaultLimits let an aggregator hold few payments that are over: the archive has them, and
// answers for them.
func DefaultLimits() fastpay.BoardLimits {
	l := fastpay.DefaultBoardLimits()
	l.Settled = 4_096
	return l
}

// Validate reports the first thing in c that an aggregator cannot run with.
func (c *Config) Validate() error {
	switch {
	case c.Rules == nil:
		return errors.New("aggregator: Rules is required: load the network file")
	case c.Store == nil:
		return errors.New("aggregator: Store is required: served data must survive a restart")
	case c.Chain == nil || c.Follower == nil:
		return errors.New("aggregator: Chain and Follower are required")
	case c.Now == nil || c.Jitter == nil:
		return errors.New("aggregator: Now and Jitter are required")
	}
	if err := c.Retention.Validate(); err != nil {
		return fmt.Errorf("aggregator: %w", err)
	}
	return nil
}

// Aggregator is a mirror as a peer. Make it with [New] and run it once.
type Aggregator struct {
	cfg       Config
	assembly  *peer.Assembly
	archive   *archive.Archive
	relay     *relay.Relay
	transfers httpapi.Transfers // nil if Config.Chain lacks the capability
}

// New returns an aggregator with what its store holds. Nothing runs yet.
func New(cfg Config) (*Aggregator, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	a := &Aggregator{cfg: cfg}
	var ok bool
	if a.transfers, ok = cfg.Chain.(httpapi.Transfers); !ok {
		logger.Warn("Config.Chain lacks the methods HeaderByNumber, KeepsLogs and Received of httpapi.Transfers: the page cannot show ordinary transfers")
	}
	var err error
	a.assembly, err = peer.Assemble(p2p.RoleAggregator, replica.Config{
		Rules: cfg.Rules, Limits: cfg.Limits, Chain: cfg.Chain, Store: cfg.Store,
		Now: cfg.Now, Boot: cfg.Boot, Jitter: cfg.Jitter, Registerer: cfg.Registerer, Tracer: cfg.Tracer,
	})
	if err != nil {
		return nil, err
	}
	a.archive, err = archive.Open(archive.Config{
		Rules: cfg.Rules, Store: cfg.Store, Source: a.Replica(), Limits: cfg.Limits, Retention: cfg.Retention,
		Now: cfg.Now, Registerer: cfg.Registerer,
	})
	if err != nil {
		return nil, fmt.Errorf("aggregator: %w", err)
	}
	if err := a.assembly.Connect(cfg.Node, a.Replica(), &archive.Responder{Replica: a.Replica(), Archive: a.archive}); err != nil {
		return nil, err
	}
	a.relay = relay.New(relay.Config{Rules: cfg.Rules, Replica: a.Replica(), Node: a.Node(), Chain: cfg.Chain, Now: cfg.Now, Archive: a.archive, Lanes: cfg.Chain})
	a.registerHealth()
	return a, nil
}

// Node is the peer, for commands and tests that look at the network.
func (a *Aggregator) Node() *p2p.Node { return a.assembly.Node }

// Replica is what the aggregator knows now.
func (a *Aggregator) Replica() *replica.Replica { return a.assembly.Replica }

// Archive is what the aggregator has on disk, and may show.
func (a *Aggregator) Archive() *archive.Archive { return a.archive }

// Relay plans payments and hands them on for programs that are no peers.
func (a *Aggregator) Relay() *relay.Relay { return a.relay }

// Run mirrors the network until ctx ends, and returns why it ended.
func (a *Aggregator) Run(ctx context.Context) error {
	return a.assembly.Run(ctx, a.archive.Run, a.followChain)
}

// followChain feeds what the node shows to the Board and the relay.
func (a *Aggregator) followChain(ctx context.Context) error {
	return a.cfg.Follower.Run(ctx, func(u tempo.Update) error {
		peer.Advance(a.Replica(), u)
		a.relay.Follow(fastpay.Block(u.Finalized), u.Progress(), u.FinalizedSeen)
		return nil
	})
}
