//go:build e2e

package search

import "github.com/allegro-p2p/allegro/fastpay"

// afterEviction returns a peer that has evicted every payment that it may evict at a block, or nil if there is none.
func (s *search) afterEviction(e evidence, snapshot uint16) *peer {
	l, at, finished := &s.accounts.values[snapshot], s.snapshots[snapshot].Block(), false
	for i := range (e.promised | e.qcs).all() {
		p := s.payments[i]
		finished = finished || p.seq < l.nonce[p.from] || p.expiry <= l.tick
	}
	if !finished {
		return nil
	}
	limits, view := fastpay.DefaultBoardLimits(), fastpay.ChainView{Latest: at, Finalized: at}
	limits.PerSlot, limits.Settled = maxPayments, 0
	p := s.limitedPeer(limits)
	p.board.ApplyChain(view)
	p.receive(e)
	for a := range account(payers) {
		if p.board.NoteNonce(s.lane(a), uint64(l.nonce[a]), at); l.nonce[a] > 0 {
			last := s.outcome(a, l.nonce[a]-1, l.last[a])
			last.BlockNumber, last.BlockTime = at.Number, timeOf(0)
			p.board.NoteOutcome(last)
		}
	}
	for range 2 { // a payment stays for one update after its last change
		p.board.ApplyChain(view)
	}
	return p
}

// checkPlanAfterEviction checks that a wallet signs the same payment whether or not it has evicted finished ones.
func (s *search) checkPlanAfterEviction(k planKey, planned *fastpay.Tx) {
	p := s.afterEviction(k.evidence, k.snapshot)
	if p == nil {
		return
	}
	if tx, _, err := s.planOf(p, k); err != nil || tx != planned {
		s.violate("an eviction changes the next payment of a wallet with %s (refusal: %v)", s.describe(k.evidence), err)
	}
}
