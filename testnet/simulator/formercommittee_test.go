package simulator

import (
	"context"
	"errors"
	"fmt"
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
	s := w.newStranger(fmt.Sprintf("former-%d", e.number))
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
			w.handToPayee(p)
			var qc *fastpay.QC
			w.locked(func() { qc = p.qc() })
			for _, h := range some(d, w.honest(p2p.RoleValidator), 70) {
				s.submit(h, &wirePayment{p.tx.Encode(), []rlp.RawValue{qc.Encode()}})
			}
			s.deliver(d, w.sign(key, w.invent(d, key, 10)), w.honest(p2p.RoleValidator))
		}
	}
}

// forge adds the votes of all members of a payment's committee, and reports whether it has succeeded.
func (w *world) forge(p *payment) bool {
	w.locked(func() { p.forged = true })
	for signer, key := range p.epoch.keys {
		batch, err := fastpay.SignBatch(p.epoch.committee, signer, []fastpay.ID{p.id}, key)
		if !w.must(err) {
			return false
		}
		w.locked(func() { w.recordVote(p, batch.Certificate(0), nil) })
	}
	return true
}

// handToPayee gives a wallet a payment and its votes, as any full peer can in a response to a sync. A payee that has not
// learned of the new committee cannot detect the forgery, so it is left alone.
func (w *world) handToPayee(p *payment) {
	var (
		payee *host
		votes []*fastpay.Certificate
		next  *epoch
	)
	w.locked(func() { payee, votes, next = w.hosts[w.names[p.Recipient]], p.certificates(), w.activeEpoch() })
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
		w.log("%s receives the forged QC of %s: %s", payee.name, short(p.id), errorText(errors.Join(err, refusal)))
	})
}
