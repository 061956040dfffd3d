package replica

import (
	"crypto/ed25519"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// maxPayment bounds a payment with its parents' QCs, in bytes, so that a message holds
// it with the header of its list.
const maxPayment = fastpay.MaxMessageSize - 4

// Payment is a payment as it is handed to others: with the QCs of the parents that it
// cites, as far as they are held. They are left out if no message takes all of them:
// who lacks them asks.
func (r *Replica) Payment(tx *fastpay.Tx) fastpay.Payment {
	p := fastpay.Payment{Tx: tx}
	r.Read(func(b *fastpay.Board) {
		for _, id := range tx.Envelope().Parents {
			if qc, ok := b.QC(id); ok {
				p.Parents = append(p.Parents, qc)
			}
		}
	})
	if len(p.Encode()) > maxPayment {
		p.Parents = nil
	}
	return p
}

// Payments are payments as they are handed to others at the same time, each as
// [Replica.Payment] says. The first of a lane in which many wait for their quorum brings a QC
// from below with it: a validator gives few votes above the last payment that it knows to be
// certified, and gossip may tell it a while later.
func (r *Replica) Payments(txs []*fastpay.Tx) []fastpay.Payment {
	out := make([]fastpay.Payment, len(txs))
	lanes := make(map[common.Hash]bool)
	for i, tx := range txs {
		out[i] = r.Payment(tx)
		if lanes[tx.LaneID()] || len(out[i].Parents) == fastpay.MaxParents {
			continue
		}
		lanes[tx.LaneID()] = true
		if qc := r.anchorQC(tx); qc != nil {
			with := fastpay.Payment{Tx: tx, Parents: append(out[i].Parents, qc)}
			if len(with.Encode()) <= maxPayment {
				out[i] = with
			}
		}
	}
	return out
}

// farBelow returns the QC of the last certified payment in a lane below another one, if so
// many are between them that validators may need it.
func (r *Replica) anchorQC(tx *fastpay.Tx) (qc *fastpay.QC) {
	r.Read(func(b *fastpay.Board) {
		for open := range fastpay.MaxDepth {
			below, held := b.Tx(tx.Envelope().Prev)
			if !held {
				return
			}
			if tx = below; b.Proved(tx.ID()) {
				if open >= fastpay.MaxDepth/2 {
					qc, _ = b.QC(tx.ID())
				}
				return
			}
		}
	})
	return qc
}

// NoteAnswer stores what a member, named by its vote key, answered to a payment that was
// submitted to it.
func NoteAnswer(b *fastpay.Board, member ed25519.PublicKey, tx *fastpay.Tx, res p2p.SubmitResult) {
	if res.Certificate != nil {
		// Known if gossip was faster.
		_ = b.AddCertificate(res.Certificate)
		return
	}
	committee, ok := b.Rules().Committee(tx.CommitteeID())
	if !ok {
		return
	}
	if signer, member := committee.Index(member); member {
		b.NoteReject(tx.ID(), signer, *res.Reject)
	}
}
