package fastpay

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// followSenders is like follow for the outcomes of some senders. In every other block, those of unknown lanes are partial.
func (w *watcher) followSenders(finalized uint64, senders *tx76.Accounts) {
	view := ChainView{Latest: w.chain.head(), Finalized: w.chain.states[finalized].block, Senders: senders}
	for _, s := range w.chain.states[w.seen+1:] {
		view.Outcomes = append(view.Outcomes, s.outcomes...)
	}
	view.Outcomes = slices.DeleteFunc(view.Outcomes, func(o tx76.Outcome) bool { return !senders.Has(o.Sender) })
	for i, o := range view.Outcomes {
		view.Outcomes[i].Partial = !w.Holds(o.Slot().Lane) && o.BlockNumber%2 == 0
	}
	w.seen = w.chain.head().Number
	w.ApplyChain(view)
}

// readSkipped reads the nonces at skipped blocks, and returns a function that stores them.
func (w *watcher) readSkipped() (store func()) {
	nonces := make(map[LaneQuestion]uint64)
	for _, q := range w.Questions(100) {
		if q.Skipped != (Block{}) {
			nonces[q] = w.chain.states[q.Skipped.Number].lanes[q.Lane].nonce
		}
	}
	return func() {
		for q, nonce := range nonces {
			w.NoteSkippedNonce(q.Lane, nonce, q.Skipped)
		}
	}
}

// readMissed stores the outcomes of a lane's missed slots.
func (w *watcher) readMissed(l Lane) {
	for _, s := range w.chain.states {
		for _, o := range s.outcomes {
			if o.Sender == l.Sender && slices.Contains(w.MissedSlots(l), o.Nonce) {
				w.NoteOutcome(o)
			}
		}
	}
}

// Payments, skipped blocks, reorgs and late answers occur in any order. A payment is always unread or in the chain's stage, and
// one round of answers reads it without waiting for finality.
func TestSkippedBlocksHideNoOutcome(t *testing.T) {
	n := newNetwork4(t)
	txs := []*Tx{n.pay(t, 0, 1, 1)}
	for range 5 {
		txs = append(txs, n.pay(t, 0, 1, 1, on(txs[len(txs)-1])))
	}
	var qcs []*QC
	for _, tx := range txs {
		qcs = append(qcs, n.qc(t, tx))
	}
	lane := txs[0].Lane()
	for seed := range uint64(2_000) {
		random, m := rand.New(rand.NewPCG(seed, 1)), newModel(n, 1_100, 20)
		w := newWatcher(m)
		w.follow(0)
		nonce := func() uint64 { return m.states[m.head().Number].lanes[lane].nonce }
		check := func(mayBeUnread bool) {
			for _, tx := range txs {
				if !w.Proved(tx.id) || mayBeUnread && w.Unread(tx.id) {
					continue
				}
				if executed := tx.Seq() < nonce(); w.Unread(tx.id) || w.Stage(tx.id).Executed() != executed || !executed && w.lanes[tx.lane].nonce != nonce() {
					t.Fatalf("seed %d: slot %d is %s and unread=%t, at nonce %d", seed, tx.Seq(), w.Stage(tx.id), w.Unread(tx.id), nonce())
				}
			}
		}
		store := func() {}
		for step := range 25 {
			final, head := w.Finalized().Number, m.head().Number
			switch random.IntN(8) {
			case 0:
				if qc := qcs[random.IntN(len(qcs))]; !w.Proved(qc.tx.id) {
					noError(t, w.AddQC(qc))
				}
			case 1, 2:
				if next := int(nonce()); next < len(txs) && random.IntN(3) > 0 {
					noError(t, m.mine(1, includes(txs[next])))
				} else {
					noError(t, m.mine(1))
				}
				m.states[head+1].block.Hash[0] = byte(step) // differs from a block that it replaces
				w.followSenders(final+random.Uint64N(3)/2, []*tx76.Accounts{nil, tx76.NewAccounts(), tx76.NewAccounts(lane.Sender)}[random.IntN(3)])
			case 3:
				if head > final {
					w.revert(final + 1 + random.Uint64N(head-final))
				}
			case 4:
				w.ask()
			case 5:
				store = w.readSkipped()
			case 6:
				store()
			case 7:
				w.readMissed(lane)
			}
			check(true)
		}
		w.ask()
		w.readSkipped()()
		w.readMissed(lane)
		check(false)
	}
}

func TestSkippedLaneChangesWhenItIsRead(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 20)
	w, tx := newWatcher(m), n.pay(t, 0, 1, 10)
	noError(t, m.mine(5))
	w.followSenders(0, tx76.NewAccounts())
	noError(t, w.AddQC(n.qc(t, tx)))
	w.ask()

	w.NoteSkippedNonce(tx.Lane(), MaxExecutedBelow+1, m.head())
	equal(t, "missed slots beyond the limit", len(w.MissedSlots(tx.Lane())), 0)
	equal(t, "unread", w.Unread(tx.ID()), true)

	version := w.Version()
	w.readSkipped()()
	equal(t, "unread", w.Unread(tx.ID()), false)
	equal(t, "changed", w.Version() > version, true)

	_, ok := w.Senders(0)
	equal(t, "senders within a limit of 0", ok, false)
	senders, _ := w.Senders(1)
	noError(t, m.mine(5))
	w.followSenders(0, tx76.NewAccounts(senders...))
	equal(t, "unread after a block that covers the senders", w.Unread(tx.ID()), false)
}
