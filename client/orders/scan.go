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

// paymentState is the Board's view of a payment to one of the accounts.
type paymentState struct {
	id      fastpay.ID
	payee   common.Address
	tx      *fastpay.Tx // nil for a transfer
	qc      *fastpay.QC // nil if the wallet has none, or no message can be due
	payment acceptance.Payment
	// closure is the number of payments that must execute for it, itself included; 0 unless a decision at CERTIFIED is due.
	closure int
	final   bool
	height  uint64 // of the latest block
	time    uint64 // of the latest block, in seconds
	// executed is the time of the block that has executed the payment, in seconds, or 0.
	executed uint64
}

// recheckInterval is the minimum time between checks of the payments that wait for a limit.
const recheckInterval = 50 * time.Millisecond

// scanResult is the result of one scan of the Board.
type scanResult struct {
	states   []paymentState
	evicted  []fastpay.ID // payments that the Board no longer has
	newBlock bool         // the latest block has changed
	// wait is the time until the next scan is due, or 0 if only a change of the Board requires one.
	wait time.Duration
}

// scan reads the payments that have changed and, after any change, those that wait for a limit. After a new block it
// also reads every open order and drops evicted waiting payments, because the Board evicts without reporting a change.
// The caller holds mu.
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
		if b.certified || result.newBlock { // otherwise they wait for a block anyway, and a large wallet has thousands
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
				ids = append(ids, b.retryLimited()...)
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
			case b.incoming(tx) || b.open[id] != nil:
				result.states = append(result.states, b.stateOf(board, tx))
			}
		}
		// Order them under the same read, so that no payment can arrive in between and be overtaken.
		b.sort(result.states)
		result.states = b.deferOutOfOrder(board, result.states, behind, now)
	})
	b.closed = nil // only the first scan covers the whole Board, and must not delay new payments
	return result
}

// incoming reports whether a payment brings money to the accounts. Withdrawals and payments between the accounts do not.
func (b *Book) incoming(tx *fastpay.Tx) bool {
	return b.payees[tx.Recipient()] && !b.payees[tx.Sender()]
}

// sort puts payments into the order in which they are decided. Open orders come first, because their settlement frees
// limits. Waiting payments follow, then new ones. Payments of one lane stay in lane order, whichever arrived first.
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

// orderingWait bounds how long a payment waits for its predecessors, so that a payer cannot be blocked forever.
const orderingWait = 30 * time.Second

// deferOutOfOrder removes the payments that would overtake a predecessor in their lane; a later scan picks them up.
// That is the case if the predecessor's outcome has not been read from the node, or if the predecessor is unknown and
// the wallet is still catching up.
func (b *Book) deferOutOfOrder(board *fastpay.Board, states []paymentState, behind bool, now time.Time) []paymentState {
	left := make(map[common.Hash]bool) // lanes with a deferred payment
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
		if known && b.incoming(below) && b.open[below.ID()] == nil {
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

// retryLimited returns the payments that wait for a limit. For those that are not shared yet, which are numerous under
// load, it only repeats the request to share them: no limit matters until the Board reports that change.
func (b *Book) retryLimited() (ids []fastpay.ID) {
	for id, w := range b.waiting {
		switch {
		case !w.decision.Limited:
		case !w.unshared:
			ids = append(ids, id)
		case b.cfg.Share != nil:
			b.cfg.Share(id)
		}
	}
	return ids
}

// rank sorts open orders first, then waiting payments by arrival, then new ones.
func (b *Book) rank(id fastpay.ID) uint64 {
	if b.open[id] != nil {
		return 0
	}
	if w := b.waiting[id]; w != nil {
		return 1 + w.number
	}
	return math.MaxUint64
}

// restorePayment adds the evicted payment of an open order to the Board again, which then reads its outcome from the
// chain. Errors come from the store.
func (b *Book) restorePayment(id fastpay.ID) error {
	o := b.open[id]
	if o == nil {
		return nil // it was only waiting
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

func (b *Book) stateOf(board *fastpay.Board, tx *fastpay.Tx) paymentState {
	env, latest := tx.Envelope(), board.Latest()
	f := paymentState{
		id: tx.ID(), payee: env.Recipient, tx: tx, final: board.Final(tx.ID()), height: latest.Number, time: latest.Time,
		payment: acceptance.Payment{
			Asset: env.Asset, Amount: env.Amount, Stage: board.Stage(tx.ID()), BlockTime: b.cfg.BlockTime,
			InVault: b.inVault, Payout: env.Payout, MinSettle: time.Duration(board.Rules().MinSettle()) * time.Second,
		},
	}
	stage := f.payment.Stage
	if b.open[f.id] != nil {
		if stage.Terminal() {
			f.qc = b.proofOf(board, f.id)
		}
		return f
	}
	f.payment.Proved = board.Proved(f.id)
	switch {
	case stage.Executed():
		outcome, _ := board.Outcome(f.id)
		f.executed = outcome.BlockTime
	case b.certified && (stage == fastpay.StageCertified || stage == fastpay.StageQueuedOnchain):
		b.readClosure(board, &f)
	}
	// Assembling a QC is costly. The outstanding amounts and the capacity, which are added later, can only forbid acceptance.
	if f.payment.Proved && b.cfg.Policy.Decide(f.payment, acceptance.Outstanding{}).Accepted {
		f.qc = b.proofOf(board, f.id)
	}
	return f
}

// readClosure adds the facts that a decision at CERTIFIED requires, or starts to fetch the missing payments.
func (b *Book) readClosure(board *fastpay.Board, f *paymentState) {
	// The last vote usually follows the QC at once. Until then, walking the closure is useful only to start fetches, and
	// the successor of an accepted payment needs none.
	if env := f.tx.Envelope(); !board.Shared(f.id) && len(env.Parents) == 0 && b.open[env.Prev] != nil {
		f.payment.Complete, f.payment.Unshared = true, true
		return
	}
	order, complete := f.payment.ReadClosure(board, f.id, maxClosure)
	if !complete {
		b.fetcher.Complete(f.id)
		return
	}
	f.closure = len(order)
	// A halted node reports an old time, and the local clock may be wrong, so use the smaller margin.
	f.payment.Margin -= max(0, b.cfg.Now().Sub(time.Unix(int64(f.time), 0)))
}

// maxClosure bounds the closure that a decision at CERTIFIED examines. A payment with a larger one waits for a block.
const maxClosure = 256

// proofOf returns a payment's QC from the Board, or else from its order, or nil. The Board may lack it after evicting
// the payment and receiving it again.
func (b *Book) proofOf(board *fastpay.Board, id fastpay.ID) *fastpay.QC {
	qc, held := board.QC(id)
	o := b.open[id]
	if held || o == nil {
		return qc
	}
	return parseQC(board, id, o.QC)
}

// parseQC verifies the QC that is stored with an order. It returns nil if that fails.
func parseQC(board *fastpay.Board, id fastpay.ID, encoded []byte) *fastpay.QC {
	qc, err := board.Rules().ParseQC(encoded)
	if err != nil {
		logger.Warnw("an order's QC no longer verifies; its messages are sent without it", "tx", id, "error", err)
		return nil
	}
	return qc
}
