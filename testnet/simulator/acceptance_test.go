package simulator

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
)

// The checkers in this file look at the payments that wallets accept (section 10). They require mu.

const checkAcceptance = "payees follow their policy"

// checkAcceptance checks a wallet's decision against its policy, and records an acceptance at CERTIFIED.
func (w *world) checkAcceptance(h *host, p *payment, stage fastpay.Stage, at time.Time) {
	var problem string
	switch policy := h.wallet.policy; {
	case policy == "finalized" && stage != fastpay.StageFinalized, policy == "default" && !w.inVault() && !stage.Executed():
		problem = "its policy requires a later stage"
	case w.wasOvertaken(h, p):
		problem = "it has already accepted a later payment of the lane"
	case !stage.Executed():
		problem = w.risk(h, p, at)
	}
	if problem != "" {
		w.failLocked(checkAcceptance, "%s has accepted %s at %s, although %s", h.name, w.describe(p), stage, problem)
	}
	if p.ordered = at; !stage.Executed() {
		p.accepted = at
		w.result.counts["payments accepted at CERTIFIED"]++
		w.payments.accepted.Notify()
		h.accepts.Notify()
	}
}

// wasOvertaken reports whether a wallet has accepted a payment's successor first, although it held both QCs and the
// successor was executed, or although it had only just started and could have fetched the final payment. A wallet whose node
// has failed waits only 30 s for the chain's result of a predecessor.
func (w *world) wasOvertaken(h *host, p *payment) bool {
	started := h.boot().from
	return h.rolledBack.IsZero() && slices.ContainsFunc(w.payments.bySender[p.Sender], func(next *payment) bool {
		mayLack := func(v *host) bool {
			return !isBefore(p.proved[v], started) || !v.awake(p.seen, next.ordered) || !v.rolledBack.IsZero()
		}
		missed := !w.pendingAt(started.Add(-w.viewLag()))(p) && next.ordered.After(started) && next.ordered.Sub(started) < 20*time.Second &&
			!slices.ContainsFunc(p.epoch.members, mayLack)
		timedOut := w.hasNodeFaults(h.name) && !h.awake(next.ordered, next.ordered) &&
			isBefore(h.boot().proved[next], next.ordered.Add(time.Millisecond-30*time.Second))
		return next.Prev == p.id && next.Recipient == p.Recipient && !timedOut &&
			(missed || next.accepted.IsZero() && isBefore(h.boot().proved[p], next.ordered))
	})
}

// risk returns a reason why a wallet should not have accepted a payment at CERTIFIED at a time, or "".
func (w *world) risk(h *host, p *payment, at time.Time) string {
	isSkewed := func(b *boot) bool { return b.skew != 0 }
	limited, just := h.wallet.policy == "limited", at.Add(-time.Millisecond)
	switch {
	case p.ValidBefore > p.epoch.end:
		return "it outlives its epoch"
	case w.inSubBlocks():
		return "only its home validator can settle it"
	case !w.inVault() && !w.isExcepted(p) && w.isPending(p) && w.balance(p.Sender) < w.pendingDebits(p):
		return "its payer's balance does not cover it"
	case !p.forged && !w.isShared(p):
		return "the honest validators cannot assemble its QC"
	case limited && w.outstanding(h, p)+p.Amount.Uint64() > limitedTotal:
		return "it exceeds the limit"
	case limited && p.Seq > w.chain.nonce(p.Sender):
		return "it exceeds max_depth"
	case !slices.ContainsFunc(h.boots, isSkewed) && timeOf(p.ValidBefore).Sub(at)+h.disk.longestSync() < w.leastMargin(h.wallet.policy, p):
		return "too little time remains to settle it alone"
	case isBefore(h.boot().deserted, just) && !w.hasHeldFee(h, p):
		return "neither the validators nor the wallet can pay the chain's fees"
	}
	for _, id := range append([]fastpay.ID{p.Prev}, p.Parents...) {
		q := w.payments.byID[id]
		if q != nil && isBefore(q.ended[h], just) && q.ended[h].After(h.boot().from) && !w.isPending(q) && w.chain.executed[id] == nil {
			return short(id) + " has failed"
		}
	}
	return ""
}

// hasHeldFee reports whether a wallet may ever have held enough of the fee token to settle a payment. One that starts
// without it can receive it in an ordinary transfer or a payout.
func (w *world) hasHeldFee(h *host, p *payment) bool {
	fee := client.SelfSettleFee(w.rules, p.epoch.committee)
	return w.mostSince(holding{w.feeToken, h.wallet.address}, time.Time{}) >= int64(fee.Uint64())
}

// pendingDebits returns the sum of the debits of a payment and of its pending predecessors.
func (w *world) pendingDebits(p *payment) int64 {
	sum := p.debit()
	for _, q := range w.predecessors(p) {
		sum += q.debit()
	}
	return sum
}

// isShared reports whether a payment or a successor has a quorum of honest votes, or a QC at an honest validator. A
// validator counts as honest for the time before it has turned.
func (w *world) isShared(p *payment) bool {
	return slices.ContainsFunc(w.payments.bySender[p.Sender], func(q *payment) bool {
		members, below := q.epoch.members, q
		for below != nil && below != p { // the chain may have executed them since the acceptance
			below = w.payments.byID[below.Prev]
		}
		return below == p &&
			(isQuorum(q.epoch.committee, func(i int) bool { return q.votes[i] != nil && !members[i].dishonest }) ||
				slices.ContainsFunc(members, func(v *host) bool { return !q.proved[v].IsZero() }))
	})
}

// outstanding returns the amount that a wallet had accepted before a payment, and that the chain can still execute.
func (w *world) outstanding(h *host, p *payment) (sum uint64) {
	for _, other := range w.payments.all {
		if other != p && other.Recipient == p.Recipient && other.accepted.After(h.rolledBack) &&
			!other.accepted.After(p.seen) && w.isPending(other) && other.ended[h].IsZero() {
			sum += other.Amount.Uint64()
		}
	}
	return sum
}

// leastMargin returns the time that a policy requires between the acceptance of a payment and its expiry.
func (w *world) leastMargin(policy string, p *payment) time.Duration {
	if policy == "default" {
		return time.Minute + time.Duration(p.Amount.Uint64()/dollar)*10*time.Second
	}
	return max(10*time.Second, (w.blocks(2)+3*time.Second)*3/2)
}
