package simulator

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
)

// The checkers in this file run whenever the reference learns something. They require mu.

const (
	checkVoting     = "votes follow the rules"
	checkOneVote    = "one vote per slot"
	checkOneQC      = "one certified payment per slot"
	checkFunded     = "certified payments are funded"
	checkQuorum     = "a QC has a quorum"
	checkStages     = "stages match the chain"
	checkConviction = "no honest peer is convicted"
	checkConserved  = "money is conserved"
)

// checkVote checks an honest validator's vote. prompt means that the validator has just signed it.
func (w *world) checkVote(p *payment, signer int, prompt bool) {
	voter := p.epoch.members[signer]
	for _, other := range w.payments.bySender[p.Sender] {
		if other != p && other.epoch == p.epoch && other.Seq == p.Seq && other.Restart == p.Restart && !other.forged &&
			other.votes[signer] != nil && !w.mayHaveForgotten(voter, other, signer) {
			w.failLocked(checkOneVote, "%s has voted for %s and %s", voter.name, w.describe(other), w.describe(p))
		}
	}
	problem := w.timelessFault(p)
	if since := time.Now().Add(-w.viewLag()); problem == "" && prompt && voter.sound(since, time.Now()) {
		problem = w.currentFault(p, voter, since)
	}
	if problem != "" {
		w.failLocked(checkVoting, "%s has voted for %s, although %s", voter.name, w.describe(p), problem)
	}
}

// mayHaveForgotten reports whether a validator with a restored disk could have missed its own vote in its recovery,
// because some honest validator did not have it.
func (w *world) mayHaveForgotten(voter *host, p *payment, signer int) bool {
	return !voter.rolledBack.IsZero() && slices.ContainsFunc(p.epoch.members, func(h *host) bool {
		since := p.holders[signer][h]
		return h != voter && !h.dishonest && (since.IsZero() || !h.sound(since, time.Now()) || since.After(voter.rolledBack))
	})
}

// viewLag is the most by which the final block of a peer without faults trails the newest block.
func (w *world) viewLag() time.Duration {
	return time.Duration(w.finalityLag+1)*w.blockTime + 2*time.Second
}

// timelessFault returns a rule that forbids a vote at every block that has been final so far, or "".
func (w *world) timelessFault(p *payment) string {
	c, final := p.epoch.committee, w.finalTime()
	fees := c.Fees()
	switch {
	case c.Start() > final:
		return "its committee has not started"
	case p.ValidBefore > p.epoch.end:
		return "it outlives its epoch"
	case p.ValidBefore > final+w.maxLife:
		return "it is valid for longer than max_life"
	case p.Restart > final:
		return "its restart is in the future"
	case p.Fee.Lt(&fees.Base):
		return "its fee is too low"
	case w.inVault() && p.Recipient == w.vault():
		return "it pays the vault"
	case w.inVault() && p.epoch != w.epochs[0] && !w.isAppointed(c.ID()):
		return "the vault has not appointed its committee"
	}
	for _, id := range p.Parents {
		if parent := w.payments.byID[id]; parent == nil || parent.Recipient != p.Sender || parent.Payout {
			return "its parent " + short(id) + " does not pay its sender"
		}
	}
	return ""
}

func (w *world) isAppointed(committee common.Hash) bool {
	height, found := w.chain.appointed[committee]
	return found && height <= w.finalHeight()
}

// currentFault returns a rule that forbids a vote at every block that has been the newest since a time, or "".
func (w *world) currentFault(p *payment, voter *host, since time.Time) string {
	now := time.Now()
	forbidden := []state{{p.Sender, frozen}, {addressOf(voter.account), penniless}}
	if w.inVault() {
		forbidden = append(forbidden, state{p.Sender, exiting}, state{w.vault(), frozen}, state{w.vault(), unbacked})
	} else {
		forbidden = append(forbidden, state{p.Recipient, frozen}, state{p.Recipient, refuses})
	}
	for _, s := range forbidden {
		if w.chain.periods(s.account, s.name).cover(since, now) {
			return w.nameOf(s.account) + " " + s.name
		}
	}
	least := w.minSettle
	if p.ValidBefore == p.epoch.end {
		least = w.seconds(4) + 3
	}
	switch used := w.chain.lanes[p.Sender]; {
	case p.Seq < uint64(len(used)) && used[p.Seq].at.Before(since):
		return "its slot is used"
	case p.ValidBefore < uint64(since.Unix())+least:
		return "less than min_settle remains"
	}
	return ""
}

// checkCertified checks the invariants I1 to I3 for a payment that has become certified.
func (w *world) checkCertified(p *payment) {
	var debits, credits int64
	for _, other := range w.payments.all {
		if !other.isCertifiable() || !w.isPending(other) {
			continue
		}
		if other.Recipient == p.Sender && !other.Payout {
			credits += int64(other.Amount.Uint64())
		}
		if other.Sender != p.Sender {
			continue
		}
		debits += other.debit()
		if low, high := other, p; other != p && w.isPending(p) {
			if low.Seq > high.Seq {
				low, high = high, low
			}
			switch {
			case low.Seq == high.Seq:
				w.failLocked(checkOneQC, "%s and %s are both certified and valid", w.describe(low), w.describe(high))
			case low.Restart != high.Restart, low.Seq+1 == high.Seq && high.Prev != low.id:
				w.failLocked(checkOneQC, "%s and %s are both certified and valid, but form no chain", w.describe(low), w.describe(high))
			}
		}
	}
	if balance := w.balance(p.Sender); w.isPending(p) && debits > balance+credits && !w.mayBeVoid(p) {
		w.failLocked(checkFunded, "with %s the certified debits are %s, but the balance is %s and the certified credits are %s",
			w.describe(p), money(debits), money(balance), money(credits))
	}
}

// mayBeVoid reports whether one of the exceptions to I11 concerns a payment or any payment that it builds on.
func (w *world) mayBeVoid(p *payment) bool {
	touched := func(account common.Address, name string) bool { return len(*w.chain.periods(account, name)) > 0 }
	return slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true }), func(a *payment) bool {
		if w.inVault() {
			return touched(a.Sender, frozen)
		}
		return touched(a.Sender, frozen) || touched(a.Recipient, frozen) || touched(a.Recipient, refuses) || touched(a.Sender, strayed) ||
			a.submitted && w.chain.executed[a.id] == nil && a.Seq < w.chain.nonce(a.Sender)
	})
}

// checkQC checks I6 for a QC that a peer holds.
func (w *world) checkQC(h *host, p *payment, qc *fastpay.QC) {
	signed := func(i int) bool {
		return slices.ContainsFunc(qc.Certificates(), func(c *fastpay.Certificate) bool { return c.Signer() == i })
	}
	if !isQuorum(p.epoch.committee, signed) {
		w.failLocked(checkQuorum, "the QC of %s at %s has only %d votes", w.describe(p), h.name, len(qc.Certificates()))
	}
}

// checkStage checks that the chain supports the stage that a peer reports.
func (w *world) checkStage(h *host, p *payment, stage fastpay.Stage) {
	m, right := w.chain.executed[p.id], true
	switch stage {
	case fastpay.StageFinalized:
		right = m != nil && m.height <= w.finalHeight()
	case fastpay.StageIncluded:
		right = m != nil
	case fastpay.StageExpired:
		overtaken := p.Seq < w.chain.nonce(p.Sender) && p.ValidBefore <= chainNow()
		right = m == nil && (p.ValidBefore <= w.finalTime() || overtaken || w.inVault() && p.Seq > w.chain.nonce(p.Sender))
	case fastpay.StageFailed, fastpay.StageConflicted:
		right = m == nil && p.Seq < w.chain.nonce(p.Sender)
	case fastpay.StageCertified, fastpay.StageQueuedOnchain:
		right = p.isCertifiable() || p.forged
	}
	if !right {
		w.failLocked(checkStages, "%s reports %s as %s", h.name, w.describe(p), stage)
	}
}

// checkConvictions checks I10. A peer with a restored disk has forgotten promises, and a former committee's keys may be
// in other hands.
func (w *world) checkConvictions(at *host, evidence []*fastpay.Evidence) {
	for _, e := range evidence {
		a, b := e.Payments()
		accused := w.hosts[w.names[a.Sender()]] // nil for a dishonest payer
		epoch := w.epochOf(e.CommitteeID())
		if signer, isValidator := e.Signer(); isValidator {
			accused = epoch.members[signer]
		}
		if accused != nil && !accused.dishonest && accused.rolledBack.IsZero() &&
			!w.record(a, epoch.committee).forged && !w.record(b, epoch.committee).forged {
			w.failLocked(checkConviction, "%s convicts %s with %s and %s", at.name, accused.name, short(a.ID()), short(b.ID()))
		}
	}
}

// checkConservation compares the balances that follow from the logs with the chain's state, and checks that every
// payment has moved what its payer signed.
func (w *world) checkConservation() {
	w.locked(func() {
		for account, name := range w.names {
			if account == addressOf(patron) {
				continue
			}
			have, err := w.readBalance(account)
			if err != nil {
				w.failLocked(checkSimulator, "reading a balance: %v", err)
			} else if want := w.balance(account); have != want {
				w.failLocked(checkConserved, "%s has %s, but the logs add up to %s", name, money(have), money(want))
			}
		}
		if held := w.chain.outside[holding{testnet.Asset, w.vault()}]; w.inVault() && held != w.owed() {
			w.failLocked(checkConserved, "the vault holds %s and owes %s", money(held), money(w.owed()))
		}
		for id, m := range w.chain.executed {
			if p := w.payments.byID[id]; p != nil && (p.Sender != m.from || p.Recipient != m.to || p.Amount.Uint64() != m.amount) {
				w.failLocked(checkConserved, "%s has moved %s from %s to %s", w.describe(p), money(m.amount), w.nameOf(m.from), w.nameOf(m.to))
			}
		}
	})
}
