package fastpay

import "testing"

// newAccountPayee returns a payee in a network of ordinary accounts.
func newAccountPayee(t *testing.T) payee {
	n := newNetwork4(t)
	p := payee{Board: n.newBoard(nil), t: t, n: n}
	p.block(1_100)
	return p
}

// requireCredit checks the result of [Board.NeedsCredit].
func (p payee) requireCredit(what string, tx *Tx, needs, unread bool) {
	p.t.Helper()
	gotNeeds, gotUnread := p.NeedsCredit(tx.ID())
	equal(p.t, what, [2]bool{gotNeeds, gotUnread}, [2]bool{needs, unread})
}

func TestKnownHistoryWithoutCreditsNeedsNoBalance(t *testing.T) {
	p := newAccountPayee(t)
	first := p.n.pay(t, 0, 1, 1)
	second := p.n.pay(t, 0, 1, 1, on(first))
	p.receive(first)
	p.receive(second)
	p.requireCredit("pending predecessor", second, false, false)
	p.block(1, first)
	p.requireCredit("executed predecessor", second, false, false)
}

func TestCitedCreditIsNeededUntilABlockHasIt(t *testing.T) {
	p := newAccountPayee(t)
	credit := p.n.pay(t, 0, 1, 8)
	covered := p.n.pay(t, 1, 2, 5, citing(credit))
	tx := p.n.pay(t, 1, 2, 1, on(covered))
	for _, each := range []*Tx{credit, covered, tx} {
		p.receive(each)
	}
	p.requireCredit("before the balance is read", covered, true, true)
	p.answer(covered, 0, 5, false)
	p.requireCredit("within the balance", covered, false, false)
	p.requireCredit("above the balance", tx, true, false)
	p.block(1)
	p.requireCredit("with an old balance", covered, false, true)
	p.lags = true
	p.block(1, credit)
	p.requireCredit("after the credit", tx, false, false)
}

// A block that is not final has executed a credit, and the payment that cites it. The next payment spends the rest.
func TestCreditOfAnExecutedPredecessorCounts(t *testing.T) {
	p := newAccountPayee(t)
	credit, unknown := p.n.pay(t, 0, 1, 8), p.n.pay(t, 1, 3, 1)
	p.block(1, unknown)
	first := p.n.pay(t, 1, 3, 6, on(unknown), citing(credit))
	rest := p.n.pay(t, 1, 2, 7, on(first))
	more := p.n.pay(t, 1, 2, 1, on(rest))
	for _, each := range []*Tx{credit, first, rest, more} {
		p.receive(each)
	}
	p.requireCredit("before the balance is read", rest, true, true)
	p.answer(rest, 1, 5, false)
	p.lags = true
	p.block(1, credit, first)
	p.requireCredit("within the credit", rest, false, false)
	p.requireCredit("above the credit", more, true, false)
}

// The payee has never seen the executed predecessor that cites the credit.
func TestUncitedCreditIsNeeded(t *testing.T) {
	p := newAccountPayee(t)
	first := p.n.pay(t, 1, 3, 1, citing(p.n.pay(t, 0, 1, 8)))
	tx := p.n.pay(t, 1, 2, 11, on(first))
	p.block(1, first)
	p.receive(tx)
	p.requireCredit("before the balance is read", tx, true, true)
	p.answer(tx, 1, 9, false)
	p.requireCredit("without the credit", tx, true, false)
	p.block(1)
	p.requireCredit("at a later block", tx, true, true)
	p.answer(tx, 1, 17, false)
	p.requireCredit("with the credit", tx, false, false)
	p.block(1)
	p.requireCredit("with an old balance", tx, false, false)
}

func TestPaymentIsSharedByAllVotesOrAConfirmation(t *testing.T) {
	p := newAccountPayee(t)
	first := p.n.pay(t, 0, 1, 1)
	second := p.n.pay(t, 0, 1, 1, on(first))
	third := p.n.pay(t, 0, 1, 1, on(second))
	shared := func() [3]bool { return [3]bool{p.Shared(first.ID()), p.Shared(second.ID()), p.Shared(third.ID())} }
	for _, tx := range []*Tx{first, second, third} {
		noError(t, p.AddQC(p.n.qc(t, tx)))
	}
	equal(t, "with a quorum", shared(), [3]bool{})
	noError(t, p.AddCertificate(p.n.vote(t, 3, second)))
	equal(t, "with all votes for the second", shared(), [3]bool{true, true, false})
	p.NoteShared(third.ID())
	equal(t, "after a confirmation", shared(), [3]bool{true, true, true})
}
