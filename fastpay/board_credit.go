package fastpay

import "slices"

// NeedsCredit reports whether a pending payment between ordinary accounts may need money that no block has delivered to
// its payer. Anyone can submit such a payment too early, and it then reverts. A vault skips it instead, so there the
// result is always false.
//
// needs relies on the last balance that was read. unread reports that a payee must await the current one before it accepts
// the payment. That balance is then among the [Board.Questions].
func (b *Board) NeedsCredit(id ID) (needs, unread bool) {
	rec := b.records[id]
	if rec == nil || rec.committee.traits.slotsReserved {
		return false, false
	}
	cites, whole := b.citesOpenCredit(rec)
	if whole && !cites {
		return false, false // validators can have counted only the balance
	}
	h := rec.lane.holding
	needs = h == nil || !b.holdingCovers(rec)
	// A payer that cites a credit may have spent an older balance outside the network.
	if unread = h == nil || (needs || cites) && h.at.Number < b.chain.finalized.Number; unread {
		b.askHolding(rec.lane)
	}
	return needs, unread
}

// citesOpenCredit reports whether a payment or a stored predecessor cites a payment that is not known to be settled. If
// none does, whole reports that no predecessor in the payment's generation is missing.
func (b *Board) citesOpenCredit(rec *record) (cites, whole bool) {
	top, uncited := rec, true
	for executed := 0; rec != nil && executed <= MaxExecutedBelow; rec = rec.lane.predecessor(rec) {
		for _, id := range rec.tx.env.Parents {
			if q := b.records[id]; q == nil || !q.settled() {
				return true, false
			}
			uncited = false
		}
		if rec.uncited || rec.tx.env.Seq == 0 || opensGeneration(rec.tx) {
			top.uncited = uncited // the walk for its successor ends here
			return false, true
		}
		if rec.slotUsed() {
			executed++
		}
	}
	return false, false
}

// holdingCovers reports whether the holding of a payment's lane pays for the payment and its predecessors.
func (b *Board) holdingCovers(rec *record) bool {
	var payer flow
	h, c := rec.lane.holding, closure{board: b, done: make(visited)}
	for ; rec != nil; rec = rec.lane.predecessor(rec) {
		payer.out.Add(&payer.out, new(rec.tx.env.Debit()))
		c.countArrived(&payer, rec)
		if rec.tx.env.Seq == h.Nonce {
			break
		}
	}
	// The holding includes the debits of lower slots, but a credit that they cite may have arrived after it was read.
	for searched := 0; rec != nil && searched <= MaxExecutedBelow; searched++ {
		if payer.covered(h) {
			return true
		}
		if rec = rec.lane.predecessor(rec); rec != nil {
			c.countArrived(&payer, rec)
		}
	}
	return false
}

// Penniless reports whether a payer's balance in a snapshot is below the debit of a payment, and the payment depends on no
// promised or certified payment that the snapshot's block has yet to execute. Anybody can sign such payments for free. Only
// a change of the account, or a new vote or QC, can make one valid.
func (b *Board) Penniless(tx *Tx, snap *Snapshot) bool {
	account, known := snap.Account(tx.lane)
	if debit := tx.Debit(); !known || !account.Balance.Lt(&debit) {
		return false
	}
	pending := func(id ID) bool {
		rec := b.records[id]
		return rec != nil && rec.protected() && (!rec.final || rec.usedAfter(snap.block.Number))
	}
	return !pending(tx.env.Prev) && !slices.ContainsFunc(tx.env.Parents, pending)
}
