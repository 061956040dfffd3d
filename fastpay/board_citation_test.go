package fastpay

import (
	"math"
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// requireSubmits checks the payments that a validator submits to a chain without FIFO order. If want is empty, the
// closure must be incomplete.
func requireSubmits(t *testing.T, b *Board, what string, tx *Tx, want ...*Tx) {
	t.Helper()
	order, complete := b.PendingClosureBut(tx.ID(), math.MaxInt, nil)
	if got := b.ByNonce(order); complete != (len(want) > 0) || !slices.Equal(got, want) {
		t.Errorf("%s: complete is %t and %d payments are submitted, want %d", what, complete, len(got), len(want))
	}
}

// answerBalance answers the Board's question about a payer's balance, which it must have asked.
func (w *watcher) answerBalance(t *testing.T, tx *Tx, balance uint64) {
	t.Helper()
	asked := slices.ContainsFunc(w.Questions(10), func(q LaneQuestion) bool { return q.Lane == tx.Lane() && q.Balance })
	equal(t, "the balance is asked for", asked, true)
	w.ask()
	at := w.Finalized()
	w.NoteHolding(tx.Lane(), tx76.Holding{Nonce: w.chain.states[at.Number].lanes[tx.Lane()].nonce, Balance: *uint256.NewInt(balance)}, at)
}

func TestRefusedPaymentLeavesNoDebt(t *testing.T) {
	for _, when := range []string{"before the block", "after the block"} {
		n := newNetwork4(t)
		m := newModel(n, 1_100, 10)
		w := newWatcher(m)
		first := n.pay(t, 0, 3, 1)
		unfunded := n.pay(t, 1, 0, 1)
		stray := n.pay(t, 0, 2, 1, citing(unfunded))
		tx := n.pay(t, 0, 3, 5, on(first))
		noError(t, w.AddQC(n.qc(t, first)))
		noError(t, w.AddTx(unfunded))
		noError(t, m.mine(1, includes(first)))
		if when == "after the block" {
			w.follow(1)
		}
		noError(t, w.AddTx(stray))
		w.follow(1)
		noError(t, w.AddQC(n.qc(t, tx)))
		requireSubmits(t, w.Board, when, tx, tx)
		requireDeadline(t, w.Board, when, tx, tx.env.ValidBefore, true)
	}
}

// A payer with an ordinary account can have the chain execute a payment that no validator has seen, or a transfer with its
// memo. The next payment names it as prev and so certifies it, whatever it cites.
func TestExecutedPaymentCannotBlockItsLane(t *testing.T) {
	n := newNetwork4(t)
	forged := func(tx *Tx) effect {
		other := unsigned(n.envelope(0, 2, 1))
		other.id = tx.id
		return includes(other)
	}
	for name, c := range map[string]struct {
		cited           *Tx
		held, certified bool
		needsBalance    bool
	}{
		"unknown":               {cited: n.pay(t, 1, 0, 1), needsBalance: true},
		"refused":               {cited: n.pay(t, 1, 0, 1), held: true, needsBalance: true},
		"refused, to another":   {cited: n.pay(t, 1, 2, 1), held: true},
		"certified, to another": {cited: n.pay(t, 1, 2, 1, at(7, id(1))), held: true, certified: true},
	} {
		for _, execute := range []func(*Tx) effect{includes, forged} {
			m := newModel(n, 1_100, 10)
			w := newWatcher(m)
			w.follow(0)
			first := n.pay(t, 0, 3, 1, citing(c.cited))
			tx := n.pay(t, 0, 3, 5, on(first))
			if c.certified {
				noError(t, w.AddQC(n.qc(t, c.cited)))
			} else if c.held {
				noError(t, w.AddTx(c.cited))
			}
			noError(t, w.AddTx(first))
			noError(t, m.mine(1, execute(first)))
			w.follow(0)
			noError(t, w.AddQC(n.qc(t, tx)))
			if c.needsBalance {
				requireSubmits(t, w.Board, name+", before the balance is read", tx)
				w.follow(1)
				w.answerBalance(t, tx, 9)
			}
			requireSubmits(t, w.Board, name, tx, tx)
		}
	}
}

// Validators accept any parent whose slot is used, and nobody has to keep such a payment.
func TestEvictedParentCannotBlockAPayment(t *testing.T) {
	for balance, covered := range map[uint64]bool{5: true, 4: false} {
		n := newNetwork4(t)
		w := newWatcher(newModel(n, 1_100, balance))
		w.follow(0)
		tx := n.pay(t, 0, 3, 5, citing(n.pay(t, 1, 0, 1)))
		noError(t, w.AddQC(n.qc(t, tx)))
		requireSubmits(t, w.Board, "before the balance is read", tx)
		w.answerBalance(t, tx, balance)
		if covered {
			requireSubmits(t, w.Board, "covered", tx, tx)
		} else {
			requireSubmits(t, w.Board, "the parent is needed", tx)
		}
		equal(t, "nothing is fetched", w.Lack(tx.ID()).None(), covered)
	}
}

// The predecessors of a payment that needs an unknown credit are submitted, regardless of the order of queries.
func TestUncoveredPaymentDoesNotBlockItsPredecessor(t *testing.T) {
	n := newNetwork4(t)
	w := newWatcher(newModel(n, 1_100, 5))
	w.follow(0)
	first := n.pay(t, 0, 3, 5, citing(n.pay(t, 1, 0, 1)))
	second := n.pay(t, 0, 3, 1, on(first))
	noError(t, w.AddQC(n.qc(t, first)))
	noError(t, w.AddQC(n.qc(t, second)))
	requireSubmits(t, w.Board, "before the balance is read", second)
	w.answerBalance(t, first, 5)
	requireSubmits(t, w.Board, "uncovered", second)
	requireSubmits(t, w.Board, "covered", first, first)
}

// The balance covers a payment without its unknown credit, but not its successor, which cites nothing.
func TestCoveredPaymentDoesNotVouchForItsSuccessor(t *testing.T) {
	n := newNetwork4(t)
	w := newWatcher(newModel(n, 1_100, 5))
	w.follow(0)
	first := n.pay(t, 0, 3, 5, citing(n.pay(t, 1, 0, 1)))
	second := n.pay(t, 0, 3, 1, on(first))
	noError(t, w.AddQC(n.qc(t, first)))
	requireSubmits(t, w.Board, "before the balance is read", first)
	w.answerBalance(t, first, 5)
	requireSubmits(t, w.Board, "covered", first, first)
	noError(t, w.AddQC(n.qc(t, second)))
	_, complete, _ := w.CoveredClosure(second.ID(), 10)
	equal(t, "complete for a payee", complete, false)
	_, complete = w.PendingClosureBut(second.ID(), 10, func(id ID) bool { return id == first.ID() })
	equal(t, "complete for a validator that has submitted the predecessor", complete, false)
}

// After acceptance a payer reveals a cited credit whose own closure the payee cannot complete.
func TestVaultPayeeNeedsOnlyTheCreditsThatPay(t *testing.T) {
	p := newPayee(t)
	credit := p.n.pay(t, 0, 1, 8, noMaxFee, at(3, id(1)))
	tx := p.n.pay(t, 1, 2, 5, noMaxFee, citing(credit))
	p.receive(tx)
	p.requireClosure("before the balance is read", tx)
	p.answer(tx, 0, 5, false)
	p.requireClosure("with an unknown credit", tx, tx)
	p.receive(credit)
	p.requireClosure("with an incomplete credit", tx, tx)
}

// A payer executes more of its own payments than a payee searches, and withholds the credit that the first one cites.
func TestVaultPayeeKeepsACreditCitedFarBelow(t *testing.T) {
	p := newPayee(t)
	credit := p.n.pay(t, 1, 0, 8, noMaxFee)
	lane := certifiedLane(p.Board, p.n, p.n.pay(t, 0, 1, 1, noMaxFee, citing(credit)), MaxExecutedBelow+1)
	tx := p.n.pay(t, 0, 2, 8, noMaxFee, on(lane[len(lane)-1]))
	p.receive(credit)
	p.receive(tx)
	p.block(1, lane...)
	p.answer(tx, tx.Seq(), 0, false)
	p.answer(credit, 0, 8, false)
	p.requireClosure("after the block", tx, credit, tx)
}

// With one dishonest validator a payer can keep a predecessor from getting a QC, and fill its slot with refused payments.
func TestFullSlotTakesThePredecessorOfACertifiedPayment(t *testing.T) {
	n := newNetwork4(t)
	b := NewBoard(n.Rules, DefaultBoardLimits())
	for i := range b.limits.PerSlot {
		noError(t, b.AddTx(n.pay(t, 0, 3, 1, noted(byte(i+1)))))
	}
	first := n.pay(t, 0, 3, 1)
	tx := n.pay(t, 0, 3, 1, on(first))
	equal(t, "without a certified successor", b.AddTx(first), ErrBusy)
	noError(t, b.AddQC(n.qc(t, tx)))
	noError(t, b.AddTx(first))
	requireSubmits(t, b, "with one", tx, first, tx)
}

func TestStuckPaymentsAreWalkedOnce(t *testing.T) {
	n := newNetwork4(t)
	b := n.newBoard(nil)
	missing := n.pay(t, 0, 1, 1)
	lane := certifiedLane(b, n, n.pay(t, 0, 1, 1, on(missing)), 500)
	visits := 0
	for _, tx := range lane {
		_, complete := b.PendingClosureBut(tx.ID(), math.MaxInt, func(ID) bool { visits++; return false })
		equal(t, "complete", complete, false)
	}
	if visits > 2*len(lane) {
		t.Errorf("%d visits for %d stuck payments", visits, len(lane))
	}
	noError(t, b.AddTx(missing))
	equal(t, "closure once it is complete", len(first(b.PendingClosureBut(lane[len(lane)-1].ID(), math.MaxInt, nil))), len(lane)+1)
}
