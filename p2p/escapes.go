package p2p

import (
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Peers up to release 2a65eff reject a passkey's signature whose client data has escape sequences. In gossip they would
// discard the whole message and penalize the neighbour that sent it, so such payments travel only by streams
// (section 3).

// errEscapes makes a peer ignore a gossip message, so that it neither forwards it nor penalizes the sender.
var errEscapes = fmt.Errorf("%w: a signature with escape sequences must not be gossiped", fastpay.NotPaymentTx)

func qcHasEscapes(qc *fastpay.QC) bool { return qc.Tx().HasEscapes() }

func paymentHasEscapes(p fastpay.Payment) bool {
	return p.Tx.HasEscapes() || slices.ContainsFunc(p.Parents, qcHasEscapes)
}

func evidenceHasEscapes(e *fastpay.Evidence) bool {
	a, b := e.Payments()
	return a.HasEscapes() || b.HasEscapes()
}

// withoutEscapes returns the payments and parents that may be gossiped. It does not modify its argument.
func withoutEscapes(payments []fastpay.Payment) []fastpay.Payment {
	if !slices.ContainsFunc(payments, paymentHasEscapes) {
		return payments
	}
	var kept []fastpay.Payment
	for _, p := range payments {
		if !p.Tx.HasEscapes() {
			kept = append(kept, fastpay.Payment{Tx: p.Tx, Parents: slices.DeleteFunc(slices.Clone(p.Parents), qcHasEscapes)})
		}
	}
	return kept
}
