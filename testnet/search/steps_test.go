//go:build e2e

package search

import "fmt"

// step is a transition between two states.
type step struct {
	kind      stepKind
	to        state
	validator int
	payment   int
	account   account
}

type stepKind uint8

const (
	validatorVotes stepKind = iota
	validatorReads
	walletSigns
	walletReads
	timePasses
	honestSubmission
	hostileSubmission
	slotTaken
	accountEmptied
	exitAdvances
)

// steps calls visit for each step from a state.
func (s *search) steps(st *state, now situation, visit func(step)) {
	s.validatorSteps(st, now, visit)
	if s.wallet != nil {
		s.walletSteps(st, now, visit)
	}
	if st.length < window {
		s.chainSteps(now, func(next step, b block) {
			next.to = *st
			next.to.chain[st.length] = s.blockID(b)
			next.to.length++
			visit(next)
		})
	}
}

func (s *search) validatorSteps(st *state, now situation, visit func(step)) {
	for v, weight := range s.honest {
		if v > 0 && weight == s.honest[v-1] && st.votes[v] == st.votes[v-1] && st.reads[v] == st.reads[v-1] {
			continue // its steps are equivalent to those of the previous validator
		}
		for i := range s.possibleVotes(s.voterAt(st, now, v, st.chain[st.reads[v]])).votes.all() {
			next := step{kind: validatorVotes, to: *st, validator: v, payment: i}
			next.to.votes[v] |= only(i)
			visit(next)
		}
		if st.reads[v] < st.length-1 {
			next := step{kind: validatorReads, to: *st, validator: v}
			next.to.reads[v]++
			visit(next)
		}
	}
}

// chainSteps calls mine for each block that can follow the newest one.
func (s *search) chainSteps(now situation, mine func(step, block)) {
	head := s.chain.values[now.block]
	if head.tick < s.ticks {
		b := head
		b.tick++
		mine(step{kind: timePasses}, b)
	}
	if head.blocks < s.blocks {
		for i := range now.signed.all() {
			s.submit(now, head, i, mine)
		}
	}
	for _, a := range s.exits {
		if l, ok := s.advanceExit(head.ledger, a); ok {
			b := head
			b.ledger = l
			mine(step{kind: exitAdvances, account: a}, b)
		}
	}
	if head.outflows < s.outflows {
		for _, a := range s.outflowsBy {
			b := head
			b.outflows++
			b.tainted[a], b.strayed = true, true
			taken := b
			taken.takeSlot(a, slotUse{})
			mine(step{kind: slotTaken, account: a}, taken)
			if b.balance[a] > 0 {
				b.balance[a] = 0
				mine(step{kind: accountEmptied, account: a}, b)
			}
		}
	}
}

// submit mines a block with a payment, if the chain includes it and the bounds allow it.
func (s *search) submit(now situation, b block, i int, mine func(step, block)) {
	if s.vault && !now.certified.has(i) || !s.execute(&b.ledger, i) {
		return
	}
	p, next := s.payments[i], step{kind: honestSubmission, payment: i}
	b.blocks++
	if !s.readyPayments(now).has(i) {
		next.kind = hostileSubmission
		if s.vault {
			b.premature = 1 // there is no bound, so the count would only multiply the states
		} else if b.premature++; b.premature > s.premature {
			return
		}
	}
	if strays := !now.certified.has(i) && !p.byWallet; strays || !b.settled.has(i) {
		b.tainted[p.from], b.strayed = true, b.strayed || strays
	}
	mine(next, b)
}

// readyPayments returns the payments that an honest submitter with all evidence sends first.
func (s *search) readyPayments(now situation) set {
	ready, ok := s.ready[now]
	if ok {
		return ready
	}
	f := s.newFollower(observer{evidence: evidence{qcs: now.certified, txs: now.signed}, ledger: s.chain.values[now.block].ledger})
	f.untilAnswered(func() {
		ready = 0
		for i := range now.certified.all() {
			if f.board.Ready(s.payments[i].tx.ID()) {
				ready |= only(i)
			}
		}
	})
	s.ready[now] = ready
	return ready
}

// explain describes a step.
func (s *search) explain(from *state, now situation, next *step) string {
	switch v := next.validator; next.kind {
	case validatorVotes:
		reason := s.explainVote(s.voterAt(from, now, v, from.chain[from.reads[v]]), next.payment)
		return fmt.Sprintf("validator %d votes for %s %s", v, s.payments[next.payment].name, reason)
	case validatorReads:
		return fmt.Sprintf("validator %d reads the next block", v)
	case walletSigns:
		return "the wallet signs " + s.payments[next.payment].name
	case walletReads:
		return "the wallet reads the next block"
	case timePasses:
		return fmt.Sprint("an empty block starts tick ", s.chain.values[next.to.head()].tick)
	case slotTaken:
		return fmt.Sprint("a foreign transaction takes the next slot of ", next.account)
	case accountEmptied:
		return fmt.Sprint("a foreign transaction empties the account of ", next.account)
	case exitAdvances:
		if s.chain.values[next.to.head()].exited[next.account] {
			return fmt.Sprint(next.account, " completes the exit")
		}
		return fmt.Sprint(next.account, " requests an exit")
	}
	line := "a block executes " + s.payments[next.payment].name
	if next.kind == hostileSubmission {
		line += " prematurely"
	}
	if !s.chain.values[next.to.head()].settled.has(next.payment) {
		line += ", and it reverts"
	}
	return line
}
