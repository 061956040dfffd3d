package fastpay

import (
	"crypto/ed25519"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// A list is payments that a vault is to settle together, in their order. The signatures of a quorum under it stand for the
// QCs of all of them (section 11). Such a signature is no vote: it has a tag of its own, so nobody can turn it into a
// certificate that convicts its member, or that the member's store does not know.
var vaultList = crypto.Keccak256Hash([]byte("allegro/v1/vault/list"))

// MaxList is the most payments of a list. No transaction holds more.
const MaxList = 256

// ListDigest is what members sign for a list of at least one payment.
func (c *Committee) ListDigest(ids []ID) common.Hash {
	return crypto.Keccak256Hash(abiWords(vaultList, c.id, crypto.Keccak256Hash(concatHashes(ids))))
}

// SignList signs a list with a member's key; see [Board.MayCosign].
func (c *Committee) SignList(key ed25519.PrivateKey, ids []ID) ([64]byte, error) {
	return vaultScheme{}.signVote(key, c.ListDigest(ids))
}

// VerifyList reports whether the member at a signer index has signed a list.
func (c *Committee) VerifyList(signer int, ids []ID, signature [64]byte) bool {
	return vaultScheme{}.verifyVote(c, signer, c.ListDigest(ids), signature)
}

// MayCosign reports whether a member of a committee may sign a list that has a payment: it has voted for the payment, or
// knows that it is certified. Either way the signature promises nothing new.
func (b *Board) MayCosign(c *Committee, signer int, id ID) bool {
	rec, held := b.records[id]
	return held && rec.committee.id == c.id && (rec.certified || b.Voted(id, signer))
}

// settlesAlone reports whether the holder of a payment can have the chain execute it without the members. A vault knows
// nothing of what stands on a payment: it wants the payment's own QC.
func (r *record) settlesAlone() bool {
	return r.certified && (r.proved() || !r.committee.traits.needsOwnQC)
}
