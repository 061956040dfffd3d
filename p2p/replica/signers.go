package replica

import (
	"crypto/ed25519"

	"github.com/allegro-p2p/allegro/fastpay"
)

// signerSet is a set of signer indexes.
type signerSet [fastpay.MaxMembers / 64]uint64

// add inserts a signer, and reports whether it is new.
func (s *signerSet) add(signer int) bool {
	word, bit := &s[signer/64], uint64(1)<<(signer%64)
	added := *word&bit == 0
	*word |= bit
	return added
}

// quorumCounter sums the weight of a committee's members.
type quorumCounter struct {
	committee *fastpay.Committee
	counted   signerSet // several peers can prove the same vote key
	weight    uint64
}

// add counts a vote key if it is a member's, and reports whether the weight is at least a quorum.
func (q *quorumCounter) add(key ed25519.PublicKey) bool {
	if signer, member := q.committee.Index(key); member && q.counted.add(signer) {
		q.weight += q.committee.Weight(signer)
	}
	return q.weight >= q.committee.Quorum()
}
