package planner

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Config configures a Planner.
type Config struct {
	Rules   *fastpay.Rules
	Replica *replica.Replica
	Chain   Chain
	// State, if not nil, replaces Chain for reading lanes and policies. An account's funds depend on those of everyone who
	// has a pending payment to it, so an account with many payers needs a reader that batches its requests.
	State StateReader
	// Now is the peer's clock. Only differences matter.
	Now func() time.Time
	// Reserved returns the part of an account's balance that new payments must not promise. It may be nil.
	Reserved func(owner, asset common.Address) uint256.Int
}

// Planner tracks one peer's view of the funds that accounts may spend. Its methods are safe for concurrent use.
type Planner struct {
	cfg      Config
	exits    ExitReader
	state    StateReader
	tips     *tipFinder
	outside  outsideBalances
	expected expectations

	mu       sync.Mutex     // guards next and height
	height   uint64         // of the newest pinned block
	moved    wake.Broadcast // a block was pinned
	next     *pendingBlock  // the block for the next turn; nil if there is no newer one
	pinned   chan struct{}  // closed when the first block is pinned
	firstPin sync.Once
	closed   atomic.Bool

	// turn guards the fields below. It is a channel, not a mutex, because its holder may call the chain node and
	// waiting must be cancellable.
	turn  chan struct{}
	board *fastpay.Board    // used under the replica's lock
	snap  *fastpay.Snapshot // nil until the first turn
	seen  time.Time         // when this process first saw snap's block
	// partial holds the accounts that were read at snap's block without their tips. It is bounded like snap.
	partial map[fastpay.Lane]fastpay.Account
}

// pendingBlock is a finalized block that the planner has not moved to yet.
type pendingBlock struct {
	block  fastpay.Block
	step   tx76.Progress // the combined changes since the current snapshot
	forget bool          // step overflowed, so the snapshot must be discarded
	seen   time.Time
}

// New returns a Planner that has no promises and no pinned block. See also [Planner.Err].
func New(cfg Config) *Planner {
	p := &Planner{cfg: cfg, turn: make(chan struct{}, 1), pinned: make(chan struct{}), partial: make(map[fastpay.Lane]fastpay.Account)}
	p.selectReaders()
	if p.state = cfg.State; p.state == nil {
		p.state = oneByOne{cfg.Chain, p.exits}
	}
	p.tips = newTipFinder(p.state)
	cfg.Replica.Read(func(b *fastpay.Board) { p.board = b })
	return p
}

// ledger returns a committee's ledger. Use it only under the replica's lock.
func (p *Planner) ledger(c *fastpay.Committee) *fastpay.Ledger { return fastpay.NewLedger(p.board, c) }

// lists reports whether the network lists an asset.
func (p *Planner) lists(asset common.Address) bool {
	return slices.ContainsFunc(p.cfg.Rules.Assets(), func(a fastpay.Asset) bool { return a.Address == asset })
}

// Record restores the promises of an earlier run. An error comes from the replica's store.
func (p *Planner) Record(promises []*fastpay.Promise) error {
	return p.cfg.Replica.Update(func(*fastpay.Board) {
		for _, promise := range promises {
			p.ledger(nil).Record(promise)
		}
	})
}

// Pin moves the planner to a finalized block, if it is newer. touched lists the accounts that logs of the intervening
// blocks name, policiesChanged reports whether any of those logs changed a transfer policy, and seen is when this
// process first saw the block. Pin never blocks: a turn in progress keeps its own block.
func (p *Planner) Pin(block fastpay.Block, touched []common.Address, policiesChanged bool, seen time.Time) {
	p.Follow(block, tx76.Progress{Touched: touched, PoliciesChanged: policiesChanged}, seen)
}

// Follow is like [Planner.Pin] for a caller that knows how the intervening blocks changed the accounts, which then need
// not be read again.
func (p *Planner) Follow(block fastpay.Block, step tx76.Progress, seen time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next == nil {
		p.next = &pendingBlock{block: block, seen: seen}
		p.next.step.Add(step)
	} else if block.Number > p.next.block.Number {
		p.next.block, p.next.seen = block, seen
		p.next.step.Add(step)
	}
	if s := &p.next.step; max(len(s.Touched), len(s.Balances), len(s.Outcomes)) > fastpay.MaxSnapshot {
		p.next.step, p.next.forget = tx76.Progress{}, true
	}
	p.firstPin.Do(func() { close(p.pinned) })
	p.height = max(p.height, block.Number)
	p.moved.Notify()
}

// AwaitBlock waits until the block with the given number, or a later one, is pinned.
func (p *Planner) AwaitBlock(ctx context.Context, number uint64) error {
	for {
		p.mu.Lock()
		height, moved := p.height, p.moved.Next()
		p.mu.Unlock()
		if height >= number {
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return fmt.Errorf("waiting for finalized block %d at block %d: %w", number, height, ctx.Err())
		}
	}
}

// advance moves to the newest pinned block. The caller holds the turn.
func (p *Planner) advance() {
	p.mu.Lock()
	next := p.next
	p.next = nil
	p.mu.Unlock()
	switch {
	case next == nil || p.snap != nil && next.block.Number <= p.snap.Block().Number:
		return
	case p.snap == nil || next.forget:
		p.snap = fastpay.NewSnapshot(next.block)
	default:
		p.snap = p.snap.Follow(p.cfg.Rules, next.block, next.step)
		p.forget(next.step.Outcomes)
	}
	p.seen = next.seen
	clear(p.partial)
}

// forget drops the promises whose slots finalized blocks have used.
func (p *Planner) forget(used []tx76.Outcome) {
	if len(used) == 0 {
		return
	}
	p.cfg.Replica.Read(func(*fastpay.Board) {
		for i := range used {
			if lane, ours := p.cfg.Rules.LaneOf(used[i].Sender, used[i].NonceKey); ours {
				p.forgetBelow(lane.ID(), used[i].Nonce+1)
			}
		}
	})
}

// forgetBelow drops the promises of a lane below its nonce. The caller holds the replica's lock.
func (p *Planner) forgetBelow(lane common.Hash, nonce uint64) {
	for _, c := range p.cfg.Rules.Committees() {
		p.ledger(c).Forget(lane, nonce)
	}
}

// Turn is the planner's exclusive lock. Its holder may plan and promise payments, which gives each lane a single
// writer. It is not safe for concurrent use.
type Turn struct {
	planner   *Planner
	committee *fastpay.Committee
	yields    bool   // it ends instead of searching the logs; see [Planner.Do]
	asOf      uint64 // the newest version of the Board whose credits count
}

// Take waits until a block is pinned, and then acquires the turn. The caller must release it. Prefer [Planner.Do],
// because this turn is also held during searches of the chain's logs.
func (p *Planner) Take(ctx context.Context) (*Turn, error) {
	select {
	case <-p.pinned:
	case <-ctx.Done():
		return nil, fmt.Errorf("no finalized block has been received yet: %w", ctx.Err())
	}
	if p.closed.Load() {
		return nil, replica.ErrClosed
	}
	select {
	case p.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p.advance()
	return &Turn{planner: p, committee: p.cfg.Rules.CommitteeAt(p.snap.Block().Time), asOf: math.MaxUint64}, nil
}

// Close makes waiting and later calls of [Planner.Take] return [replica.ErrClosed]. Call it when no more blocks will be
// pinned.
func (p *Planner) Close() {
	p.closed.Store(true)
	p.firstPin.Do(func() { close(p.pinned) })
}

// Release ends the turn.
func (t *Turn) Release() { <-t.planner.turn }

// Committee returns the committee that is active at the pinned block.
func (t *Turn) Committee() *fastpay.Committee { return t.committee }

// Funds describes an account's money in one asset at a finalized block.
type Funds struct {
	fastpay.Funds
	Nonce uint64 // of the account's lane on the chain
	Block fastpay.Block
}

// Funds returns an account's funds in an asset at the pinned block. Pending credits and debits come from the replica's
// evidence.
func (t *Turn) Funds(ctx context.Context, owner, asset common.Address) (Funds, error) {
	lane := fastpay.Lane{ChainID: t.committee.ChainID(), Asset: asset, Sender: owner}
	funds, until := Funds{Block: t.planner.snap.Block()}, t.leastExpiry(t.now())
	err := t.withState(ctx, func(l *fastpay.Ledger) error {
		plan, err := l.PlanUntil(lane, t.planner.snap, nil, until)
		if _, need := errors.AsType[*fastpay.NeedError](err); need {
			return err
		}
		account, _ := t.planner.snap.Account(lane.ID()) // planning has read it
		funds.Funds, funds.Nonce = plan.Funds, account.Nonce
		return nil // the funds are valid even if no payment can be made now
	})
	t.deductReserve(lane, &funds.Funds)
	return funds, err
}

// Decide applies the validators' rules to the local evidence, so that a foreseeable refusal is reported before anything
// is sent. It does not record the promise.
func (t *Turn) Decide(ctx context.Context, tx *fastpay.Tx) (promise *fastpay.Promise, err error) {
	now := t.now()
	err = t.withState(ctx, func(l *fastpay.Ledger) (err error) {
		promise, err = l.Decide(tx, t.planner.snap, now)
		if errors.Is(err, fastpay.NonceSeqTooHigh) {
			err = withRefusals(err, t.planner.board, tx.Envelope().Prev)
		}
		return err
	})
	if err == nil {
		err = t.checkReserve(tx)
	}
	if err != nil {
		return nil, err
	}
	return promise, nil
}

// Record stores a promise, so that later payments can follow it. Its payment is not published until
// [replica.Replica.Commit] has persisted it. An error comes from the replica's store.
func (t *Turn) Record(promise *fastpay.Promise) error {
	return t.planner.cfg.Replica.Draft(t.ledger(), promise)
}

// Block returns the pinned block.
func (t *Turn) Block() fastpay.Block { return t.planner.snap.Block() }

func (t *Turn) ledger() *fastpay.Ledger { return t.planner.ledger(t.committee) }
