package relay

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/courier"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
)

var logger = log.Logger("allegro/relay")

// Config is what a Relay needs.
type Config struct {
	Rules   *fastpay.Rules
	Replica *replica.Replica
	Node    Node
	Chain   planner.Chain
	// Now is the peer's clock. Only differences matter.
	Now func() time.Time
	// Archive and Lanes are needed by [Relay.PlanOnce] alone.
	Archive Archive
	Lanes   replica.LaneReader
}

// Node is the aggregator in its network. [p2p.Node] is one.
type Node interface {
	replica.Network
	// Submit hands payments to a validator; what comes back is verified.
	Submit(ctx context.Context, peer p2p.PeerID, items []fastpay.Payment) ([]p2p.SubmitResult, error)
	PublishPayments(ctx context.Context, committeeID common.Hash, payments []fastpay.Payment) error
}

var _ Node = (*p2p.Node)(nil)

// Relay is safe for concurrent use.
type Relay struct {
	cfg          Config
	planner      *planner.Planner
	courier      *courier.Courier
	reservations reservations
	adding       sync.Mutex // held from the look at a payment's slot until it has it
}

// New returns a Relay that has not seen the chain.
func New(cfg Config) *Relay {
	return &Relay{
		cfg:          cfg,
		planner:      planner.New(planner.Config{Rules: cfg.Rules, Replica: cfg.Replica, Chain: cfg.Chain, Now: cfg.Now}),
		courier:      courier.New(courier.Config{Replica: cfg.Replica, Now: cfg.Now}),
		reservations: reservations{now: cfg.Now, byLane: make(map[common.Hash]*reservation)},
	}
}

// Pin moves to a newer finalized block; see [planner.Planner.Pin].
func (r *Relay) Pin(block fastpay.Block, touched []common.Address, policiesChanged bool, seen time.Time) {
	r.planner.Pin(block, touched, policiesChanged, seen)
}

// Follow is [Relay.Pin] for who knows what the blocks between did; see
// [planner.Planner.Follow].
func (r *Relay) Follow(block fastpay.Block, step tx76.Progress, seen time.Time) {
	r.planner.Follow(block, step, seen)
}

// Funds returns what an account holds and may spend in an asset.
func (r *Relay) Funds(ctx context.Context, owner, asset common.Address) (planner.Funds, error) {
	turn, err := r.planner.Take(ctx)
	if err != nil {
		return planner.Funds{}, err
	}
	defer turn.Release()
	return turn.Funds(ctx, owner, asset)
}

// Plan returns the envelope of an account's next payment, for its wallet to sign, and
// what the account has. An error that wraps a [fastpay.Code] says why there is none now. Who
// asks for the same account and asset at the same time waits until the payment was submitted,
// or for two seconds.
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
	if errors.Is(err, fastpay.InsufficientFunds) && o.Parents.Auto {
		// Gossip may have lost the payment that this one is to be made of.
		if ferr := r.cfg.Replica.FetchAccount(ctx, r.cfg.Node, from); ferr != nil {
			logger.Debugw("fetching an account's payments failed", "error", ferr)
		}
		env, funds, err = r.plan(ctx, from, o)
	}
	return env, funds, err
}

func (r *Relay) plan(ctx context.Context, from common.Address, o planner.Order) (env fastpay.Envelope, funds fastpay.Funds, err error) {
	err = r.planner.Bridge(ctx, func() error {
		turn, err := r.planner.Take(ctx)
		if err != nil {
			return err
		}
		defer turn.Release()
		env, funds, err = turn.Plan(ctx, from, o)
		return err
	})
	if err != nil {
		return env, funds, err
	}
	if err := r.cfg.Rules.CheckEnvelope(&env); err != nil {
		return env, funds, err
	}
	return env, funds, r.checkSlot(&env, &o)
}

// checkSlot refuses a slot that a payment is under way for: the payer signed it, and a
// second one would be its equivocation. Whoever orders the same again most likely means that one:
// to order it once more when that is certified would pay twice.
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

// inSlot returns a payment that counts and has not expired in the slot of an envelope, nil if
// there is none.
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
