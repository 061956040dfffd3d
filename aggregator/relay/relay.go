package relay

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/courier"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/relay")

// Config configures a [Relay].
type Config struct {
	Rules   *fastpay.Rules
	Replica *replica.Replica
	Node    Node
	Chain   planner.Chain
	// Now is the peer's clock. It is used only for durations.
	Now func() time.Time
	// Only [Relay.PlanOnce] requires Archive and Lanes.
	Archive Archive
	Lanes   replica.LaneReader
}

// Node is the aggregator's network node. [p2p.Node] implements it.
type Node interface {
	replica.Network
	// Submit sends payments to a validator and returns its verified responses.
	Submit(ctx context.Context, peer p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error)
	PublishPayments(ctx context.Context, committeeID common.Hash, payments []fastpay.Payment) error
}

var _ Node = (*p2p.Node)(nil)

// Relay plans and submits payments. It is safe for concurrent use.
type Relay struct {
	cfg          Config
	planner      *planner.Planner
	courier      *courier.Courier
	reservations reservations
	adding       sync.Mutex // makes checking a slot and adding its payment atomic
}

// New returns a Relay. It cannot plan until [Relay.Pin] or [Relay.Follow] gives it a block.
func New(cfg Config) *Relay {
	return &Relay{
		cfg:          cfg,
		planner:      planner.New(planner.Config{Rules: cfg.Rules, Replica: cfg.Replica, Chain: cfg.Chain, State: peer.StateReader(cfg.Chain), Now: cfg.Now}),
		courier:      courier.New(courier.Config{Replica: cfg.Replica, Now: cfg.Now}),
		reservations: reservations{now: cfg.Now, byLane: make(map[common.Hash]*reservation)},
	}
}

// Err returns an error that names the missing method if [Config.Chain] lacks a capability that the network requires.
func (r *Relay) Err() error { return r.planner.Err() }

// Close makes planning and reading funds fail with [replica.ErrClosed].
func (r *Relay) Close() { r.planner.Close() }

// Pin moves to a newer finalized block; see [planner.Planner.Pin].
func (r *Relay) Pin(block fastpay.Block, touched []common.Address, policiesChanged bool, seen time.Time) {
	r.planner.Pin(block, touched, policiesChanged, seen)
}

// Follow is like [Relay.Pin], for callers that know the effects of the blocks in between. See [planner.Planner.Follow].
func (r *Relay) Follow(block fastpay.Block, step tx76.Progress, seen time.Time) {
	r.planner.Follow(block, step, seen)
}

// Funds returns an account's balance of an asset; see [planner.Planner.Balance].
func (r *Relay) Funds(ctx context.Context, owner, asset common.Address) (planner.Funds, error) {
	return r.planner.Balance(ctx, owner, asset)
}

// Plan returns the envelope of an account's next payment, for its wallet to sign, and the account's funds. If no
// payment is possible now, the error wraps a [fastpay.Code]. A concurrent call for the same account and asset waits
// until this payment is submitted, or for two seconds.
func (r *Relay) Plan(ctx context.Context, from common.Address, o planner.Order) (fastpay.Envelope, fastpay.Funds, error) {
	lane := fastpay.Lane{ChainID: r.cfg.Rules.ChainID(), Asset: o.Asset, Sender: from}.ID()
	held, err := r.reservations.acquire(ctx, lane)
	if err != nil {
		return fastpay.Envelope{}, fastpay.Funds{}, err
	}
	env, funds, err := r.next(ctx, from, o)
	if err != nil {
		r.reservations.release(lane, held)
	}
	return env, funds, err
}

func (r *Relay) next(ctx context.Context, from common.Address, o planner.Order) (fastpay.Envelope, fastpay.Funds, error) {
	env, funds, err := r.plan(ctx, from, o)
	if errors.Is(err, fastpay.InsufficientFunds) && o.Parents.Auto || errors.Is(err, fastpay.ErrLaneGap) {
		// Gossip may have lost the incoming payment that would fund this one, or a predecessor.
		if ferr := r.cfg.Replica.FetchAccount(ctx, r.cfg.Node, from); ferr != nil {
			logger.Debugw("fetching an account's payments failed", "error", ferr)
		}
		env, funds, err = r.plan(ctx, from, o)
	}
	return env, funds, err
}

func (r *Relay) plan(ctx context.Context, from common.Address, o planner.Order) (env fastpay.Envelope, funds fastpay.Funds, err error) {
	defer r.planner.Expect(from, o)()
	err = r.planner.Bridge(ctx, func() error {
		return r.planner.Do(ctx, func(turn *planner.Turn) (err error) {
			env, funds, err = turn.Plan(ctx, from, o)
			return err
		})
	})
	if err != nil {
		return env, funds, err
	}
	if err := r.cfg.Rules.CheckEnvelope(&env); err != nil {
		return env, funds, err
	}
	return env, funds, r.checkSlot(&env, &o)
}

// checkSlot refuses a slot for which the payer has already signed a payment, because a second one would be an
// equivocation. An identical order gets its own message: it is probably a retry, and repeating it after the first is
// certified would pay twice.
func (r *Relay) checkSlot(env *fastpay.Envelope, o *planner.Order) error {
	taken := r.inSlot(env, func(fastpay.Item) bool { return true })
	if taken == nil {
		return nil
	}
	first := taken.Envelope()
	until := fastpay.ChainTime("until", first.ValidBefore)
	if o.Matches(env.Sender, &first) {
		return fastpay.Errorf("%w: the identical payment %s is waiting for a quorum: submit it again; prepare a new one only to pay twice, or after it expires at %v",
			fastpay.TemporaryUnavailable, taken.ID(), until)
	}
	return fastpay.Errorf("%w: payment %s is already signed for slot %d and is waiting for a quorum: submit it again, or wait until it expires at %v",
		fastpay.TemporaryUnavailable, taken.ID(), first.Seq, until)
}

// inSlot returns an unexpired payment in the envelope's slot for which counts is true, or nil.
func (r *Relay) inSlot(env *fastpay.Envelope, counts func(fastpay.Item) bool) (taken *fastpay.Tx) {
	r.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, id := range b.LaneFrom(env.Lane().ID(), env.Seq, b.Len()) {
			item, _ := b.Item(id)
			tx := item.Tx()
			if tx.Seq() == env.Seq && tx.Envelope().Restart >= env.Restart && tx.Envelope().ValidBefore > b.Finalized().Time && counts(item) {
				taken = tx
			}
		}
	})
	return taken
}
