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

// Config configures an [Aggregator].
type Config struct {
	Rules *fastpay.Rules
	// Node configures the network node: identity, addresses, validators and network digest. [New] sets its role, sink
	// and responder.
	Node  p2p.Config
	Store *replica.Store
	// Limits bound the payments that are kept in memory and served to syncing peers.
	Limits fastpay.BoardLimits
	// Retention bounds the payments that are kept on disk.
	Retention archive.Retention

	Chain    Chain
	Follower Follower

	// Now is the clock for timestamps and durations, which the follower must share. See [archive.Clock].
	Now func() time.Time
	// Wall is the machine's clock, which is compared with the chain's times and with expiries. The default is Now.
	Wall       func() time.Time
	Jitter     func() float64
	Boot       [8]byte // distinguishes this run from earlier ones
	Registerer prometheus.Registerer
	Tracer     *tracing.Tracer  // nil disables tracing
	Health     *health.Registry // receives the aggregator's health conditions; if nil, a private registry is used
}

// ConfigOn returns the configuration of an aggregator that runs on p, with the default limits. The peer's clock must be
// an [archive.Clock].
func ConfigOn(p *peer.Peer) Config {
	return Config{
		Rules: p.Rules, Node: p.Node, Store: p.Store, Limits: DefaultLimits(), Retention: archive.DefaultRetention(),
		Chain: p.Chain, Follower: p.Follower,
		Now: p.Now, Wall: p.Wall, Jitter: p.Jitter("aggregator"), Boot: p.Boot, Registerer: p.Registerer, Tracer: p.Tracer, Health: p.Health,
	}
}

// Chain is the aggregator's chain node. The page shows ordinary transfers only if it also implements
// [httpapi.Transfers], as [tempo.Chain] does; otherwise [New] logs a warning.
type Chain interface {
	planner.Chain
	replica.LaneReader
}

// Follower passes each chain update to handle until ctx ends or handle fails.
type Follower interface {
	Run(ctx context.Context, handle func(tempo.Update) error) error
}

// DefaultLimits returns Board limits that keep few settled payments in memory, because the archive serves those.
func DefaultLimits() fastpay.BoardLimits {
	l := fastpay.DefaultBoardLimits()
	l.Settled = 4_096
	return l
}

// Validate returns the first problem in c.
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

// Aggregator is a peer that mirrors the network's payments. Create it with [New] and run it once.
type Aggregator struct {
	cfg       Config
	assembly  *peer.Assembly
	archive   *archive.Archive
	relay     *relay.Relay
	transfers httpapi.Transfers // nil if Config.Chain lacks the capability
}

// New restores an aggregator from its store. It starts nothing.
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
		Now: cfg.Now, Wall: cfg.Wall, Boot: cfg.Boot, Jitter: cfg.Jitter, Registerer: cfg.Registerer, Tracer: cfg.Tracer,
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
	a.Replica().SetArchive(a.archive)
	if err := a.assembly.Connect(cfg.Node, a.Replica(), &archive.Responder{Replica: a.Replica(), Archive: a.archive}); err != nil {
		return nil, err
	}
	a.relay = relay.New(relay.Config{Rules: cfg.Rules, Replica: a.Replica(), Node: a.Node(), Chain: cfg.Chain, Now: cfg.Now, Archive: a.archive, Lanes: cfg.Chain})
	if err := a.relay.Err(); err != nil {
		return nil, fmt.Errorf("aggregator: %w", err)
	}
	a.registerHealth()
	return a, nil
}

// Node returns the network node, for commands and tests that inspect the network.
func (a *Aggregator) Node() *p2p.Node { return a.assembly.Node }

// Replica returns the aggregator's in-memory store of verified payments and votes.
func (a *Aggregator) Replica() *replica.Replica { return a.assembly.Replica }

// Archive returns the payments on disk, which are the ones that the aggregator serves.
func (a *Aggregator) Archive() *archive.Archive { return a.archive }

// Relay returns the component that plans and submits payments for HTTP clients.
func (a *Aggregator) Relay() *relay.Relay { return a.relay }

// Run mirrors the network until ctx ends or a component fails. It returns nil if ctx was canceled.
func (a *Aggregator) Run(ctx context.Context) error {
	defer a.relay.Close()
	return a.assembly.Run(ctx, a.archive.Run, a.followChain)
}

// followChain passes chain updates to the Board and the relay.
func (a *Aggregator) followChain(ctx context.Context) error {
	return a.cfg.Follower.Run(ctx, func(u tempo.Update) error {
		peer.Advance(a.Replica(), u)
		a.relay.Follow(fastpay.Block(u.Finalized), u.Progress(), u.FinalizedSeen)
		return nil
	})
}
