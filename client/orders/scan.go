package orders

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// fact is what the Board says of a payment to one of the accounts.
type paymentState struct {
	id      fastpay.ID
	payee   common.Address
	tx      *fastpay.Tx // nil for a transfer
	qc      *fastpay.QC // nil: none is held
	payment acceptance.Payment
	// closure is the number of payments that must execute for it, itself included; 0 unless a decision at CERTIFIED is due.
	closure int
	final   bool
	height  uint64 // of the newest block
	time    uint64 // the same, in seconds
}

// recheckInterval is the least time between two looks at the payments that a limit keeps
// waiting.
const recheckInterval = 50 * time.Millisecond

// glance is what one look at the Board has found.
type scanResult struct {
	states   []paymentState
	evicted  []fastpay.ID // open orders whose payment is not held
	newBlock bool         // the height has changed
	// wait is in how long it is time to look at the payments that a limit keeps waiting;
	// 0: not before the Board changes.
	wait time.Duration
}

// look reads the payments that have changed, and those that wait for a limit if anything
// has. After a new block it reads every open order, since the Board may let go of what is
// over, and forgets who waits for nothing any more. The caller holds mu.
func (b *Book) scan() (result scanResult) {
	now := b.cfg.Now()
	behind := b.fetcher.Behind()
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		ids, upTo := board.Since(b.cursor, board.Len())
		latest := board.Latest()
		result.newBlock = latest.Hash != b.block
		b.stale = b.stale || result.newBlock || upTo != b.cursor
		b.cursor, b.block = upTo, latest.Hash
		if result.newBlock {
			for id := range b.open {
				ids = append(ids, id)
			}
			for id := range b.waiting {
				if _, held := board.Tx(id); !held {
					delete(b.waiting, id)
				}
			}
		}
		if b.certified || result.newBlock { // else they wait for a block in any case, and are thousands in a wallet with many accounts
			ids = slices.AppendSeq(ids, maps.Keys(b.outOfOrder))
		}
		for _, account := range b.added {
			ids = append(ids, board.Account(account, board.Len())...)
		}
		b.added = nil
		ids = append(ids, b.awaitingText...)
		if b.stale {
			result.wait = recheckInterval - now.Sub(b.rechecked)
			if result.wait <= 0 {
				ids = append(ids, b.limited()...)
				result.wait, b.stale, b.rechecked = 0, false, now
			}
		}
		seen := make(map[fastpay.ID]bool, len(ids))
		for _, id := range ids {
			if _, over := b.closed[id]; over || seen[id] {
				continue
			}
			seen[id] = true
			tx, held := board.Tx(id)
			switch {
			case !held:
				delete(b.outOfOrder, id)
				result.evicted = append(result.evicted, id)
			case b.payees[tx.Recipient()] || b.open[id] != nil:
				result.states = append(result.states, b.stateOf(board, tx))
			}
		}
		// In the same look: what came since is not among the facts, and nothing may overtake it.
		b.sort(result.states)
		result.states = b.deferOutOfOrder(board, result.states, behind, now)
	})
	b.closed = nil // the first look is at all that the Board holds: whoever has just paid must not wait for that
	return result
}

// sort brings payments into the order in which they are decided on. What is settled makes room for
// what waits, which has come before what is new; and those of a lane keep its order, whichever of
// them came first.
func (b *Book) sort(states []paymentState) {
	lanes := make(map[common.Hash]uint64) // the first rank of each
	for _, f := range states {
		lane, rank := f.tx.LaneID(), b.rank(f.id)
		if first, known := lanes[lane]; rank > 0 && (!known || rank < first) {
			lanes[lane] = rank
		}
	}
	rank := func(f paymentState) uint64 { return min(b.rank(f.id), lanes[f.tx.LaneID()]) }
	slices.SortStableFunc(states, func(x, y paymentState) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), cmp.Compare(x.tx.Seq(), y.tx.Seq()))
	})
}

// turnPatience bounds how long a payment waits for those below it: nobody may hold up a payer for good.
const orderingWait = 30 * time.Second

// inTurn leaves out, for later looks, what would overtake a payment below it in its lane: one that the
// node has yet to say the end of, or, while a wallet that was away has not heard what it missed, one that
// is not known.
func (b *Book) deferOutOfOrder(board *fastpay.Board, states []paymentState, behind bool, now time.Time) []paymentState {
	left := make(map[common.Hash]bool) // lanes of payments that are left out
	scanned := make(map[fastpay.ID]bool, len(states))
	for _, f := range states {
		scanned[f.id] = true
	}
	return slices.DeleteFunc(states, func(f paymentState) bool {
		if b.open[f.id] != nil || f.tx.Seq() == 0 {
			return false
		}
		below, known := board.Tx(f.tx.Envelope().Prev)
		early := !known && behind
		if known && b.payees[below.Recipient()] && b.open[below.ID()] == nil {
			_, waits := b.outOfOrder[below.ID()]
			early = board.Unread(below.ID()) || waits && !scanned[below.ID()]
		}
		if !early && !left[f.tx.LaneID()] {
			return false
		}
		since, waits := b.outOfOrder[f.id]
		if !waits {
			since, b.outOfOrder[f.id] = now, now
		}
		left[f.tx.LaneID()] = now.Sub(since) < orderingWait
		return left[f.tx.LaneID()]
	})
}

// limited are the payments that a limit keeps waiting.
func (b *Book) limited() (ids []fastpay.ID) {
	for id, w := range b.waiting {
		if w.decision.Limited {
			ids = append(ids, id)
		}
	}
	return ids
}

// rank puts open orders before payments that wait, in their order, and new ones last.
func (b *Book) rank(id fastpay.ID) uint64 {
	if b.open[id] != nil {
		return 0
	}
	if w := b.waiting[id]; w != nil {
		return 1 + w.number
	}
	return math.MaxUint64
}

// bringBack gives the Board an open order's payment again, which it has let go. What
// became of it is then asked of the chain. The error is the store's.
func (b *Book) restorePayment(id fastpay.ID) error {
	o := b.open[id]
	if o == nil {
		return nil // it waited, and waits no more
	}
	return b.cfg.Replica.Update(func(board *fastpay.Board) {
		qc, err := board.Rules().ParseQC(o.QC)
		if err == nil {
			err = board.AddQC(qc)
		}
		if err != nil {
			logger.Warnw("cannot restore the payment of an open order; will retry", "tx", id, "error", err)
		}
	})
}

// factOf describes a payment.
func (b *Book) stateOf(board *fastpay.Board, tx *fastpay.Tx) paymentState {
	env, latest := tx.Envelope(), board.Latest()
	f := paymentState{
		id: tx.ID(), payee: env.Recipient, tx: tx, final: board.Final(tx.ID()), height: latest.Number, time: latest.Time,
		payment: acceptance.Payment{
			Asset: env.Asset, Amount: env.Amount, Stage: board.Stage(tx.ID()),
			InVault: b.inVault, Payout: env.Payout, MinSettle: time.Duration(board.Rules().MinSettle()) * time.Second,
		},
	}
	o := b.open[f.id]
	if o == nil && b.mayAccept(f.payment.Stage) || o != nil && f.payment.Stage.Terminal() { // what is told has it
		f.qc = b.proofOf(board, f.id)
	}
	f.payment.Proved = f.qc != nil
	if f.payment.Stage != fastpay.StageCertified && f.payment.Stage != fastpay.StageQueuedOnchain {
		return f
	}
	if o != nil || !b.certified {
		return f // it is accepted, or waits for a block, whatever it stands on
	}
	order, complete, unread := board.CoveredClosure(tx.ID(), maxClosure)
	if !complete {
		b.fetcher.Complete(f.id)
		return f
	}
	if len(order) == 0 {
		return f
	}
	depth, expires := fastpay.Depth(order)
	deadline, _ := board.Deadline(f.id) // the closure is complete
	expires = min(expires, deadline)
	f.closure = len(order)
	f.payment.OwnParent = slices.ContainsFunc(order, func(tx *fastpay.Tx) bool { return tx.Sender() == b.sponsor })
	f.payment.Depth, f.payment.Complete = depth, true
	f.payment.Unfunded = board.Unfunded(order)
	// A payment of a lane that was never read looks certified whatever the chain has made of
	// it: it may have failed long ago, and be gossiped once more.
	f.payment.Unread = unread || slices.ContainsFunc(order, func(tx *fastpay.Tx) bool { return board.Unread(tx.ID()) })
	f.payment.Margin = time.Duration(int64(expires)-int64(latest.Time)) * time.Second
	// A node that stands still shows an old time: the own clock goes on, and may be wrong.
	f.payment.Margin = min(f.payment.Margin, time.Unix(int64(expires), 0).Sub(b.cfg.Now()))
	return f
}

// mayAccept reports whether the policy can accept a payment in a stage.
func (b *Book) mayAccept(s fastpay.Stage) bool { return b.certified || s.Executed() }

// maxClosure bounds the payments that a decision at CERTIFIED looks at: what stands on more
// waits for a block.
const maxClosure = 256

// proofOf is the QC of a payment: the Board's, or that of an order whose payment the Board
// has let go of and has heard of again; nil if neither has one.
func (b *Book) proofOf(board *fastpay.Board, id fastpay.ID) *fastpay.QC {
	qc, held := board.QC(id)
	o := b.open[id]
	if held || o == nil {
		return qc
	}
	qc, err := board.Rules().ParseQC(o.QC)
	if err != nil {
		logger.Warnw("an order's QC no longer verifies; its messages are sent without it", "tx", id, "error", err)
		return nil
	}
	return qc
}
