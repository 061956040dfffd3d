package simulator

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/p2p"
)

const checkNotification = "wallets are notified promptly"

const (
	// hedge is the time after which a wallet gives up on a silent validator and asks the next one.
	hedge = 300 * time.Millisecond
	// gossipRound allows for the round in which a validator collects votes before it gossips them.
	gossipRound = 200 * time.Millisecond
)

// checkNotifications checks that each step of a payment reaches the wallets and the aggregator promptly. It must follow
// [world.checkMessages], because a message is recorded only when the slow receiver gets it.
func (w *world) checkNotifications() {
	// Refreshes and resubmissions take a second, so a payment that needs one exceeds this bound.
	bound := hedge + 5*w.roundTrip
	aggregators := w.honest(p2p.RoleAggregator)
	w.locked(func() {
		for _, p := range w.payments.all {
			voted, found := w.reliableQuorum(p, bound)
			if !found {
				continue
			}
			payer, payee := w.hosts[w.names[p.Sender]], w.hosts[w.names[p.Recipient]]
			for _, h := range []*host{payer, payee} {
				if h != nil && h.wallet != nil {
					w.requireQC(h, p, voted, bound)
				}
			}
			for _, h := range aggregators {
				if h.ran(p.seen, p.seen) {
					w.requireQC(h, p, voted, bound+gossipRound)
				}
			}
			if payee != nil && payee.wallet != nil && payee != payer {
				w.requireEarlyAcceptance(payee, p, voted, bound+w.fetchTime(p))
				w.requireBlockMessages(payee, p, voted, bound+w.headLag(payee))
			}
		}
	})
}

// The methods below require mu.

// requireQC checks that a peer has a payment's QC soon after a quorum has voted.
func (w *world) requireQC(h *host, p *payment, voted time.Time, bound time.Duration) {
	if h.reliable(p.seen, voted.Add(bound)) {
		w.requireWithin(h, p, "QC", p.proved[h], voted, bound)
	}
}

// requireEarlyAcceptance checks that a payee accepts a certified payment unless section 10 gives it a reason to wait.
func (w *world) requireEarlyAcceptance(payee *host, p *payment, voted time.Time, bound time.Duration) {
	if w.isAcceptable(p, payee, voted.Add(bound)) {
		w.requireWithin(payee, p, "acceptance at CERTIFIED", p.ordered, voted, bound)
	}
}

// requireBlockMessages checks that a payee accepts an executed payment soon after the block that its policy requires, and
// reports it as final soon after the final block.
func (w *world) requireBlockMessages(payee *host, p *payment, voted time.Time, bound time.Duration) {
	if w.chain.executed[p.id] == nil || w.mayLackHistory(payee) {
		return
	}
	required := w.chain.lanes[p.Sender][p.Seq].at
	final := required.Add(time.Duration(w.finalityLag) * w.blockTime)
	if w.halts.touch(required, final.Add(time.Second)) {
		return
	}
	if payee.wallet.policy == "finalized" {
		required = final
	}
	if from := latest(required, voted); payee.reliable(p.seen, from.Add(bound)) {
		w.requireWithin(payee, p, "acceptance after the block", p.ordered, from, bound)
	}
	m := payee.wallet.inbox.messages[orders.MessageID(p.id, orders.KindFinal)]
	if from := latest(final, p.ordered); m != nil && payee.reliable(p.ordered, from.Add(bound)) {
		w.requireWithin(payee, p, "final message", m.created, from, bound)
	}
}

// requireWithin checks that a step of a payment happened at a peer, at most bound after it became possible.
func (w *world) requireWithin(h *host, p *payment, step string, happened, possible time.Time, bound time.Duration) {
	w.result.counts["due: "+step]++
	if !isBefore(happened, possible.Add(bound)) {
		w.failLocked(checkNotification, "%s had no %s for %s after %s", h.name, step, w.describe(p), bound)
	}
}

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
	final := until.Add(-time.Duration(w.finalityLag) * w.blockTime)
	hinders := func(a *payment) bool {
		pending := w.pendingAt(p.seen.Add(-w.viewLag()))(a)
		mayBeNeededCredit := pending && !w.inVault() && a.Sender != p.Sender
		expiresSoon := pending && timeOf(a.ValidBefore).Sub(until) <= w.leastMargin(payee.wallet.policy, p)
		mayLeave := pending && w.chain.periods(a.Sender, exiting).cover(final, final) // validators may have voted at an older block
		return mayBeNeededCredit || expiresSoon || mayLeave || w.chain.executed[a.id] == nil
	}
	return payee.wallet.policy == "certified" && payee.reliable(p.seen, until) && w.isHonestPayment(p) &&
		!w.inSubBlocks() && w.wealthy() && !w.has(kindEmptied) && !w.mayBeVoid(p) && !w.mayLackHistory(payee) &&
		!slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true }), hinders)
}
