package simulator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
)

const (
	checkAccepted  = "accepted means settled"
	checkCertified = "certified means settled"
)

// checkSettlement checks I11 for every payment that the chain has not executed.
func (w *world) checkSettlement() {
	w.locked(func() {
		for _, p := range w.payments.all {
			if w.chain.executed[p.id] != nil || len(p.proved) == 0 {
				continue
			}
			const failure = "%s was not executed, although %s could have settled it"
			if party := w.responsibleForAccepted(p); party != "" && !w.isExcepted(p) {
				w.failLocked(checkAccepted, failure, w.describe(p), party)
			} else if party := w.responsibleForCertified(p); party != "" && !w.mayBeVoid(p) {
				w.failLocked(checkCertified, failure, w.describe(p), party)
			} else if !p.accepted.IsZero() && w.isExcepted(p) {
				w.result.counts["accepted payments lost to an exception"]++
			} else if !p.accepted.IsZero() {
				w.result.counts["accepted payments lost while nobody could settle"]++
			}
		}
	})
}

// lastChance returns the latest time at which a node takes a payment and everything that it needed at a given time.
func (w *world) lastChance(p *payment, at time.Time) time.Time {
	deadline := min(p.ValidBefore, p.epoch.end)
	for _, a := range w.ancestors(p, w.pendingAt(at)) {
		// A payment does without a credit that has expired, but not without a predecessor.
		if w.chain.executed[a.id] == nil && (timeOf(a.ValidBefore).After(at) || a.Sender == p.Sender && a.Restart == p.Restart) {
			deadline = min(deadline, a.ValidBefore)
		}
	}
	return timeOf(deadline).Add(-3 * time.Second)
}

// hadTime reports whether all hosts were sound at once, and the chain had room, for long enough between two times. A
// shorter period counts if it has no fault at all, because nobody should rely on a payment that lacks the time.
func (w *world) hadTime(from, to time.Time, hosts ...*host) bool {
	length := max(0, min(to.Sub(from), 15*time.Second+w.blocks(12)))
	for start := from; ; start = start.Add(time.Second) {
		end := start.Add(length)
		if !w.contested.touch(start, end) && !slices.ContainsFunc(hosts, func(h *host) bool { return !h.sound(start, end) }) {
			return true
		}
		if end.Add(time.Second).After(to) {
			return false
		}
	}
}

// responsibleForAccepted names those who had to settle a payment because its payee accepted it, or returns "".
func (w *world) responsibleForAccepted(p *payment) string {
	payee := w.hosts[w.names[p.Recipient]]
	if p.accepted.IsZero() {
		return ""
	}
	last := w.lastChance(p, p.accepted)
	honest := slices.DeleteFunc(slices.Clone(p.epoch.members), func(h *host) bool { return h.dishonest })
	fails := func(h *host) bool { return !h.sound(p.seen, last) }
	if !p.forged && !slices.ContainsFunc(honest, fails) && w.hadTime(p.accepted, last, honest...) {
		return "the honest validators"
	}
	if payee.rolledBack.After(p.accepted) {
		return ""
	}
	if w.canSettle(payee) && len(*w.chain.periods(p.Recipient, frozen)) == 0 && w.hadTime(p.accepted.Add(last.Sub(p.accepted)/3), last, payee) {
		return "its payee"
	}
	if w.hadTime(p.accepted, last, append(honest, payee)...) {
		return "its payee and the honest validators"
	}
	for _, h := range honest {
		if w.wealthy() && w.hadTime(p.accepted, last, payee, h) {
			return "its payee and " + h.name
		}
	}
	return ""
}

// responsibleForCertified names those who had to settle a payment because the honest validators held its QC, or returns
// "". Unlike a payee, they cannot refuse a QC that arrives late.
func (w *world) responsibleForCertified(p *payment) string {
	var (
		honest []*host
		since  time.Time
	)
	for _, h := range p.epoch.members {
		if h.dishonest {
			continue
		}
		if honest = append(honest, h); p.proved[h].IsZero() || !h.rolledBack.IsZero() {
			return ""
		}
		if p.proved[h].After(since) {
			since = p.proved[h]
		}
	}
	last := w.lastChance(p, since)
	if p.forged || w.inSubBlocks() && !w.homeCanSettle(p) || last.Sub(since) < w.blocks(3) || !w.hadTime(since, last, honest...) {
		return ""
	}
	return "the honest validators"
}

// awaitOutcomes waits until no certified or honest payment can be executed any more, and that is final.
func (w *world) awaitOutcomes() {
	isOpen := func(p *payment) bool {
		return w.isPending(p) && p.ValidBefore < chainNow()+2*w.maxLife && (p.isCertifiable() || len(p.proved) > 0 || w.hosts[w.names[p.Sender]] != nil)
	}
	for quiet := uint64(0); quiet <= w.finalityLag && w.awaitBlock(); {
		w.locked(func() {
			if quiet++; slices.ContainsFunc(w.payments.all, isOpen) {
				quiet = 0
			}
		})
	}
}

// checkStages checks I9: in the end every peer reports the chain's result for each certified payment that it holds.
func (w *world) checkStages() {
	for _, h := range w.honest() {
		w.eventually(checkStages, time.Minute, func() (problem string) {
			stages := make(map[fastpay.ID]fastpay.Stage)
			w.use(h, func(_ context.Context, p *testnet.Peer) {
				p.Replica.Read(func(b *fastpay.Board) {
					b.Changes(0, func(item fastpay.Item) { stages[item.ID()] = item.Stage() })
				})
			})
			w.locked(func() {
				for id, stage := range stages {
					p := w.payments.byID[id]
					if p == nil || p.proved[h].IsZero() || w.isPending(p) || h.wallet != nil && p.Sender != h.wallet.address && p.Recipient != h.wallet.address {
						continue
					}
					if executed := w.chain.executed[id] != nil; executed && stage != fastpay.StageFinalized || !executed && !stage.BadEnd() {
						problem = fmt.Sprintf("%s still reports %s as %s", h.name, w.describe(p), stage)
					}
				}
				if w.mayLackHistory(h) {
					problem = ""
				}
			})
			return problem
		})
	}
}

// mayLackHistory reports whether the chain's nodes may have pruned blocks that a peer missed, or whose payments reached it
// only after a validator's fault. Validators then also refuse the accounts whose last payment they missed. mu must be held.
func (w *world) mayLackHistory(h *host) bool {
	delayed := func(other *host) bool {
		return len(other.impaired) > 0 && (other == h || other.role == p2p.RoleValidator)
	}
	return w.has(kindPruning) && w.chain.height() > keptReceipts && slices.ContainsFunc(w.order, delayed)
}
