package replica

import (
	"crypto/ed25519"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// maxPayment limits an encoded payment with its parents' QCs, so that it fits into a message with the list header.
const maxPayment = fastpay.MaxMessageSize - 4

// Payment prepares a payment for sending by attaching the known QCs of its parents. If they do not all fit into a
// message it attaches none, and receivers fetch them.
func (r *Replica) Payment(tx *fastpay.Tx) fastpay.Payment {
	p := fastpay.Payment{Tx: tx}
	r.Read(func(b *fastpay.Board) {
		for _, id := range tx.Envelope().Parents {
			if qc, ok := b.QC(id); ok {
				p.Parents = append(p.Parents, qc)
			}
		}
	})
	if p.Size() > maxPayment {
		p.Parents = nil
	}
	return p
}

// Payments is like [Replica.Payment] for payments that are sent together. If many payments in a lane await their
// quorum, the first one also carries the QC of the lane's last certified payment. A validator votes only a few slots
// beyond the last payment that it knows to be certified, and gossip may deliver that QC late.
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
			if with.Size() <= maxPayment {
				out[i] = with
			}
		}
	}
	return out
}

// anchorQC returns the QC of the last certified payment before tx in its lane, if it is so far back that validators may
// need it.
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

// NoteAnswer stores a validator's response to a submitted payment. member is the validator's vote key.
func NoteAnswer(b *fastpay.Board, member ed25519.PublicKey, tx *fastpay.Tx, res p2p.SubmitResult) {
	if res.Certificate != nil {
		// The vote is already known if gossip was faster.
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
