package fastpay

import "testing"

// A payee deducts the fee of an executed payment from its payer's balance, even if it has never seen that payment.
func TestCoverCountsTheFeeOfAnUnknownPayment(t *testing.T) {
	for balance, enough := range map[uint64]bool{16: true, 15: false} {
		n := newVaultNetwork(t).charging(t, feesOf(2, 0))
		p := payee{Board: n.newBoard(nil), t: t, n: n}
		p.block(1_100)
		first := n.pay(t, 1, 2, 3, noMaxFee, paying(2))
		unheard := n.pay(t, 1, 3, 3, noMaxFee, paying(2), on(first))
		tx := n.pay(t, 1, 2, 4, noMaxFee, paying(2), on(unheard))
		p.receive(first)
		p.answer(first, 0, balance, false)
		p.block(1, first, unheard)
		p.receive(tx)
		if enough {
			p.requireClosure("the balance covers three amounts and fees", tx, tx)
		} else {
			p.requireClosure("the balance is one unit short", tx)
		}
	}
}

// The log keeps the fee of a payment that used another payment's slot.
func TestLogKeepsTheVaultFee(t *testing.T) {
	n := newVaultNetwork(t).charging(t, feesOf(2, 0))
	p := payee{Board: n.newBoard(nil), t: t, n: n}
	p.KeepLog()
	p.block(1_100)
	loser := n.pay(t, 1, 2, 3, noMaxFee, paying(2))
	p.receive(loser)
	p.block(1, n.pay(t, 1, 3, 3, noMaxFee, paying(7)))

	restored := n.newBoard(nil)
	noError(t, restored.Restore(p.TakeLog(nil), new(Restored)))
	outcome, _ := restored.Outcome(loser.ID())
	equal(t, "fee", outcome.VaultFee.Uint64(), 7)
}
