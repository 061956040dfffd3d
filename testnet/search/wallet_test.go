//go:build e2e

package search

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
)

// wallet is an honest payer that follows section 5. It owns the account alice, and pays the shop.
type wallet struct {
	amounts []uint16 // of its consecutive payments
}

// clockSlack is the margin in seconds of section 5, rule 6.
const clockSlack = 5

// walletPayments returns those of the payments that the wallet has signed.
func (s *search) walletPayments(payments set) set {
	return payments &^ (only(len(s.universe.payments)) - 1)
}

// planKey is everything that the wallet's next payment may depend on.
type planKey struct {
	evidence
	snapshot, amount uint16
}

// plan returns the next payment of alice, with its committee, or the reason why she must wait. The product chooses the
// slot and the parents. The expiry follows package planner.
func (s *search) plan(k planKey) (tx *fastpay.Tx, committee int, err error) {
	if tx, committee, err = s.planOf(s.newPeer(k.evidence), k); err == nil {
		s.checkPlanAfterEviction(k, tx)
	}
	return tx, committee, err
}

func (s *search) planOf(p *peer, k planKey) (tx *fastpay.Tx, committee int, err error) {
	at := s.snapshots[k.snapshot]
	now := at.Block().Time
	c := s.rules.CommitteeAt(now)
	committee = slices.Index(s.committees, c)
	e := fastpay.Envelope{
		ChainID: chainID, CommitteeID: c.ID(), Asset: usd, Sender: s.addresses[alice], Recipient: s.addresses[shop],
		Amount: units(k.amount), Fee: units(s.fee), MaxFee: s.rules.MaxFeeFor(c), ValidBefore: min(now+s.rules.DefaultLife(), s.rules.End(c)),
	}
	plan, err := p.ledgers[committee].Plan(e.Lane(), at, new(e.Debit()))
	if p.requireRead(err); err != nil {
		return nil, 0, err
	}
	e.Seq, e.Prev, e.Restart, e.Parents = plan.Seq, plan.Prev, plan.Restart, plan.Parents
	if plan.Expiry > 0 {
		e.ValidBefore = min(e.ValidBefore, plan.Expiry)
	}
	if e.ValidBefore < now+s.rules.MinSettle()+clockSlack {
		return nil, 0, errors.New("a parent or the epoch ends too soon")
	}
	id := c.TxID(&e)
	if s.drafts[id] == nil {
		s.drafts[id] = s.sign(e, alice)
	}
	return s.drafts[id], committee, p.decide(s.drafts[id], committee, at) // section 5, rule 9
}

// nextPayment returns the index of the payment that the wallet signs next, or -1 if it waits.
func (s *search) nextPayment(k planKey) int {
	i, ok := s.plans[k]
	if ok {
		return i
	}
	i = -1
	if tx, committee, err := s.plan(k); err == nil {
		i = s.adopt(tx, committee)
	}
	s.plans[k] = i
	return i
}

// adopt adds a payment of the wallet to the universe and returns its index, or -1 if the universe is full.
func (s *search) adopt(tx *fastpay.Tx, committee int) int {
	if i, ok := s.byID[tx.ID()]; ok {
		return i
	}
	i, e := len(s.payments), tx.Envelope()
	if i == maxPayments {
		s.truncated = true
		return -1
	}
	p := spec{
		name: fmt.Sprint("w", i), from: alice, to: shop, amount: uint16(e.Amount.Uint64()), seq: uint8(e.Seq), prev: foreign,
		fee: s.fee, expiry: tickOf(e.ValidBefore), committee: committee,
	}
	if e.Restart > 0 {
		p.restart = tickOf(e.Restart)
	}
	if below, ok := s.byID[e.Prev]; ok {
		p.prev = s.payments[below].name
	} else if e.Prev == e.Lane().Genesis() {
		p.prev = genesis
	} else if e.Prev == e.Lane().Restart(e.Seq, e.Restart) {
		p.prev = restart
	}
	var parents []string
	for _, id := range e.Parents {
		parents = append(parents, s.payments[s.byID[id]].name)
	}
	p.cites = strings.Join(parents, " ")
	s.add(p, tx).byWallet = true
	return i
}

// walletSteps lets the wallet read a block, or pay while it holds either all evidence or only its own payments.
func (s *search) walletSteps(st *state, now situation, visit func(step)) {
	if st.walletReads < st.length-1 {
		next := step{kind: walletReads, to: *st}
		next.to.walletReads++
		visit(next)
	}
	own := s.walletPayments(now.signed)
	if own.len() == len(s.wallet.amounts) {
		return
	}
	for _, e := range [...]evidence{{own, now.certified, now.signed}, {promised: own}} {
		if i := s.nextPayment(planKey{e, s.snapshotOf[st.chain[st.walletReads]], s.wallet.amounts[own.len()]}); i >= 0 && !own.has(i) {
			next := step{kind: walletSigns, to: *st, payment: i}
			next.to.signed |= only(i)
			visit(next)
		}
	}
}
