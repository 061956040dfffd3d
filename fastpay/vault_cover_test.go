package fastpay

import (
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// payee is a Board in a vault network, for which the test plays the chain node.
type payee struct {
	*Board
	t    *testing.T
	n    *network
	lags bool // further blocks are not final
}

func newPayee(t *testing.T) payee {
	n := newVaultNetwork(t)
	p := payee{Board: n.newBoard(nil), t: t, n: n}
	p.block(1_100)
	return p
}

// block executes payments in a block, some seconds after the last.
func (p payee) block(seconds uint64, txs ...*Tx) {
	at := Block{Number: p.Latest().Number + 1, Time: p.Latest().Time + seconds}
	view := ChainView{Latest: at, Finalized: at}
	if p.lags {
		view.Finalized = p.Finalized()
	}
	for _, tx := range txs {
		u := slotUse{block: &at, payment: tx}
		view.Outcomes = append(view.Outcomes, u.outcome(&laneRecords{lane: tx.Lane()}, p.n.c, tx.Seq()))
	}
	p.ApplyChain(view)
}

// answer reports the balance of a payment's payer, which the Board must have asked for.
func (p payee) answer(tx *Tx, nonce, balance uint64, exiting bool) {
	p.t.Helper()
	equal(p.t, "asked", slices.ContainsFunc(p.Questions(10), func(q LaneQuestion) bool { return q.Lane == tx.Lane() }), true)
	p.NoteNonce(tx.Lane(), nonce, p.Finalized())
	p.NoteHolding(tx.Lane(), tx76.Holding{Nonce: nonce, Balance: *uint256.NewInt(balance), Exiting: exiting}, p.Finalized())
}

func (p payee) receive(tx *Tx) {
	p.t.Helper()
	noError(p.t, p.AddTx(tx))
	for _, votes := range p.n.ballots(p.t, tx.ID()) {
		p.AddBatch(votes)
	}
}

// requireClosure checks the closure that the payee may rely on. If want is empty, the payee must wait.
func (p payee) requireClosure(what string, tx *Tx, want ...*Tx) {
	p.t.Helper()
	order, complete, unread := p.CoveredClosure(tx.ID(), 10)
	if !complete || unread {
		order = nil
	}
	if !slices.Equal(order, want) {
		p.t.Errorf("%s: the closure has %d payments, want %d", what, len(order), len(want))
	}
}

func TestCoverLeadsToAnUncitedCredit(t *testing.T) {
	p := newPayee(t)
	credit := p.n.pay(t, 0, 1, 8, noMaxFee)
	first := p.n.pay(t, 1, 3, 1, noMaxFee, citing(credit))
	second := p.n.pay(t, 1, 3, 1, noMaxFee, on(first))
	tx := p.n.pay(t, 1, 2, 11, noMaxFee, on(second))
	p.block(1, first, second)
	p.receive(tx)
	p.answer(tx, 2, 3, false)
	for _, next := range []*Tx{second, first, credit} {
		p.requireClosure("while money is missing", tx)
		equal(t, "what is asked for", slices.Equal(p.Lack(tx.ID()).IDs, []ID{next.ID()}), true)
		p.receive(next)
	}
	p.requireClosure("before the credit's payer is read", tx)
	p.answer(credit, 0, 8, false)
	p.requireClosure("at last", tx, credit, tx)
	equal(t, "nothing lacks", p.Lack(tx.ID()).None(), true)
}

func TestCoverRereadsABalanceOnlyWhenItMayBeTooLow(t *testing.T) {
	for name, c := range map[string]struct {
		balance, seconds uint64
		exiting, again   bool
	}{
		"enough is left":             {balance: 10, seconds: 1},
		"too little is left":         {balance: 9, seconds: 1, again: true},
		"an exit is under way":       {balance: 10, seconds: 1, exiting: true, again: true},
		"there was time for an exit": {balance: 10, seconds: newVaultNetwork(t).MaxLife(), again: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPayee(t)
			first := p.n.pay(t, 1, 2, 3, noMaxFee)
			unheard := p.n.pay(t, 1, 3, 3, noMaxFee, on(first))
			tx := p.n.pay(t, 1, 2, 4, noMaxFee, on(unheard), until(1_200+c.seconds))
			p.receive(first)
			p.answer(first, 0, c.balance, c.exiting)
			p.requireClosure("the first", first, first)
			p.block(c.seconds, first, unheard)
			p.receive(tx)
			if c.again {
				p.requireClosure("before the node has answered", tx)
				p.answer(tx, 2, 4, false)
			}
			p.requireClosure("the next", tx, tx)
			equal(t, "questions", len(p.Questions(10)), 0)
		})
	}
}

// The balance at the payee's final block covers a payment. If the payer can have exited since, the validators may have
// counted a credit instead, whose QC the payee lacks.
func TestCoverDoesNotRelyOnABalanceThatMayHaveLeft(t *testing.T) {
	for name, c := range map[string]struct {
		exiting    bool
		pastMaxAge uint64
	}{"no exit is possible": {}, "an exit is pending": {exiting: true}, "there is time for a whole exit": {pastMaxAge: 1}} {
		p := newPayee(t)
		tx := p.n.pay(t, 1, 2, 5, noMaxFee, citing(p.n.pay(t, 0, 1, 5, noMaxFee)), until(p.Finalized().Time+p.n.MaxLife()+c.pastMaxAge))
		p.receive(tx)
		p.requireClosure("before the balance is read", tx)
		p.answer(tx, 0, 5, c.exiting)
		p.requireClosure(name, tx, tx) // the payee can still try to settle it
		equal(t, name, p.MayExit([]*Tx{tx}), c.exiting || c.pastMaxAge > 0)
	}
}

func TestCoverCountsNoPayout(t *testing.T) {
	p := newPayee(t)
	payout := p.n.pay(t, 0, 1, 8, noMaxFee, func(e *Envelope) { e.Payout = true })
	tx := p.n.pay(t, 1, 2, 8, noMaxFee, citing(payout))
	p.receive(payout)
	p.receive(tx)
	p.answer(payout, 0, 8, false)
	p.answer(tx, 0, 7, false)
	p.requireClosure("with money that has left", tx)
}

// The payer has 5 and a credit of 8, and spends 6 in a block that is not final. The credit counts exactly once.
func TestCoverCountsCreditsSinceTheReading(t *testing.T) {
	for amount, covered := range map[uint64]bool{7: true, 8: false} {
		p := newPayee(t)
		p.lags = true
		credit := p.n.pay(t, 0, 1, 8, noMaxFee)
		first := p.n.pay(t, 1, 3, 6, noMaxFee, citing(credit))
		tx := p.n.pay(t, 1, 2, amount, noMaxFee, on(first), citing(credit))
		for _, received := range []*Tx{credit, first, tx} {
			p.receive(received)
		}
		p.answer(tx, 0, 5, false)
		p.block(1, credit, first)
		_, complete, unread := p.CoveredClosure(tx.ID(), 10)
		equal(t, "covered", complete && !unread, covered)
	}
}
