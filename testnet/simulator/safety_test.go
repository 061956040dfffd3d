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
	checkDurable    = "peers persist before they send"
	checkOneQC      = "one certified payment per slot"
	checkFunded     = "certified payments are funded"
	checkQuorum     = "a QC has a quorum"
	checkStages     = "stages match the chain"
	checkConviction = "no honest peer is convicted"
	checkConserved  = "money is conserved"
)

// checkCertified checks the invariants I1 to I3 for a payment that has become certified.
func (w *world) checkCertified(p *payment) {
	var debits, credits int64
	for _, other := range w.payments.all {
		if !other.isCertifiable() || !w.isPending(other) {
			continue
		}
		if other.Recipient == p.Sender && other.Asset == p.Asset && !other.Payout {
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
	if balance := w.balance(p.Sender); w.isPending(p) && debits > balance+credits && !w.mayBeVoid(p) && !w.buildsOnBurnedSlot(p) {
		w.failLocked(checkFunded, "with %s the certified debits are %s, but the balance is %s and the certified credits are %s",
			w.describe(p), money(debits), money(balance), money(credits))
	}
}

// isExcepted reports whether one of the exceptions to I11 concerns a payment or any payment that it builds on.
func (w *world) isExcepted(p *payment) bool {
	touched := func(account common.Address, name string) bool { return len(*w.chain.periods(account, name)) > 0 }
	return slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true }), func(a *payment) bool {
		return touched(a.Sender, frozen) || !w.inVault() &&
			(touched(a.Recipient, frozen) || touched(a.Recipient, refuses) || touched(a.Sender, strayed) || touched(a.feeRecipient(), frozen))
	})
}

// mayBeVoid reports whether a certified payment may fail although validators follow the rules. Apart from the exceptions
// to I11, a payment between ordinary accounts fails if it runs before a credit, which is why no payee accepts it.
func (w *world) mayBeVoid(p *payment) bool {
	ranEarly := func(a *payment) bool {
		return w.chain.executed[a.id] == nil && a.Seq < w.chain.nonce(a.Sender) && (a.submitted || w.hasLostCredit(a))
	}
	return w.isExcepted(p) || !w.inVault() && slices.ContainsFunc(w.ancestors(p, func(*payment) bool { return true }), ranEarly)
}

// hasLostCredit reports whether a node that keeps the order has accepted something that a payment depends on, and may
// have dropped it because its sponsor was emptied.
func (w *world) hasLostCredit(p *payment) bool {
	reverted := w.chain.lanes[p.Sender][p.Seq].at
	return w.fifo && slices.ContainsFunc(w.ancestors(p, w.pendingAt(p.seen))[1:], func(a *payment) bool {
		return slices.ContainsFunc(a.submissions, func(s *submission) bool {
			return s.accepted && s.host.account != nil && w.chain.periods(addressOf(s.host.account), penniless).touch(s.at, reverted)
		})
	})
}

// checkDurable checks that something which a host could not have written before a time is on its disk by now.
func (w *world) checkDurable(h *host, written time.Time, what string) {
	if latency := h.disk.latencySince(written); latency > 0 && time.Since(written) < latency {
		w.failLocked(checkDurable, "%s has sent %s after %s, but a sync takes %s", h.name, what, time.Since(written), latency)
	}
	if h.disk.fullSince(written) {
		w.failLocked(checkDurable, "%s has sent %s, but its disk is full", h.name, what)
	}
}

// checkStoredQCs checks that a wallet has restored the accepted payments that were pending when it stopped, with their QCs
// and pending predecessors.
func (w *world) checkStoredQCs(h *host, restored []sighting) {
	if h.wallet == nil || len(h.boots) == 1 {
		return
	}
	stopped := h.boots[len(h.boots)-2].to
	wasPending := func(p *payment) bool { return w.pendingAt(stopped)(p) && p.ValidBefore > chainNow() }
	for _, p := range w.payments.all {
		if p.Recipient != h.wallet.address || !p.accepted.After(h.rolledBack) {
			continue
		}
		for part := p; part != nil && wasPending(part); part = w.payments.byID[part.Prev] {
			needsQC := part == p || w.inVault()
			if !slices.ContainsFunc(restored, func(s sighting) bool { return s.tx.ID() == part.id && (s.qc != nil || !needsQC) }) {
				w.failLocked(checkDurable, "%s has lost %s or its QC, although it had accepted %s", h.name, w.describe(part), short(p.id))
			}
		}
	}
}

// checkCommittees checks that a peer knows only committees that the operators have chosen, and that the last one ends
// when it must or when a proposal starts.
func (w *world) checkCommittees(h *host, committees []*fastpay.Committee, end uint64) {
	startsThen := func(e *epoch) bool { return e.committee.Start() == end }
	if end != committees[len(committees)-1].End() && !slices.ContainsFunc(w.epochs, startsThen) {
		w.failLocked(checkValid, "%s ends the epoch at %d, when no proposal starts", h.name, w.clock(end))
	}
	for _, c := range committees[1:] {
		i := slices.IndexFunc(w.epochs, func(e *epoch) bool { return e.committee.ID() == c.ID() })
		if i < 0 || w.epochs[i].predecessor.successor != w.epochs[i] || c.Start() > w.finalTime() {
			w.failLocked(checkValid, "%s has joined a committee of epoch %d that is not chosen or has not started", h.name, c.Epoch())
		}
	}
}

// checkQC checks I6 for a QC that a peer holds.
func (w *world) checkQC(h *host, p *payment, qc *fastpay.QC) {
	signed := func(i int) bool {
		return slices.ContainsFunc(qc.Certificates(), func(c *fastpay.Certificate) bool { return c.Signer() == i })
	}
	if !isQuorum(p.epoch.committee, signed) {
		w.failLocked(checkQuorum, "the QC of %s at %s has only %d votes", w.describe(p), h.name, len(qc.Certificates()))
	}
	for _, vote := range qc.Certificates() {
		if isQuorum(p.epoch.committee, func(i int) bool { return i != vote.Signer() && signed(i) }) {
			w.failLocked(checkQuorum, "the QC of %s at %s has a surplus vote", w.describe(p), h.name)
		}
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

// checkCause checks that the chain supports the cause that a peer reports for a payment whose slot is used.
func (w *world) checkCause(h *host, p *payment, e fastpay.StageEvidence) {
	if e.Cause == "" || e.Cause == fastpay.CauseUnused || p.Seq >= w.chain.nonce(p.Sender) {
		return
	}
	ever := func(account common.Address, name string) bool { return len(*w.chain.periods(account, name)) > 0 }
	use, right := w.chain.lanes[p.Sender][p.Seq], true
	switch e.Cause {
	case fastpay.CauseOutOfGas:
		right = ever(p.Recipient, refuses) || ever(p.Sender, strayed) || w.inSubBlocks() // where an unpaid fee uses all gas
	case fastpay.CauseBeforeParent:
		right = slices.Contains(p.Parents, e.Parent)
	case fastpay.CauseOutflow:
		right = e.Outflow != common.Hash{}
	case fastpay.CauseRedirected:
		right = use.position == p.id
	case fastpay.CauseSlotTaken:
		right = use.position != p.id && (!w.isHonestPayment(p) || slices.ContainsFunc(w.payments.bySender[p.Sender], p.isRival))
	}
	if !right || e.Cause != fastpay.CauseSettled && e.Block.Time >= p.ValidBefore {
		w.failLocked(checkStages, "%s reports the cause %s for %s", h.name, e.Cause, w.describe(p))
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
		if accused != nil && !accused.dishonest && accused.soleWriter() &&
			!w.record(a, epoch.committee).forged && !w.record(b, epoch.committee).forged {
			w.failLocked(checkConviction, "%s convicts %s with %s and %s", at.name, accused.name, short(a.ID()), short(b.ID()))
		}
	}
}

// checkConservation compares the balances that follow from the logs with the chain's state.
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
		if held := w.chain.balances[holding{testnet.Asset, w.vault()}]; w.inVault() && held != w.owed() {
			w.failLocked(checkConserved, "the vault holds %s and owes %s", money(held), money(w.owed()))
		}
	})
}
