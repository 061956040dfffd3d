package simulator

import (
	"cmp"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// The checkers in this file look at each vote of an honest validator. They require mu.

const (
	checkVoting  = "votes follow the rules"
	checkOneVote = "one vote per slot"
)

// maxDepth limits chains of pending credits, and a validator's votes in a lane above the last certified slot.
const maxDepth = 32

// checkVote checks an honest validator's vote. prompt means that the validator has just signed it.
func (w *world) checkVote(p *payment, vote *fastpay.Certificate, prompt bool) {
	signer := vote.Signer()
	voter := p.epoch.members[signer]
	if request := w.payments.roots[signedRoot{voter, p.CommitteeID, vote.Root()}]; request == nil {
		w.failLocked(checkValid, "a peer holds a vote for %s that %s has not signed", w.describe(p), voter.name)
	} else if request.withdrawn {
		w.failLocked(checkSigning, "%s has sent its vote for %s after its store had failed", voter.name, w.describe(p))
	} else if w.evicts() && time.Since(request.at) > time.Second {
		prompt = false // the payment was evicted before the observer saw the vote, and has returned
	}
	w.checkDurable(voter, p.seen, "its vote for "+short(p.id))
	for _, other := range w.payments.bySender[p.Sender] {
		if other != p && other.epoch == p.epoch && other.Seq == p.Seq && other.Restart == p.Restart && !other.forged &&
			other.votes[signer] != nil && !w.mayHaveForgotten(voter, other, signer) {
			w.failLocked(checkOneVote, "%s has voted for %s and %s", voter.name, w.describe(other), w.describe(p))
		}
	}
	problem := w.timelessFault(p)
	// A vote that was stored before a restart is signed regardless of time (rule 1).
	prompt = prompt && p.seen.After(voter.boot().from) && voter.rolledBack.IsZero()
	if since := time.Now().Add(-w.viewLag()); problem == "" && prompt && voter.awake(since, time.Now()) && !w.mayAwaitProposal(voter, p.epoch, since) {
		problem = cmp.Or(w.currentFault(p, since), w.laneFault(p, signer, since), w.fundsFault(p, since), w.admissionFault(p, signer, since))
	}
	if problem != "" {
		w.failLocked(checkVoting, "%s has voted for %s, although %s", voter.name, w.describe(p), problem)
	}
}

// checkRepeatedVote checks that a validator which has refused a payment had not voted for it before the request.
func (w *world) checkRepeatedVote(h *host, p *payment, asked time.Time) {
	if p == nil || p.forged || !w.pendingAt(time.Now())(p) || !h.sound(asked, time.Now()) {
		return
	}
	if w.evicts() && p.ValidBefore <= w.finalTime() {
		return // the remnant of an expired payment has no vote (section 4.4)
	}
	if since := p.holders[slices.Index(p.epoch.members, h)][h]; since.After(h.boot().from) && since.Before(asked) && p.epoch == w.activeEpoch() {
		w.failLocked(checkVoting, "%s refuses %s, for which it has voted", h.name, w.describe(p))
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
	case p.Asset == otherAsset && p.Amount.LtUint64(cent):
		return "its amount is below the minimum"
	case p.Fee.Lt(&fees.Base):
		return "its fee is too low"
	case p.Fee.Uint64() < fees.Base.Uint64()+fees.Surcharge.Uint64() && w.createsState(p):
		return "its fee lacks the surcharge"
	case w.inVault() && p.Recipient == w.vault():
		return "it pays the vault"
	case w.inVault() && p.epoch != w.epochs[0] && !w.isAppointed(c.ID()):
		return "the vault has not appointed its committee"
	}
	for _, id := range p.Parents {
		if parent := w.payments.byID[id]; parent == nil || parent.Recipient != p.Sender || parent.Asset != p.Asset || parent.Payout {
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
func (w *world) currentFault(p *payment, since time.Time) string {
	if problem := w.stateFault(&p.Envelope, since); problem != "" {
		return problem
	}
	switch used := w.chain.lanes[p.Sender]; {
	case p.Seq < uint64(len(used)) && used[p.Seq].at.Before(since):
		return "its slot is used"
	case p.ValidBefore < uint64(since.Unix())+w.leastLeft(p):
		return "less than min_settle remains"
	}
	return ""
}

// stateFault returns a state of the chain that has forbidden a payment since a time, or "".
func (w *world) stateFault(env *fastpay.Envelope, since time.Time) string {
	forbidden := []state{{env.Sender, frozen}}
	if w.inVault() {
		forbidden = append(forbidden, state{env.Sender, exiting}, state{w.vault(), frozen}, state{w.vault(), unbacked})
	} else {
		sponsor := w.epochOf(env.CommitteeID).committee.FeeRecipient(env.Lane())
		forbidden = append(forbidden, state{env.Recipient, frozen}, state{env.Recipient, refuses}, state{sponsor, frozen})
	}
	for _, s := range forbidden {
		if (s.name != frozen || env.Asset != otherAsset) && w.chain.periods(s.account, s.name).cover(since, time.Now()) {
			return w.nameOf(s.account) + " " + s.name
		}
	}
	return ""
}

// leastLeft returns the seconds that must remain of a payment's life when it gets a vote.
func (w *world) leastLeft(p *payment) uint64 {
	if slices.ContainsFunc(w.epochs, func(e *epoch) bool { return e.committee.Start() == p.ValidBefore }) {
		return w.seconds(4) + 3
	}
	return w.minSettle
}

// laneFault returns a rule by which other payments of the lane forbid a vote at every block since a time, or "".
func (w *world) laneFault(p *payment, signer int, since time.Time) string {
	voter := p.epoch.members[signer]
	hasVoted := func(other *payment) bool {
		return other.epoch == p.epoch && !other.forged && isBefore(other.holders[signer][voter], time.Now().Add(-100*time.Millisecond))
	}
	holds := func(prev *payment) bool {
		return hasVoted(prev) && (!w.evicts() || w.slotFreeAt(prev.Sender, prev.Seq, time.Now()))
	}
	// A transfer outside the protocol can carry any payment's id as its memo, so prev may name a payment of another slot.
	prev := w.payments.byID[p.Prev]
	precedes := prev != nil && prev.Lane() == p.Lane() && prev.Seq+1 == p.Seq
	if precedes && holds(prev) && prev.Restart != p.Restart || p.Prev == p.Lane().Genesis() && p.Restart != 0 {
		return "its predecessor is of another generation"
	}
	path := w.predecessors(p)
	if len(path) >= maxDepth && !slices.ContainsFunc(path[:maxDepth], func(prev *payment) bool { return prev.isCertifiable() || prev.votes[signer] == nil }) {
		return "too many of its predecessors wait for a quorum"
	}
	for _, prev := range path {
		if prev.ValidBefore < uint64(since.Unix())+w.leastLeft(prev)/2 {
			return "its predecessor " + short(prev.id) + " has no margin"
		}
	}
	return ""
}

// fundsFault returns why a payment was unfunded at every block since a time, or "".
func (w *world) fundsFault(p *payment, since time.Time) string {
	available, counted := w.mostSince(w.funds(p.Sender), since), make(map[fastpay.ID]bool)
	for _, own := range append(w.ancestors(p, func(a *payment) bool { return a.Sender == p.Sender && w.pendingAt(since)(a) })[1:], p) {
		for _, id := range own.Parents {
			credit := w.payments.byID[id]
			if credit != nil && !counted[id] && w.chain.executed[id] == nil && timeOf(credit.ValidBefore).After(since) && w.leastDepth(credit, since) <= maxDepth &&
				!w.chain.periods(credit.Sender, frozen).cover(since, time.Now()) {
				available, counted[id] = available+int64(credit.Amount.Uint64()), true
			}
		}
	}
	for _, prev := range w.predecessors(p) {
		available -= prev.debit()
	}
	if available < p.debit() && w.pendingAt(time.Now())(p) {
		return "at most " + money(available) + " are available"
	}
	return ""
}

// leastDepth returns the length of the chain of pending payments that ends in p, in which each has needed its only parent
// since a time.
func (w *world) leastDepth(p *payment, since time.Time) (depth int) {
	for ; p != nil && w.isPending(p); p = w.payments.byID[p.Parents[0]] {
		if depth++; len(p.Parents) != 1 || p.debit() <= w.mostSince(w.funds(p.Sender), since) {
			break
		}
	}
	return depth
}

// createsState reports whether a payment certainly requires the surcharge (section 4.9).
func (w *world) createsState(p *payment) bool {
	_, hadTokens := w.chain.balances[holding{p.Asset, p.Recipient}]
	_, hadAccount := w.chain.balances[holding{inside, p.Recipient}]
	return p.Payout || !w.inVault() && p.Seq == 0 || !hadTokens && !hadAccount
}

// admissionFault returns a limit of section 4.7 that a vote exceeds, or "". A payment whose QC came before the vote is
// sponsored anyway, so it counts toward no limit.
func (w *world) admissionFault(p *payment, signer int, since time.Time) string {
	var (
		voter              = p.epoch.members[signer]
		began              = voter.boot().from
		votes, newPayees   uint64
		reserved, exposure int64
	)
	for _, other := range w.payments.all {
		if other.epoch != p.epoch || other.votes[signer] == nil || other.forged || other.spare[signer] || !other.seen.After(began) {
			continue
		}
		if other.Sender == p.Sender {
			votes++
		}
		if other != p && time.Since(other.holders[signer][voter]) > 3*time.Second || !w.isPending(other) || !other.ended[voter].IsZero() {
			continue // its reservation may have ended
		}
		if cost := other.maxCost(); !w.inVault() {
			reserved, exposure = reserved+cost, exposure+max(0, cost-int64(other.Fee.Uint64()))
		} else if w.names[other.Recipient] == "" && other != p {
			newPayees++
		}
	}
	life := time.Until(timeOf(p.ValidBefore)) + time.Duration(w.finalityLag)*w.blockTime + 2*time.Second // by the validator's time
	backlog := time.Duration(newPayees) * w.blockTime / newPayeesPerBlock
	switch refilled := uint64(time.Since(began).Hours()*float64(w.perPayer)) + 1; {
	case p.spare[signer]:
	case w.chain.periods(addressOf(voter.account), penniless).cover(since, time.Now()):
		return "its sponsor " + penniless
	case votes > w.perPayer+refilled:
		return "its payer has reached the limit"
	case reserved > w.mostSince(holding{w.feeToken, addressOf(voter.account)}, since):
		return "its votes have reserved " + money(reserved)
	case w.budget > 0 && exposure > int64(w.budget):
		return "its votes may cost " + money(exposure) + " more than their fees"
	case backlog > w.blockTime && 2*backlog > life-w.urgency():
		return "the chain needs " + backlog.String() + " for earlier payments"
	}
	return ""
}

// newPayeesPerBlock is an upper bound for the payments to new accounts that a block executes in a vault.
const newPayeesPerBlock = 120

// urgency returns the remaining life at which a payment is urgent, if there is no backlog.
func (w *world) urgency() time.Duration {
	return max(time.Duration(w.minSettle)*time.Second/2, 2*w.blockTime+4*time.Second)
}
