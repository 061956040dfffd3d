package fastpay

import (
	"crypto/ed25519"
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// A list is a settlement batch: payments that a vault settles together, in order. A quorum's signatures of the list
// replace the QCs of all its payments (section 11). Such a signature is not a vote. It has its own domain tag, so it
// cannot be turned into a certificate that would prove an equivocation or be missing from the validator's store.
var vaultList = keccak256([]byte("allegro/v1/vault/list"))

// MaxList is the most payments in a list. More do not fit in one transaction.
const MaxList = 256

// ListDigest returns the digest that validators sign for a non-empty list.
func (c *Committee) ListDigest(ids []ID) common.Hash {
	return hashWords(vaultList, c.id, hashWords(ids...))
}

// SignList signs a list with a validator's vote key. See [Board.MayCosign].
func (c *Committee) SignList(key ed25519.PrivateKey, ids []ID) ([64]byte, error) {
	return vaultScheme{}.signVote(key, c.ListDigest(ids))
}

// VerifyList reports whether the validator at a signer index has signed a list.
func (c *Committee) VerifyList(signer int, ids []ID, signature [64]byte) bool {
	return vaultScheme{}.verifyVote(c, signer, c.ListDigest(ids), signature)
}

// MayCosign reports whether a validator may sign a list that contains a payment: it has voted for the payment, or knows
// that it is certified. In both cases the signature promises nothing new.
func (b *Board) MayCosign(c *Committee, signer int, id ID) bool {
	rec, held := b.records[id]
	return held && rec.committee.id == c.id && (rec.certified || b.Voted(id, signer))
}

// settlesAlone reports whether the holder of a payment can have the chain execute it without the validators. A vault
// does not look at descendants, so it requires the payment's own QC.
func (r *record) settlesAlone() bool {
	return r.certified && (r.proved() || !r.committee.traits.needsOwnQC)
}

// Certification returns the evidence that a payment is certified: the QC of the payment or of a successor, and the payments
// between the two. The QC is nil if the Board has none.
func (b *Board) Certification(id ID) (qc *QC, between []*Tx) {
	for rec := b.records[id]; rec != nil; {
		if qc, proved := b.QC(rec.tx.id); proved {
			return qc, between
		}
		if rec.tx.id != id {
			between = append(between, rec.tx)
		}
		above := rec.lane.at(rec.tx.env.Seq + 1)
		i := slices.IndexFunc(above, func(next *record) bool { return next.certified && next.lane.predecessor(next) == rec })
		if i < 0 {
			break
		}
		rec = above[i]
	}
	return nil, nil
}
