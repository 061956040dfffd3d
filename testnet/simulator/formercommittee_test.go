package simulator

import (
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/rlp"
)

// formerCommittee replaces the committee, and then certifies arbitrary payments with all of the old one's keys.
func formerCommittee(w *world, e event, d dice) {
	old := w.changeCommittee(d, d.chance(50))
	if old == nil {
		return
	}
	s := w.newStranger(e.name("former"))
	if s == nil {
		return
	}
	defer s.close()
	for range 6 {
		if !w.sleep(between(d, 0, 2*time.Second)) {
			return
		}
		key := pick(d, w.accomplices...)
		env := w.invent(d, key, 10)
		env.CommitteeID = old.committee.ID()
		if p := w.sign(key, env); p != nil && w.forge(p) {
			w.count("forged QCs")
			var qc *fastpay.QC
			w.locked(func() { qc = p.qc() })
			w.handToPayee(p, qc.Certificates())
			for _, h := range some(d, w.honest(p2p.RoleValidator), 70) {
				s.submit(h, &wirePayment{p.tx.Encode(), []rlp.RawValue{qc.Encode()}})
			}
			s.deliver(d, w.sign(key, w.invent(d, key, 10)), w.honest(p2p.RoleValidator))
			var relieved bool // until then the vault has to trust it
			if w.locked(func() { relieved = w.isAppointed(old.successor.committee.ID()) }); relieved {
				pick(d, w.settleAnything, w.appointAnother)(d, old, func(int) bool { return true })
			}
		}
		if p := w.sign(key, w.invent(d, key, 0)); p != nil && p.epoch != old { // it never reaches the new committee
			w.handToPayee(p, w.votesOf(old, p))
		}
	}
}

// forge adds the votes of all members of a payment's committee, and reports whether it has succeeded.
func (w *world) forge(p *payment) bool {
	votes := w.votesOf(p.epoch, p)
	w.locked(func() {
		p.forged = true
		for _, vote := range votes {
			w.recordVote(p, vote, nil)
		}
	})
	return len(votes) == len(p.epoch.keys)
}

// votesOf signs a payment with all keys of a committee.
func (w *world) votesOf(e *epoch, p *payment) (votes []*fastpay.Certificate) {
	for signer, key := range e.keys {
		if batch, err := fastpay.SignBatch(e.committee, signer, []fastpay.ID{p.id}, key); w.must(err) {
			votes = append(votes, batch.Certificate(0))
		}
	}
	return votes
}

// handToPayee gives a wallet a payment and votes, as any full peer can in a response to a sync. A payee that has not
// learned of the new committee cannot detect a forgery, so it is left alone.
func (w *world) handToPayee(p *payment, votes []*fastpay.Certificate) {
	var (
		payee *host
		next  *epoch
	)
	w.locked(func() { payee, next = w.hosts[w.names[p.Recipient]], w.activeEpoch() })
	if payee == nil || !w.knows(payee, next) {
		return
	}
	w.use(payee, func(_ context.Context, peer *testnet.Peer) {
		var refusal error
		err := peer.Replica.Update(func(b *fastpay.Board) {
			refusal = b.AddTx(p.tx)
			for _, vote := range votes {
				refusal = errors.Join(refusal, b.AddCertificate(vote))
			}
		})
		w.log("%s receives %s with %d votes: %s", payee.name, short(p.id), len(votes), errorText(errors.Join(err, refusal)))
	})
}
