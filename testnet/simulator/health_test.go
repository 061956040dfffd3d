package simulator

import (
	"context"
	"fmt"
	"slices"
	"time"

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
			var stall string
			if w.locked(func() { stall = w.stallAt(h) }); stall != "" {
				w.count("stalls")
				asked := time.Now() // a peer whose disk hangs may answer only when the stall is over
				if conditions, running := w.failing(h); running && len(conditions) == 0 && time.Since(asked) == 0 {
					w.fail(checkAlarm, "%s reports nothing, although %s", h.name, stall)
				}
			}
			if len(w.events) == 0 {
				if problem := w.falseAlarm(h); problem != "" {
					w.fail(checkFalseAlarm, "%s", problem)
				}
			}
		}
	}
}

// stallAt describes a payment that has been stuck for long during a peer's current boot, or returns "". mu must be held.
func (w *world) stallAt(h *host) string {
	b := h.boot()
	if b == nil {
		return ""
	}
	running := time.Since(b.from)
	for _, p := range w.payments.all {
		own := h.wallet != nil && p.Sender == h.wallet.address
		switch since := p.proved[h]; {
		case !w.isPending(p) || p.forged || p.ended[h] || !h.rolledBack.IsZero():
		case own && since.IsZero() && min(running, time.Since(p.seen)) > 40*time.Second:
			return w.describe(p) + " has no QC"
		case !since.IsZero() && min(running, time.Since(since)) > w.blocks(health.LateBlocks)+10*time.Second:
			return w.describe(p) + " is not settled"
		}
	}
	return ""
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
		if w.gasOf(m) < ample/2 || len(w.events) == 0 && w.sponsorBalance != ample {
			conditions = append(conditions, "sponsor", "settling", "quorum")
		}
	}
	if h.role == p2p.RoleValidator && !h.rolledBack.IsZero() {
		conditions = append(conditions, "signing")
	}
	if h.role == p2p.RoleAggregator && slices.ContainsFunc(h.boots, func(b *boot) bool { return b.skew > 0 }) {
		conditions = append(conditions, "clock") // its timestamps never go back
	}
	if h.wallet != nil && !h.rolledBack.IsZero() {
		conditions = append(conditions, "account")
	}
	if h.wallet != nil && !w.hasOwnGas(h) {
		conditions = append(conditions, "self-settlement")
	}
	if slices.ContainsFunc(w.payments.all, w.isDelayed) {
		conditions = append(conditions, "unsettled")
	}
	if len(w.events) == 0 && (w.perPayer != noPayerLimit || w.sponsorBalance != ample || !w.fifo && !w.inVault()) {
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
