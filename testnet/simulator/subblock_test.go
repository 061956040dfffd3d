package simulator

import (
	"slices"
	"time"
)

// The checkers in this file apply to networks with sub-block lanes. They require mu.

// homeOf returns the only validator that can settle a payment.
func homeOf(p *payment) *host { return p.epoch.members[p.Lane().Home(p.epoch.committee, 0)] }

// subBlockFault returns a rule for sub-block lanes that forbids a validator's transaction, or "".
func (w *world) subBlockFault(s *submission) string {
	p, h := s.payments[0], s.host
	switch {
	case homeOf(p) != h:
		return "its home is " + homeOf(p).name
	case s.height == s.boot.height && !w.hasNodeFaults(h.name):
		return "it has seen no block since its start"
	}
	for _, id := range p.Parents {
		if parent := w.payments.byID[id]; parent != nil && w.isHonestPayment(p) && w.isHonestPayment(parent) && homeOf(parent) != h &&
			w.chain.executed[id] != nil && w.pendingAt(s.at)(parent) && isBefore(parent.proved[h], s.at) {
			return "its parent has another home and no receipt"
		}
	}
	waiting, taken, most := make(map[*payment]bool), make(map[time.Time]int), 1
	for _, q := range w.payments.all {
		if homeOf(q) == h && !w.pendingAt(s.at)(q) {
			block := w.chain.lanes[q.Sender][q.Seq].at
			taken[block]++
			most = max(most, taken[block])
		}
	}
	for _, e := range append(s.earlier(h.submissions), s) {
		if q := e.payments[0]; w.pendingAt(s.at)(q) && timeOf(q.ValidBefore).After(s.at) && e.height == s.height {
			waiting[q] = true
		}
	}
	if len(waiting) > most+1 {
		return "more payments wait than one above the most that a block has taken"
	}
	return w.transactionFault(s)
}

// homeCanSettle reports whether a payment waited for nothing, and its home validator had neither a fault nor another
// payment to settle. Otherwise the payment may expire, so no payee accepts one at CERTIFIED.
func (w *world) homeCanSettle(p *payment) bool {
	home, expiry := homeOf(p), timeOf(p.ValidBefore)
	competes := func(q *payment) bool {
		return q != p && homeOf(q) == home && q.isCertifiable() && w.pendingAt(p.seen)(q) && q.seen.Before(expiry)
	}
	return w.wealthy() && w.waitsForNothing(p, p.seen) && home.sound(p.seen, expiry) && !slices.ContainsFunc(w.payments.all, competes)
}

// buildsOnBurnedSlot reports whether a payment depends on one whose slot a sub-block has used without executing it, because
// the sponsor was emptied after the submission (section 4.7). Validators vote at an earlier block until that one is final.
func (w *world) buildsOnBurnedSlot(p *payment) bool {
	return w.inSubBlocks() && slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true }), func(a *payment) bool {
		if w.chain.executed[a.id] != nil || a.Seq >= w.chain.nonce(a.Sender) {
			return false
		}
		used, empty := w.chain.lanes[a.Sender][a.Seq].at, w.chain.periods(addressOf(homeOf(a).account), penniless)
		wasFunded := func(s *submission) bool { return s.accepted && !empty.cover(s.at.Add(-time.Nanosecond), used) }
		return time.Since(used) <= w.viewLag() && empty.cover(used, used) && slices.ContainsFunc(a.submissions, wasFunded)
	})
}
