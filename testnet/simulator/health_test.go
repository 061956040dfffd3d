package simulator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/testnet"
)

const (
	checkAlarm      = "a stall raises an alarm"
	checkFalseAlarm = "a healthy network raises no alarm"
)

// failing returns a peer's failing conditions. running is false if the peer is off.
func (w *world) failing(h *host) (conditions []health.Condition, running bool) {
	running = w.use(h, func(_ context.Context, p *testnet.Peer) { conditions = health.Standing(p.Health()) })
	return conditions, running
}

// watchHealth checks throughout the run that each peer reports the stalls that it can see, and that no peer of a
// network without faults reports anything.
func (w *world) watchHealth() {
	for w.sleep(5 * time.Second) {
		for _, h := range w.honest() {
			w.checkAlarms(h)
			w.checkProposals(h)
			w.checkResubmission(h)
			if len(w.events) == 0 {
				if problem := w.falseAlarm(h); problem != "" {
					w.fail(checkFalseAlarm, "%s", problem)
				}
			}
		}
	}
}

// checkAlarms checks that a peer reports the problems that it can see.
func (w *world) checkAlarms(h *host) {
	w.use(h, func(_ context.Context, p *testnet.Peer) {
		var (
			stall, condition string
			expiries         int
			active           *epoch
			solvent          bool
		)
		w.locked(func() {
			stall, condition = w.stallAt(h)
			expiries, h.boot().expiries, active = h.boot().expiries, 0, w.activeEpoch()
			solvent = w.isSolvent(h)
		})
		if solvent && w.total(p, "allegro_settle_sponsor_dry") > 0 {
			w.fail(checkFalseAlarm, "%s reports an empty sponsor, which can pay for a smaller batch", h.name)
		}
		if stall != "" {
			w.count("stalls")
			asked := time.Now() // a peer whose disk hangs may answer only when the stall is over
			reports := func(c health.Condition) bool { return condition == "" || c.Name == condition }
			if !slices.ContainsFunc(health.Standing(p.Health()), reports) && time.Since(asked) == 0 {
				w.fail(checkAlarm, "%s does not report that %s", h.name, stall)
			}
		}
		if expiries > 0 && int(w.total(p, "allegro_certified_expired_total")) < expiries {
			w.fail(checkAlarm, "%s has not counted %d certified payments that have expired", h.name, expiries)
		}
		if holdsConflictingHead(p, active) && w.total(p, "allegro_head_conflicts_total") == 0 && h.boot().height == 0 {
			w.fail(checkAlarm, "%s has not counted a Head that contradicts its final block", h.name)
		}
		members := p.Node.Members(active.committee.ID())
		w.locked(func() {
			w.checkLacks(h, active, members)
			w.checkExpiries(h)
		})
	})
}

func holdsConflictingHead(p *testnet.Peer, e *epoch) (found bool) {
	p.Replica.Read(func(b *fastpay.Board) {
		final := b.Finalized()
		found = final.Number > 0 && slices.ContainsFunc(b.Heads(e.committee.ID()), func(h *fastpay.Head) bool {
			return h.View().FinalizedHeight == final.Number && h.View().FinalizedHash != final.Hash
		})
	})
	return found
}

// isSolvent reports whether a host is a vault's validator that knows that it can pay for a batch. mu must be held.
func (w *world) isSolvent(h *host) bool {
	from, now := time.Now().Add(-w.viewLag()-2*time.Second), time.Now()
	return w.inVault() && h.role == p2p.RoleValidator && h.awake(from, now) && !w.chain.periods(addressOf(h.account), poor).touch(from, now)
}

// stallAt describes a payment that has been stuck for long during a peer's current boot, or returns "". It also returns
// the condition that must fail, or "" if any suffices. mu must be held.
func (w *world) stallAt(h *host) (stall, condition string) {
	running := time.Since(h.boot().from)
	for _, p := range w.payments.all {
		own := h.wallet != nil && p.Sender == h.wallet.address
		switch since := p.proved[h]; {
		case !w.isPending(p) || p.forged || !p.ended[h].IsZero() || !h.soleWriter():
		case own && since.IsZero() && min(running, time.Since(p.seen)) > 40*time.Second:
			return w.describe(p) + " has no QC", ""
		case !since.IsZero() && min(running, time.Since(since)) > w.blocks(health.LateBlocks)+10*time.Second:
			if h.awake(since, time.Now()) {
				condition = "unsettled"
			}
			return w.describe(p) + " is not settled", condition
		}
	}
	return "", ""
}

// checkLacks checks that a peer knows which of its validators have had an empty sponsor for longer than the interval of
// Heads, and that a validator announces a hanging disk. mu must be held.
func (w *world) checkLacks(h *host, e *epoch, members []p2p.MemberInfo) {
	from, now := time.Now().Add(-w.viewLag()-11*time.Second), time.Now()
	for _, m := range members {
		v := e.members[m.Index]
		if m.Self && len(w.epochs) == 1 && len(h.boots) == 1 && h.original == nil && h.boot().store.Stalled() > 22*time.Second && !slices.Contains(m.Lacks, p2p.LackVotes) {
			w.failLocked(checkAlarm, "%s does not announce that its disk keeps it from voting", h.name)
		}
		if m.Subscribed && len(w.epochs) == 1 && v.awake(from, now) && h.awake(from, now) &&
			w.chain.periods(addressOf(v.account), penniless).cover(from, now) && !slices.Contains(m.Lacks, p2p.LackFees) {
			w.failLocked(checkAlarm, "%s has not reported to %s that its sponsor is empty", v.name, h.name)
		}
	}
}

// checkExpiries checks that a validator in a vault reports a payment as EXPIRED once its predecessor is. mu must be held.
func (w *world) checkExpiries(h *host) {
	from := time.Now().Add(-w.viewLag())
	if !w.inVault() || h.role != p2p.RoleValidator || !h.awake(from, time.Now()) || !h.rolledBack.IsZero() {
		return
	}
	for _, p := range w.payments.all {
		hasExpired := func(prev *payment) bool {
			return timeOf(prev.ValidBefore).Before(from) && prev.proved[h].After(h.boot().from)
		}
		if path := w.predecessors(p); isBefore(p.proved[h], from) && p.ended[h].IsZero() && len(path) > 0 && hasExpired(path[0]) {
			w.failLocked(checkStages, "%s still waits for %s, whose predecessor has expired", h.name, w.describe(p))
		}
	}
}

// falseAlarm describes a failing condition of a peer that no lasting cause explains, or returns "".
func (w *world) falseAlarm(h *host) (problem string) {
	conditions, _ := w.failing(h)
	w.locked(func() {
		explained := w.lastingProblems(h)
		for _, c := range conditions {
			if !slices.Contains(explained, c.Name) {
				problem += fmt.Sprintf("%s reports %s as %s: %s. ", h.name, c.Name, c.Severity, c.Text)
			}
		}
	})
	return problem
}

// lastingProblems returns the conditions of a peer that may fail even after all faults have ended. mu must be held.
func (w *world) lastingProblems(h *host) (conditions []string) {
	for _, m := range w.activeEpoch().members {
		if m.dishonest || !m.rolledBack.IsZero() {
			conditions = append(conditions, "committee", "quorum", "gossip")
		}
		if m.dishonest {
			conditions = append(conditions, "fork", "settling")
		}
		if w.gasOf(m) < ample/2 || w.budget > 0 || len(w.events) == 0 && !w.wealthy() {
			conditions = append(conditions, "sponsor", "settling", "quorum")
		}
	}
	if slices.ContainsFunc(w.order, func(other *host) bool { return other.isCopy }) || w.has(kindCorrupted) && h.role == p2p.RoleValidator {
		conditions = append(conditions, "clone") // it lasts ten minutes
	}
	if w.budget > 0 {
		conditions = append(conditions, "budget")
	}
	if h.role == p2p.RoleValidator && !h.rolledBack.IsZero() {
		conditions = append(conditions, "signing")
	}
	if h.role == p2p.RoleAggregator && slices.ContainsFunc(h.boots, func(b *boot) bool { return b.skew > 0 }) {
		conditions = append(conditions, "clock") // its timestamps never go back
	}
	if h.wallet != nil && !h.soleWriter() {
		conditions = append(conditions, "account")
	}
	if h.wallet != nil && !w.canSettle(h) {
		conditions = append(conditions, "self-settlement")
	}
	if slices.ContainsFunc(w.payments.all, w.isDelayed) {
		conditions = append(conditions, "unsettled")
	}
	if len(w.events) == 0 && (w.perPayer != noPayerLimit || !w.wealthy() || !w.fifo && !w.inVault()) {
		conditions = append(conditions, "payments") // validators may refuse what they cannot settle
	}
	if len(w.events) > 0 {
		conditions = append(conditions, "income") // it covers the last hour
	}
	if w.has(kindPruning) {
		conditions = append(conditions, "history", "transfers")
	}
	return conditions
}

// isDelayed reports whether a certified payment has been waiting for more than a turn, as one with several levels of
// credits does on a chain without order. mu must be held.
func (w *world) isDelayed(p *payment) bool {
	return p.isCertifiable() && p.Seq >= w.chain.nonce(p.Sender) && p.ValidBefore > w.finalTime() && time.Since(p.certifiable) > w.blocks(2)
}

// checkRecovery checks that all alarms end after the faults.
func (w *world) checkRecovery() {
	for _, h := range w.honest() {
		w.eventually(checkFalseAlarm, time.Minute+w.blocks(health.BlocksOfPace), func() string { return w.falseAlarm(h) })
	}
}
