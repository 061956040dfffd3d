package planner

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Config is what a Planner needs.
type Config struct {
	Rules   *fastpay.Rules
	Replica *replica.Replica
	Chain   Chain
	// Now is the peer's clock. Only differences matter.
	Now func() time.Time
	// Reserved returns the part of an account's balance that new payments must not promise. It may be nil.
	Reserved func(owner, asset common.Address) uint256.Int
}

// Planner holds one peer's view of what accounts may spend. Its methods are safe for
// concurrent use.
type Planner struct {
	cfg   Config
	exits ExitReader

	mu       sync.Mutex    // guards next
	next     *pendingBlock // the block to move to at the next turn; nil if there is no newer one
	pinned   chan struct{} // closed once the chain was seen
	firstPin sync.Once

	// turn is held by whoever uses what is below. It is a channel, not a mutex,
	// because the node may be asked while it is held.
	turn  chan struct{}
	board *fastpay.Board    // used under the replica's lock
	snap  *fastpay.Snapshot // nil until the chain was seen
	seen  time.Time         // when this process first saw snap's block
}

// pin is a block to move to.
type pendingBlock struct {
	block  fastpay.Block
	step   tx76.Progress // since the block before the first of the pins put together
	forget bool          // step is not complete
	seen   time.Time
}

// New returns a Planner without promises that has not seen the chain.
func New(cfg Config) *Planner {
	p := &Planner{cfg: cfg, exits: exitReader(cfg), turn: make(chan struct{}, 1), pinned: make(chan struct{})}
	cfg.Replica.Read(func(b *fastpay.Board) { p.board = b })
	return p
}

// ledger decides on a committee's payments, under the replica's lock.
func (p *Planner) ledger(c *fastpay.Committee) *fastpay.Ledger { return fastpay.NewLedger(p.board, c) }

// Record notes promises of an earlier run. The error is the replica's store's.
func (p *Planner) Record(promises []*fastpay.Promise) error {
	return p.cfg.Replica.Update(func(*fastpay.Board) {
		for _, promise := range promises {
			p.ledger(nil).Record(promise)
		}
	})
}

// Pin moves to a finalized block, if it is newer. touched are the accounts that logs of
// the blocks between name; policiesChanged says whether one of these logs changed who
// may be paid; seen is when this process first saw the block. It never
// waits: a turn that goes on ends at its own block.
func (p *Planner) Pin(block fastpay.Block, touched []common.Address, policiesChanged bool, seen time.Time) {
	p.Follow(block, tx76.Progress{Touched: touched, PoliciesChanged: policiesChanged}, seen)
}

// Follow is [Planner.Pin] for who knows what the blocks between did to the accounts, which
// then need not be read again.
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
	if len(p.next.step.Touched) > fastpay.MaxSnapshot {
		p.next.step, p.next.forget = tx76.Progress{}, true
	}
	p.firstPin.Do(func() { close(p.pinned) })
}

// move goes to the newest pinned block. The caller holds the turn.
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

// Turn is the right to plan and to promise, one after another: a lane has one writer.
// It is not safe for concurrent use.
type Turn struct {
	planner   *Planner
	committee *fastpay.Committee
}

// Take waits until the chain was seen, and for the turn. The caller releases it.
func (p *Planner) Take(ctx context.Context) (*Turn, error) {
	select {
	case <-p.pinned:
	case <-ctx.Done():
		return nil, fmt.Errorf("no finalized block has been received yet: %w", ctx.Err())
	}
	select {
	case p.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p.advance()
	return &Turn{p, p.cfg.Rules.CommitteeAt(p.snap.Block().Time)}, nil
}

// Release ends the turn.
func (t *Turn) Release() { <-t.planner.turn }

// Committee is the one in office at the pinned block.
func (t *Turn) Committee() *fastpay.Committee { return t.committee }

// Funds is what an account holds and may spend in an asset at a finalized block.
type Funds struct {
	fastpay.Funds
	Nonce uint64 // of the account's lane on the chain
	Block fastpay.Block
}

// Funds returns what an account holds and may spend in an asset at the pinned block. The
// evidence held here decides what counts beside the balance.
func (t *Turn) Funds(ctx context.Context, owner, asset common.Address) (Funds, error) {
	lane := fastpay.Lane{ChainID: t.committee.ChainID(), Asset: asset, Sender: owner}
	funds, until := Funds{Block: t.planner.snap.Block()}, t.leastExpiry(t.now())
	err := t.withState(ctx, func(l *fastpay.Ledger) error {
		plan, err := l.PlanUntil(lane, t.planner.snap, nil, until)
		if _, need := errors.AsType[*fastpay.NeedError](err); need {
			return err
		}
		account, _ := t.planner.snap.Account(lane.ID()) // the plan has read it
		funds.Funds, funds.Nonce = plan.Funds, account.Nonce
		return nil // what keeps a payment from being made does not change the funds
	})
	t.deductReserve(lane, &funds.Funds)
	return funds, err
}

// Decide applies the validators' own rules to what is known here: a refusal that can be
// foreseen is told before anything is sent. The promise is not recorded.
func (t *Turn) Decide(ctx context.Context, tx *fastpay.Tx) (promise *fastpay.Promise, err error) {
	now := t.now()
	err = t.withState(ctx, func(l *fastpay.Ledger) (err error) {
		promise, err = l.Decide(tx, t.planner.snap, now)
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

// Record notes a promise, on which the next ones can stand. Nobody is told of its payment
// before [replica.Replica.Commit] has made it durable. The error is the replica's store's.
func (t *Turn) Record(promise *fastpay.Promise) error {
	return t.planner.cfg.Replica.Draft(t.ledger(), promise)
}

// Block is the pinned one.
func (t *Turn) Block() fastpay.Block { return t.planner.snap.Block() }

func (t *Turn) ledger() *fastpay.Ledger { return t.planner.ledger(t.committee) }
