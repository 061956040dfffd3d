package simulator

import (
	"slices"
	"time"
)

// The checkers in this file look for submissions that honest peers should have made. They require mu.

// waitsForNothing reports whether all payments on which a payment may depend were executed well before a time.
func (w *world) waitsForNothing(p *payment, at time.Time) bool {
	return !slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true })[1:], w.pendingAt(at.Add(-2*time.Second))) &&
		(p.Seq == 0 || !w.slotFreeAt(p.Sender, p.Seq-1, at.Add(-2*time.Second)))
}

// missedFirstTurn describes how nobody has submitted a payment at once, or returns "". It applies if each validator
// either works or has been off for long enough that the others know it.
func (w *world) missedFirstTurn(p *payment) string {
	var ready time.Time
	from, to := p.seen.Add(-silenceNoticed), p.seen.Add(5*time.Second)
	for _, h := range p.epoch.members {
		switch {
		case h.sound(from, to) && h.rolledBack.IsZero() && isBefore(p.proved[h], to.Add(-time.Second)):
			ready = latest(ready, p.proved[h])
		case h.dishonest || h.ran(from, to):
			return ""
		}
	}
	due := ready.Add(800 * time.Millisecond)
	if ready.IsZero() || len(w.epochs) > 1 || !w.waitsForNothing(p, p.seen) || !w.pendingAt(due)(p) ||
		len(p.submissions) > 0 && !p.submissions[0].at.After(due) {
		return ""
	}
	return "was not submitted in its first turn"
}

// missedUrgency describes how a validator has not submitted a payment when it became urgent, or returns "".
func (w *world) missedUrgency(p *payment) string {
	urgent := timeOf(p.ValidBefore).Add(-w.urgency())
	from, due := urgent.Add(-2*w.blockTime-time.Second), urgent.Add(2*time.Second) // nothing is resent within a turn
	if due.After(time.Now()) || !w.pendingAt(due)(p) || !w.waitsForNothing(p, from) {
		return ""
	}
	for _, h := range p.epoch.members {
		sent := func(s *submission) bool { return s.host == h && s.at.After(from) && s.at.Before(due) }
		if isBefore(p.proved[h], urgent) && h.awake(p.seen, due) && h.rolledBack.IsZero() &&
			!w.chain.periods(addressOf(h.account), penniless).touch(w.began, due) && !slices.ContainsFunc(p.submissions, sent) {
			return "was not submitted by " + h.name + " when it became urgent"
		}
	}
	return ""
}

// missedResend describes how a validator, in a payment's first turn, has filled the gap below it without sending it again,
// or returns "". The node may have dropped the payment meanwhile.
func (w *world) missedResend(p *payment) string {
	prev := w.payments.byID[p.Prev]
	isCited := func(q *payment) bool {
		return q.Sender != p.Sender && slices.Contains(w.ancestors(q, w.pendingAt(p.seen)), p)
	}
	if prev == nil || len(p.submissions) == 0 || len(w.epochs) > 1 {
		return ""
	}
	first := p.submissions[0]
	tries := slices.DeleteFunc(slices.Clone(prev.submissions), func(s *submission) bool { return s.boot != first.boot || s.request < first.request })
	if !first.accepted || len(tries) < 2 || tries[0].accepted || tries[0].request != first.request {
		return ""
	}
	due := tries[1].at.Add(1200 * time.Millisecond)
	resent := func(s *submission) bool { return s.boot == first.boot && !s.at.After(due) }
	if first.host.wallet != nil || !tries[1].accepted || !due.Before(p.proved[first.host].Add(2*w.blockTime)) || !w.pendingAt(due)(p) ||
		isBefore(first.boot.to, due) || slices.ContainsFunc(p.submissions[1:], resent) || slices.ContainsFunc(w.payments.all, isCited) {
		return ""
	}
	return "was not sent again by " + first.host.name + ", whose node had refused its predecessor"
}

// missedPush describes how a payee has not given a validator the QC of a payment that was late, or that it has paid to
// settle, or returns "".
func (w *world) missedPush(p *payment) string {
	if p.accepted.IsZero() || len(w.epochs) > 1 || !w.waitsForNothing(p, p.accepted) {
		return ""
	}
	payee, due := w.hosts[w.names[p.Recipient]], p.accepted.Add(max(5*time.Second, w.blocks(3))+w.blocks(2)+2*time.Second)
	if i := slices.IndexFunc(p.submissions, func(s *submission) bool { return s.host == payee }); i >= 0 {
		w.result.counts["payments submitted by their payee"]++
		due = p.submissions[i].at.Add(2 * time.Second)
	} else if due.After(time.Now()) || !w.pendingAt(due)(p) {
		return ""
	}
	occupies := func(q *payment) bool { // a push waits for validators that are down, and no other starts meanwhile
		return q != p && q.Recipient == p.Recipient && isBefore(q.accepted, due) &&
			w.pendingAt(latest(q.accepted.Add(3*time.Second), p.accepted.Add(-silenceNoticed)))(q)
	}
	mayBeDown := func(h *host) bool { return h.impaired.touch(p.accepted.Add(-silenceNoticed), due) }
	if !payee.awake(p.accepted, due) || slices.ContainsFunc(p.epoch.members, mayBeDown) && slices.ContainsFunc(w.payments.all, occupies) {
		return ""
	}
	for _, h := range p.epoch.members {
		// Honest validators usually obtain the QC from each other, so an omission shows more often at a dishonest one.
		pushed, connected := p.pushed[h]
		if h.awake(p.accepted, due) && !isBefore(p.proved[h], due) ||
			connected && payee.awake(p.seen, due) && !h.impaired.touch(p.seen, due) && !isBefore(pushed, due) {
			return "was late, but its payee did not send the QC to " + h.name
		}
	}
	return ""
}
