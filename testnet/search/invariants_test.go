//go:build e2e

package search

import (
	"cmp"
	"math/big"
	"slices"
)

// checked records the arguments for which each costly check has run.
type checked struct {
	cosigners once[cosigner]
	safety    once[situation]
	funds     once[execution]
	progress  once[voter]
	liveness  once[voter]
	payees    once[laggingPayee]
}

type once[K comparable] map[K]struct{}

// first reports whether this is the first call with a key.
func (o *once[K]) first(key K) bool {
	if _, seen := (*o)[key]; seen {
		return false
	}
	if *o == nil {
		*o = make(once[K])
	}
	(*o)[key] = struct{}{}
	return true
}

// checkState checks the invariants of a state.
func (s *search) checkState(st *state, now situation) {
	if s.checked.safety.first(now) {
		s.checkSafety(now.certified, &s.chain.values[now.block])
	}
	s.checkSettlement(st, now)
	if s.vault {
		s.checkCosigning(st, now)
	}
	if s.wallet != nil {
		s.checkWallet(st, now)
	}
	if s.progress {
		s.checkProgress(st, now)
	}
}

// checkStep checks the invariants that refer to a step.
func (s *search) checkStep(from *state, now situation, next *step) {
	switch next.kind {
	case validatorVotes:
		v, p := next.validator, s.payments[next.payment]
		s.checkVote(from.votes[v], p)
		doomed := s.possibleVotes(s.voterAt(from, now, v, from.chain[from.reads[v]])).doomed
		if doomed.has(next.payment) && p.expiry > s.chain.values[now.block].tick {
			s.violate("an honest validator votes for %s, which the payments that it holds cannot settle in any order", p.name)
		}
	case walletSigns:
		if p := s.payments[next.payment]; p.convictsPayer&now.signed != 0 {
			s.violate("I10: %s and %s convict the honest payer", p.name, s.names(p.convictsPayer&now.signed))
		}
	case honestSubmission:
		before, p := &s.chain.values[now.block], s.payments[next.payment]
		if !s.chain.values[next.to.head()].settled.has(next.payment) && !s.exempt(before, p.from, 0) {
			s.violate("I8: an honest submitter sends %s, and it reverts", p.name)
		}
		if before.premature+s.outflows+s.handover == 0 { // otherwise a pending credit may not have counted
			s.checkSpendable(execution{now.certified, s.snapshotOf[now.block], s.snapshotOf[next.to.head()]})
		}
	}
}

// checkVote checks an honest validator's vote against the required fee and its earlier votes.
func (s *search) checkVote(earlier set, p *payment) {
	if p.fee < s.fee {
		s.violate("an honest validator votes for %s, whose fee is too low", p.name)
	}
	if rivals := p.convictsValidator & earlier; rivals != 0 {
		s.violate("I10: the votes for %s and %s convict an honest validator", p.name, s.names(rivals))
	}
}

// checkSafety checks I1 to I3 at a block.
func (s *search) checkSafety(certified set, b *block) {
	live := s.live(&b.accounts, certified)
	for a := range account(payers) {
		var lane []int
		funds, debits := b.balance[a], uint16(0)
		for i := range live.all() {
			if p := s.payments[i]; p.from == a {
				lane, debits = append(lane, i), debits+p.debit()
			} else if p.credits(a) {
				funds += p.amount
			}
		}
		s.checkLane(lane)
		if debits > funds && !s.exempt(b, a, 0) {
			s.violate("I1: the live certified payments %s debit %s %d, but the balance and credits are %d", s.names(live), a, debits, funds)
		}
	}
}

// checkLane checks I2 and I3 for the live certified payments of a lane.
func (s *search) checkLane(lane []int) {
	slices.SortFunc(lane, func(i, j int) int { return cmp.Compare(s.payments[i].seq, s.payments[j].seq) })
	for k := 1; k < len(lane); k++ {
		lower, upper := s.payments[lane[k-1]], s.payments[lane[k]]
		ancestor := upper
		for ancestor.seq > lower.seq && ancestor.below >= 0 {
			ancestor = s.payments[ancestor.below]
		}
		switch {
		case lower.seq == upper.seq:
			s.violate("I2: %s and %s are certified and live in one slot", lower.name, upper.name)
		case lower.restart != upper.restart:
			s.violate("I2: %s and %s are certified and live in different generations", lower.name, upper.name)
		case ancestor != lower:
			s.violate("I3: %s and %s are certified and live, but form no hash chain", lower.name, upper.name)
		}
	}
}

// exempt reports whether I1 and I8 exclude an account: it is tainted, or cites an unsettled payment of an exempt account.
// visited has a bit for each account that the recursion has passed.
func (s *search) exempt(b *block, a account, visited uint8) bool {
	if b.tainted[a] || visited&(1<<a) != 0 {
		return b.tainted[a]
	}
	for _, p := range s.payments {
		for i := range (p.parents &^ b.settled).all() {
			if p.from == a && s.exempt(b, s.payments[i].from, visited|1<<a) {
				return true
			}
		}
	}
	return false
}

// execution is a block that executes a payment, with the QCs that exist.
type execution struct {
	certified     set
	before, after uint16 // snapshots
}

// checkSpendable checks the second half of I4: executing a payment that already counted raises no spendable amount.
func (s *search) checkSpendable(e execution) {
	if !s.checked.funds.first(e) {
		return
	}
	p := s.newPeer(evidence{qcs: e.certified})
	spendable := func(a account, snapshot uint16) *big.Int {
		plan, err := p.ledgers[0].Plan(s.lane(a), s.snapshots[snapshot], nil)
		if p.requireRead(err); err != nil {
			return nil // the lane waits for a restart
		}
		return plan.Funds.Spendable
	}
	for a := range account(len(s.balances)) {
		if before, after := spendable(a, e.before), spendable(a, e.after); before != nil && after != nil && after.Cmp(before) > 0 {
			s.violate("I4: the block raises the spendable amount of %s from %s to %s", a, before, after)
		}
	}
}
