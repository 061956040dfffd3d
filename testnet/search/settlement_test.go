//go:build e2e

package search

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
)

// This file checks I11, "accepted means settled", for a payee that settles alone and for the validators.

// reliance is a payment that a peer expects to settle by submitting its closure before a deadline.
type reliance struct {
	payment  int
	closure  string // in the product's order, one byte for each payment
	deadline uint8  // tick
}

// laggingPayee is a payee that decided at a block, which may be older than the newest one.
type laggingPayee struct {
	situation
	read uint16
}

// settlement is a reliance with the payments that others can submit, from a ledger on.
type settlement struct {
	reliance
	certified set
	ledger    ledger
	reverts   bool // others also submit payments that revert, which only an accepted payment must survive
}

// payeePolicies are the policies that accept the most: that of an unconfigured wallet, and a rule without limits.
var payeePolicies = []acceptance.Policy{nil, {{At: fastpay.StageCertified}}}

// checkSettlement checks I11 at the newest block of a state. A payee may have accepted at any block of the state, so the
// check includes payments that were certified only after the acceptance.
func (s *search) checkSettlement(st *state, now situation) {
	head := &s.chain.values[now.block]
	if now.certified == 0 || head.strayed {
		return // I11 excepts outflows
	}
	for _, read := range st.chain[:st.length] {
		if !s.checked.payees.first(laggingPayee{now, read}) {
			continue
		}
		if read == now.block && head.tainted == [payers]bool{} { // after a revert, only accepted payments must settle
			s.checkValidators(now.certified, now.signed, head.ledger)
			s.checkIncompleteEvidence(now.certified, head.ledger)
		}
		s.checkPayees(now, s.chain.values[read].ledger, head.ledger)
	}
}

// checkPayees checks every payment that a payee accepts at a block, whichever QCs it holds.
func (s *search) checkPayees(now situation, at, head ledger) {
	candidates := now.certified &^ at.settled
	for qcs := range now.certified.subsets() {
		if qcs&candidates == 0 {
			continue
		}
		for _, txs := range [...]set{0, now.signed} {
			for _, h := range [...]history{started, followed, awaitsFinality} {
				o := observer{evidence: evidence{qcs: qcs, txs: txs}, ledger: at, history: h}
				for _, r := range s.acceptedBy(o) {
					if failure := s.failure(settlement{r, now.certified, head, true}); failure != "" {
						s.violate("I11: a payee with %s, which %s at tick %d, accepts %s", s.describe(o.evidence), h, at.tick, failure)
					}
				}
			}
		}
	}
}

// acceptedBy returns the unsettled payments that a payee accepts, before or after its node answers its questions.
func (s *search) acceptedBy(o observer) []reliance {
	all, ok := s.accepted[o]
	if ok {
		return all
	}
	f := s.newFollower(o)
	f.untilAnswered(func() {
		for i := range ((o.qcs | o.txs) &^ o.ledger.settled).all() {
			facts, closure := f.facts(s.payments[i].tx)
			accepts := func(p acceptance.Policy) bool { return p.Decide(facts, acceptance.Outstanding{}).Accepted }
			if !slices.ContainsFunc(payeePolicies, accepts) {
				continue
			}
			r := f.rely(i, closure)
			if r.deadline <= o.ledger.tick {
				s.violate("I11: a payee with %s accepts %s after its deadline", s.describe(o.evidence), s.payments[i].name)
			}
			if slices.Contains(all, r) {
				continue
			}
			all, s.everAccepted = append(all, r), s.everAccepted|only(i)
			if !s.vault {
				continue
			}
			if failure := f.proofFailure(closure); failure != "" {
				s.violate("I11: a payee with %s accepts %s, but %s", s.describe(o.evidence), s.payments[i].name, failure)
			}
		}
	})
	s.accepted[o] = all
	return all
}

// facts collects the input of an acceptance policy from the Board.
func (f *follower) facts(tx *fastpay.Tx) (facts acceptance.Payment, closure []*fastpay.Tx) {
	b, e := f.board, tx.Envelope()
	facts = acceptance.Payment{
		Asset: e.Asset, Amount: e.Amount, Stage: b.Stage(tx.ID()), Proved: b.Proved(tx.ID()),
		InVault: f.vault, Payout: e.Payout, MinSettle: time.Duration(f.rules.MinSettle()) * time.Second,
	}
	if facts.Stage != fastpay.StageCertified {
		return facts, nil
	}
	closure, _ = facts.ReadClosure(b, tx.ID(), maxPayments) // facts.Complete has the other result
	facts.Unshared = false                                  // checkValidators covers validators that have only this QC
	return facts, closure
}

// rely returns a payment's closure with the deadline that the Board reports.
func (f *follower) rely(i int, closure []*fastpay.Tx) reliance {
	order := make([]byte, len(closure))
	for k, tx := range closure {
		order[k] = byte(f.byID[tx.ID()])
	}
	deadline, _ := f.board.Deadline(f.payments[i].tx.ID())
	return reliance{i, string(order), tickOf(deadline)}
}

// checkValidators checks that validators can settle each certified payment whose predecessors are live. They receive every
// signed payment, including refused ones. Of the QCs they hold either all, or only that of the payment and those of cited
// payments, which its voters had to store: the dishonest validator may withhold the last vote of any other QC. A validator
// whose slots are full also lacks the cited payments that are executed.
func (s *search) checkValidators(certified, signed set, head ledger) {
	var cited set
	for i := range certified.all() {
		cited |= s.payments[i].parents & certified
	}
	for i := range certified.all() {
		if !s.livePath(&head.accounts, i) {
			continue
		}
		for _, o := range [...]observer{
			{evidence: evidence{qcs: certified}},
			{evidence: evidence{qcs: only(i) | cited}},
			{evidence: evidence{qcs: only(i) | cited&^head.used}, crowded: true},
		} {
			for _, o.history = range [...]history{started, followed} {
				o.txs, o.ledger = signed, head
				if failure := s.validatorFailure(o, certified, i); failure != "" {
					s.violate("I11: a validator with %s (full slots: %t), which %s, %s", s.describe(o.evidence), o.crowded, o.history, failure)
				}
			}
		}
	}
}

// checkIncompleteEvidence checks validators that have missed one pending payment. They may wait for it, but a closure that
// they regard as complete must settle. A closure cannot show that a credit of an executed payment is missing: package
// settle reads the payer's balance for that.
func (s *search) checkIncompleteEvidence(certified set, head ledger) {
	pending := certified &^ head.used
	for i := range head.used.all() {
		pending &^= s.payments[i].parents
	}
	for missed := range pending.all() {
		o := observer{evidence: evidence{qcs: certified &^ only(missed)}, ledger: head}
		f := s.newFollower(o)
		for i := range o.qcs.all() {
			closure, complete := f.validatorClosure(i)
			if !complete || !s.livePath(&head.accounts, i) {
				continue
			}
			if failure := s.failure(settlement{f.rely(i, closure), certified, head, false}); failure != "" {
				s.violate("I8: a validator with %s submits %s", s.describe(o.evidence), failure)
			}
		}
	}
}

// validatorClosure returns the payments that a validator submits for a payment, once its node has answered.
func (f *follower) validatorClosure(i int) (closure []*fastpay.Tx, complete bool) {
	f.untilAnswered(func() { closure, complete = f.board.PendingClosureBut(f.payments[i].tx.ID(), math.MaxInt, nil) })
	return closure, complete
}

// validatorFailure returns the reason why a validator cannot settle a payment, or "".
func (s *search) validatorFailure(o observer, certified set, i int) string {
	f, p := s.newFollower(o), s.payments[i]
	closure, complete := f.validatorClosure(i)
	if !complete {
		return "finds no complete closure for " + p.name
	}
	for _, tx := range closure {
		if part := f.byID[tx.ID()]; !s.livePath(&o.ledger.accounts, part) {
			return fmt.Sprintf("sends %s only after %s, which no node accepts", p.name, s.payments[part].name)
		}
	}
	if s.vault {
		if failure := f.cosignFailure(closure); failure != "" {
			return failure
		}
	}
	r := f.rely(i, closure)
	if r.deadline <= o.ledger.tick {
		return fmt.Sprintf("gives up %s, which is live, at tick %d", p.name, r.deadline)
	}
	if failure := s.failure(settlement{r, certified, o.ledger, false}); failure != "" {
		return "submits " + failure
	}
	return ""
}

// failure describes a way in which a closure fails to settle its payment before the deadline, or returns "". Others may
// first submit any certified payments in any order or exit, and the closure may be delayed until the last tick.
func (s *search) failure(k settlement) string {
	if k.ledger.tick >= k.deadline || k.ledger.settled.has(k.payment) {
		return ""
	}
	failure, ok := s.failures[k]
	if !ok {
		failure = s.findFailure(k)
		s.failures[k] = failure
	}
	return failure
}

func (s *search) findFailure(k settlement) string {
	submitted, order := k.ledger, make([]int, len(k.closure))
	for n, i := range []byte(k.closure) {
		order[n] = int(i)
		s.execute(&submitted, int(i))
	}
	if !submitted.settled.has(k.payment) {
		return fmt.Sprintf("%s with the deadline %d, but the closure %s does not settle it at tick %d",
			s.payments[k.payment].name, k.deadline, s.list(order), k.ledger.tick)
	}
	after := func(l ledger) string { return s.failure(settlement{k.reliance, k.certified, l, k.reverts}) }
	if delayed := k.ledger; delayed.tick < k.deadline-1 {
		delayed.tick = k.deadline - 1
		if failure := after(delayed); failure != "" {
			return failure
		}
	}
	for _, a := range s.exits {
		if l, ok := s.advanceExit(k.ledger, a); ok {
			if failure := after(l); failure != "" {
				return fmt.Sprint(failure, ", once ", a, " has requested or completed an exit")
			}
		}
	}
	for i := range k.certified.all() {
		if l := k.ledger; s.execute(&l, i) && (k.reverts || l.settled.has(i)) {
			if failure := after(l); failure != "" {
				return failure + ", once somebody has submitted " + s.payments[i].name
			}
		}
	}
	return ""
}
