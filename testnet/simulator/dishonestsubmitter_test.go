package simulator

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// dishonestSubmitter sends any certified payments to the chain, in any order and ahead of the validators. The chain also
// takes an ordinary account's payment without a QC.
func dishonestSubmitter(w *world, e event, d dice) {
	for end := time.Now().Add(max(e.length, w.length-e.at)); time.Now().Before(end); {
		select {
		case <-w.news.Next():
		case <-w.ctx.Done():
			return
		}
		if !w.sleep(between(d, 0, 3*w.roundTrip)) || d.chance(50) {
			continue
		}
		var qcs []*fastpay.QC
		w.locked(func() {
			pending := slices.DeleteFunc(slices.Clone(w.payments.all), func(p *payment) bool { return !w.isPending(p) })
			for _, p := range some(d, pending, 50) {
				if qc := w.choose(d, p); qc != nil && len(qcs) < 8 {
					qcs = append(qcs, qc)
				}
			}
		})
		if len(qcs) > 0 {
			w.count("dishonest submissions")
			w.submitAnyway(qcs)
		}
	}
}

// choose returns the QC with which a dishonest submitter sends a payment, or nil. mu must be held.
func (w *world) choose(d dice, p *payment) *fastpay.QC {
	qc := p.qc()
	if qc == nil && d.chance(15) {
		qc = fastpay.NewQC(p.epoch.committee, p.tx, p.certificates())
		if !w.inVault() && !w.isHonestPayment(p) {
			w.setState(p.Sender, strayed, true) // a payer's second payment for a slot is a transaction outside the protocol
		}
	}
	if qc != nil {
		p.submitted = true
		w.logLocked("the dishonest submitter sends %s", short(p.id))
	}
	return qc
}

// submitAnyway sends payments in the given order. The node may refuse them.
func (w *world) submitAnyway(qcs []*fastpay.QC) {
	if !w.inVault() {
		for _, qc := range qcs {
			if err := w.sponsor(qc.Tx().Transaction(qc.Committee()), qc.Tx().Sender()); err != nil {
				w.log("the node refuses %s: %v", short(qc.Tx().ID()), err)
			}
		}
		return
	}
	list, contract := vaultlist.List{Committee: qcs[0].Committee()}, w.vault()
	for _, qc := range qcs {
		list.Add(qc, true) // it leaves out a payment that does not fit
	}
	w.must(w.send(w.newTransaction(list.Gas(), 3*gwei, tx76.Call{To: &contract, Input: list.Input()}), patron))
}
