package orders

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// paymentState is the Board's view of a payment to one of the accounts.
type paymentState struct {
	id        fastpay.ID
	payee     common.Address
	tx        *fastpay.Tx        // nil for a transfer
	qc        []byte             // encoded; nil if the wallet has none, or the payment cannot be accepted now
	committee *fastpay.Committee // of qc
	payment   acceptance.Payment
	// closure is the number of payments that must execute for it, itself included; 0 unless a decision at CERTIFIED is due.
	closure int
	tooDeep bool // its pending predecessors alone exceed maxClosure, which only a block can change
	// uncertain is set if a decision at CERTIFIED lacks facts that the chain node may supply. Even a rejected dependency can
	// prove to be executed, because validators refuse a payment that they have evicted.
	uncertain bool
	final     bool
	height    uint64 // of the latest block
	time      uint64 // of the latest block, in seconds
	// executed is the time of the block that has executed the payment, in seconds, or 0.
	executed uint64
}

// maxSpareStates bounds the memory that one scan leaves for the next.
const maxSpareStates = 1_024

// scanResult is the result of one scan of the Board.
type scanResult struct {
	states   []paymentState
	evicted  []fastpay.ID // payments that the Board no longer has
	newBlock bool         // the latest block has changed
	// queryNode is set if a payment may be waiting for a new question of the Board. Other questions wait for the next block.
	queryNode bool
	// wait is the time until the next scan is due, or 0 if only a change of the Board requires one.
	wait time.Duration
}

// scan reads the payments that have changed and, after any change, those that wait for a limit. After a new block it
// also reads every open order and drops evicted waiting payments, because the Board evicts without reporting a change.
// The caller holds mu.
func (b *Book) scan() (result scanResult) {
	now := b.cfg.Now()
	behind := b.fetcher.Behind()
	var unshared []fastpay.ID
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		ids, upTo := b.changed(board), board.Version()
		latest := board.Latest()
		if result.newBlock = latest.Hash != b.block; result.newBlock {
			b.retainUndecided(board)
		}
		b.stale = b.stale || result.newBlock || upTo != b.cursor
		b.cursor, b.block = upTo, latest.Hash
		if result.newBlock {
			for id := range b.open {
				ids = append(ids, id)
			}
			for id, w := range b.waiting {
				if _, held := board.Tx(id); !held {
					delete(b.waiting, id)
				} else if w.tooDeep {
					ids = append(ids, id)
				}
			}
		}
		var overdue map[common.Hash]uint64
		// A large wallet can have thousands of deferred payments, so they are skipped while all must wait for a block anyway.
		if b.certified || result.newBlock || b.defersExecuted() {
			ids, overdue = slices.AppendSeq(ids, maps.Keys(b.outOfOrder)), b.overdueSlots(board, now)
		}
		ids = append(ids, b.awaitingText...)
		if b.stale {
			result.wait = b.recheck.wait(now, len(b.waiting))
			if result.wait <= 0 {
				ids, unshared = b.appendLimited(ids)
				result.wait, b.stale = 0, false
				defer func() { b.recheck = recheck{now, b.cfg.Now().Sub(now)} }()
			}
		}
		candidates, selected, evicted := b.candidates(board, ids)
		// Order them under the same read, so that no payment can arrive in between and be overtaken.
		sortCandidates(candidates)
		candidates = b.deferOutOfOrder(board, candidates, selected, overdue, behind, now)
		result.states, result.evicted = slices.Grow(b.spareStates, len(candidates))[:len(candidates)], evicted
		uncertain := b.certified && len(b.outOfOrder) > 0
		for i, c := range candidates {
			result.states[i] = b.stateOf(board, c.tx)
			uncertain = uncertain || result.states[i].uncertain
		}
		if raised := board.QuestionsRaised(); uncertain && raised != b.questions {
			result.queryNode, b.questions = true, raised
		}
	})
	for _, id := range unshared {
		b.cfg.Share(id)
	}
	return result
}

// changed returns the payments that have changed since the last scan and may concern an order, and those of new payees.
// The first scan covers the whole Board, and must not delay new payments.
func (b *Book) changed(board *fastpay.Board) (ids []fastpay.ID) {
	board.Changes(b.cursor, func(i fastpay.Item) {
		if _, over := b.closed[i.ID()]; !over && (b.incoming(i.Tx()) || b.open[i.ID()] != nil) {
			ids = append(ids, i.ID())
		}
	})
	if b.cursor > 0 {
		for _, account := range b.added {
			ids = append(ids, board.Account(account, board.Len())...)
		}
	}
	b.added, b.closed = nil, nil
	return ids
}

// retainUndecided keeps the Board from evicting a final payment that may still become an order. The wallet does not read
// the transfer of a payment that the Board has held, so the money would be missing from the books.
func (b *Book) retainUndecided(board *fastpay.Board) {
	first := b.cursor + 1
	for _, ids := range []iter.Seq[fastpay.ID]{maps.Keys(b.waiting), maps.Keys(b.outOfOrder), slices.Values(b.awaitingText)} {
		for id := range ids {
			if i, held := board.Item(id); held && i.Final() {
				first = min(first, i.Version())
			}
		}
	}
	board.RetainFrom(first)
}

// appendLimited appends the payments that wait for a limit. It returns those that are still to be shared separately. They are
// numerous under load, and no limit matters until the Board reports that change.
func (b *Book) appendLimited(ids []fastpay.ID) (_, unshared []fastpay.ID) {
	for id, w := range b.waiting {
		switch {
		case !w.decision.Limited, w.tooDeep:
		case !w.unshared:
			ids = append(ids, id)
		case b.cfg.Share != nil:
			unshared = append(unshared, id)
		}
	}
	return ids, unshared
}

// restorePayment adds the evicted payment of an open order to the Board again, which then reads its outcome from the
// chain. Errors come from the store.
func (b *Book) restorePayment(id fastpay.ID) error {
	o := b.open[id]
	if o == nil || o.deferred {
		return nil // it was only waiting, or its outcome is known
	}
	encoded, err := b.encodedQC(o.storedOrder)
	if err != nil {
		return err
	}
	return b.cfg.Replica.Update(func(board *fastpay.Board) {
		qc, err := board.Rules().ParseQC(encoded)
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
		item, _ := board.Item(f.id) // it is proved
		f.qc, f.committee = item.EncodeQC(), item.Committee()
	}
	return f
}

// readClosure adds the facts that a decision at CERTIFIED requires, or starts to fetch the missing payments.
func (b *Book) readClosure(board *fastpay.Board, f *paymentState) {
	item, _ := board.Item(f.id)
	if below, _ := item.Below(); below >= maxClosure && !board.Unread(f.id) {
		f.tooDeep = true
		return
	}
	order, complete := f.payment.ReadClosure(board, f.id, maxClosure)
	f.uncertain = !complete || f.payment.Unread || f.payment.Unfunded
	if !complete || f.payment.NeedsCredit && !board.Lack(f.id).None() {
		b.fetcher.Complete(f.id)
	}
	if !complete {
		return
	}
	f.closure = len(order)
	// A halted node reports an old time, and the local clock may be wrong, so use the smaller margin.
	f.payment.Margin -= max(0, b.cfg.Now().Sub(time.Unix(int64(f.time), 0)))
}

// maxClosure bounds the closure that a decision at CERTIFIED examines. A payment with a larger one waits for a block.
const maxClosure = 256
