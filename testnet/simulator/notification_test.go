package simulator

import (
	"slices"
	"time"
)

const checkNotification = "wallets are notified promptly"

// hedge is the time after which a wallet gives up on a silent validator and asks the next one.
const hedge = 300 * time.Millisecond

// checkNotifications checks that the wallets of a payment's accounts have its QC soon after a quorum has voted, and that the
// payee then accepts it unless section 10 gives it a reason to wait.
func (w *world) checkNotifications() {
	// Refreshes and resubmissions take a second, so a payment that needs one exceeds this bound.
	bound := hedge + 5*w.roundTrip
	w.locked(func() {
		for _, p := range w.payments.all {
			voted, found := w.reliableQuorum(p, bound)
			if !found {
				continue
			}
			payer, payee := w.hosts[w.names[p.Sender]], w.hosts[w.names[p.Recipient]]
			for _, h := range []*host{payer, payee} {
				if h == nil || h.wallet == nil || !h.reliable(p.seen, voted.Add(bound)) {
					continue
				}
				w.result.counts["QCs that were due at a wallet"]++
				if !isBefore(p.proved[h], voted.Add(bound)) {
					w.failLocked(checkNotification, "%s had no QC for %s after %s", h.name, w.describe(p), bound)
				}
			}
			due := voted.Add(bound + w.fetchTime(p))
			if payee == nil || payee.wallet == nil || !w.isAcceptable(p, payee, due) {
				continue
			}
			w.result.counts["acceptances that were due at CERTIFIED"]++
			if !isBefore(p.ordered, due) {
				w.failLocked(checkNotification, "%s had not accepted %s after %s", payee.name, w.describe(p), due.Sub(voted))
			}
		}
	})
}

// The methods below require mu.

// reliable reports whether a host has had no fault, its own disk and a connected quorum during a period that has passed.
func (h *host) reliable(from, to time.Time) bool {
	return to.Before(time.Now()) && h.awake(from, to) && !h.stranded.touch(from, to) && h.rolledBack.IsZero()
}

// reliableQuorum returns when a quorum had voted for a payment, of validators that stayed reliable for some more time. It
// finds none during a flood, or before all wallets can have received a new committee.
func (w *world) reliableQuorum(p *payment, more time.Duration) (at time.Time, found bool) {
	if p.forged || p.epoch != w.epochs[0] && p.seen.Before(timeOf(p.epoch.committee.Start()).Add(w.viewLag())) {
		return at, false
	}
	votes := make([]time.Time, len(p.epoch.members))
	for i, h := range p.epoch.members {
		votes[i] = p.holders[i][h]
	}
	for _, at := range slices.SortedFunc(slices.Values(votes), time.Time.Compare) {
		counts := func(i int) bool {
			return !votes[i].IsZero() && !votes[i].After(at) && p.epoch.members[i].reliable(p.seen, at.Add(more))
		}
		if isQuorum(p.epoch.committee, counts) {
			return at, !w.isFlooded(p.seen, at.Add(more))
		}
	}
	return at, false
}

// fetchTime returns how long a payee may need to fetch the pending payments that a payment depends on.
func (w *world) fetchTime(p *payment) time.Duration {
	step := w.roundTrip
	for _, h := range p.epoch.members {
		if !h.awake(p.seen, p.seen) {
			step += hedge
		}
	}
	return step * time.Duration(len(w.ancestors(p, w.pendingAt(p.seen.Add(-w.viewLag()))))-1)
}

// isAcceptable reports whether a payee has had no reason to wait with a certified payment until a time.
func (w *world) isAcceptable(p *payment, payee *host, until time.Time) bool {
	hinders := func(a *payment) bool {
		mayBeNeededCredit := !w.inVault() && a.Sender != p.Sender && w.pendingAt(p.seen.Add(-w.viewLag()))(a)
		return mayBeNeededCredit || w.chain.executed[a.id] == nil
	}
	return payee.wallet.policy == "certified" && payee.reliable(p.seen, until) && p.Sender != p.Recipient && w.isHonestPayment(p) &&
		!w.inSubBlocks() && w.wealthy() && !w.has(kindEmptied) && !w.mayBeVoid(p) && !w.mayLackHistory(payee) &&
		timeOf(p.ValidBefore).Sub(until) > w.leastMargin(payee.wallet.policy, p) &&
		!slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true }), hinders)
}
