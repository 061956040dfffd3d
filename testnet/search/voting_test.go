//go:build e2e

package search

import (
	"fmt"
	"iter"

	"github.com/allegro-p2p/allegro/fastpay"
)

// decisions are a validator's answers to several payments.
type decisions struct {
	votes     set
	later     set // further votes once it has evicted finished payments
	permanent set // refused without the possibility of a retry
	doomed    set // those of votes and later that no sequence of the payments that the validator holds can settle
}

// decisionKey is everything that a decision may depend on.
type decisionKey struct {
	evidence
	asked    set
	snapshot uint16
}

// shuffleEvery is the ratio of all decisions to those that are repeated with shuffled evidence.
const shuffleEvery = 8

// decide asks the product which payments a validator would vote for.
func (s *search) decide(k decisionKey) decisions {
	if d, ok := s.decisions[k]; ok {
		return d
	}
	ask := func(p *peer) (d decisions) {
		for i := range k.asked.all() {
			if err := p.decide(s.payments[i].tx, s.payments[i].committee, s.snapshots[k.snapshot]); err == nil {
				d.votes |= only(i)
			} else if !fastpay.Classify(err).Retryable {
				d.permanent |= only(i)
			}
		}
		return d
	}
	d := ask(s.newPeer(k.evidence))
	if len(s.decisions)%shuffleEvery == 0 {
		p := s.newPeer(evidence{})
		if p.receiveShuffled(k.evidence, s.rng); ask(p) != d {
			s.violate("I4: the decisions of a validator with %s depend on the order of arrival", s.describe(k.evidence))
		}
	}
	if p := s.afterEviction(k.evidence, k.snapshot); p != nil {
		d.later = ask(p).votes &^ d.votes
	}
	for i := range (d.votes | d.later).all() {
		if !s.canSettle(ledger{accounts: s.accounts.values[k.snapshot]}, k.promised|k.qcs|k.txs, i) {
			d.doomed |= only(i)
		}
	}
	s.decisions[k] = d
	return d
}

// voter is an honest validator at a block, with the evidence that could reach it.
type voter struct {
	promised, certified, signed set
	snapshot                    uint16
}

// possibleVotes returns the payments that a validator votes for with at least one choice of evidence. The choice is made
// again for each vote, which covers every crash that leaves only the validator's own votes.
func (s *search) possibleVotes(v voter) decisions {
	if d, ok := s.voters[v]; ok {
		return d
	}
	var all decisions
	asked := v.signed &^ v.promised
	for e := range s.possibleEvidence(v) {
		d := s.decide(decisionKey{e, asked, v.snapshot})
		all.votes |= d.votes | d.later
		all.doomed |= d.doomed
		if all.votes == asked {
			break
		}
	}
	s.voters[v] = all
	return all
}

// possibleEvidence yields every combination of QCs and relevant payments that a validator could hold.
func (s *search) possibleEvidence(v voter) iter.Seq[evidence] {
	return func(yield func(evidence) bool) {
		relevant := s.relevant(v) &^ v.promised
		for qcs := range v.certified.subsets() {
			for txs := range (relevant &^ qcs).subsets() {
				if !yield(evidence{v.promised, qcs, txs}) {
					return
				}
			}
		}
	}
}

// relevant returns the payments that can affect a decision even without their QCs: predecessors of certified payments,
// each lane's last executed payment, and cited payments that are executed or uncertified.
func (s *search) relevant(v voter) (relevant set) {
	l := &s.accounts.values[v.snapshot]
	for i := range v.signed.all() {
		p := s.payments[i]
		if p.below >= 0 && v.certified.has(i) {
			relevant |= only(p.below)
		}
		if last := l.last[p.from]; last.settled {
			relevant |= only(int(last.payment))
		}
		for j := range p.parents.all() {
			if parent := s.payments[j]; parent.seq < l.nonce[parent.from] || !v.certified.has(j) {
				relevant |= only(j)
			}
		}
	}
	return relevant
}

// explainVote describes the least evidence with which a validator votes for a payment.
func (s *search) explainVote(v voter, i int) string {
	size := func(e evidence) int { return 2*e.qcs.len() + e.txs.len() }
	var least *evidence
	var evicted bool
	for e := range s.possibleEvidence(v) {
		d := s.decide(decisionKey{e, v.signed &^ v.promised, v.snapshot})
		if (least == nil || size(e) < size(*least)) && (d.votes | d.later).has(i) {
			least, evicted = &e, d.later.has(i)
		}
	}
	return fmt.Sprintf("at tick %d with %s, evicted %t", s.accounts.values[v.snapshot].tick, s.describe(*least), evicted)
}
