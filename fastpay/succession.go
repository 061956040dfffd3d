package fastpay

import (
	"crypto/ed25519"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// MaxSuccession bounds a succession, in bytes: the largest proposal and the signatures of 1,024 members.
const MaxSuccession = MaxProposal + 80<<10

// Succession says which committee has followed another one: a proposal with the signatures of a quorum of the
// one before. Each member signs once that is settled by final blocks. Whoever knows the one committee needs no
// more to know the other, and no chain. Immutable; safe for concurrent use.
type Succession struct {
	proposal *Proposal
	votes    []Word
	raw      []byte
}

// Word is a member's signature for a successor. In a vault it is two, one behind the other: that of [SuccessionDigest],
// which alone covers the seats, and the voter's of [VaultSuccessorDigest], which the contract reads.
type Word struct {
	Signer    uint64
	Signature []byte
}

// successionBody is the RLP form of a succession.
type successionBody struct {
	Content rlp.RawValue // of the proposal
	Votes   []Word       // ascending by signer
}

// SuccessionDigest is what a member of a committee signs with Ed25519 once the successor's office has begun.
func SuccessionDigest(predecessor, proposal common.Hash) common.Hash {
	return H(tagSuccession, predecessor[:], proposal[:])
}

// VerifyWord returns an error if a word is no member's for a successor, where money is in ordinary accounts; see
// [Committee.VerifyWordFor].
func (c *Committee) VerifyWord(proposal common.Hash, w Word) error {
	signer, err := c.signer(w.Signer)
	if err != nil {
		return err
	}
	if !c.verify(signer, SuccessionDigest(c.ID(), proposal), w.Signature) {
		return invalid("succession: signature of validator %d does not verify", signer)
	}
	return nil
}

// VerifyWordFor returns an error if a word is no member's for a proposed successor. In a vault it counts only if the
// contract takes it too.
func (c *Committee) VerifyWordFor(p *Proposal, w Word) error {
	if size := c.traits.successionVoteSize; len(w.Signature) != size {
		return invalid("succession: a signature has %d bytes: must have %d", len(w.Signature), size)
	}
	forPeers, forVault := w.Signature[:ed25519.SignatureSize], w.Signature[ed25519.SignatureSize:]
	if err := c.VerifyWord(p.hash, Word{w.Signer, forPeers}); err != nil {
		return err
	}
	if !c.scheme.verifyAppointment(c, p.committee, int(w.Signer), forVault) {
		return invalid("succession: vault signature of validator %d does not verify", w.Signer)
	}
	return nil
}

// NewSuccession puts together what verified words say. They ascend by signer. It returns nil if they weigh less
// than the quorum.
func (c *Committee) NewSuccession(p *Proposal, votes []Word) *Succession {
	weight := uint64(0)
	for _, w := range votes {
		weight += c.Weight(int(w.Signer))
	}
	if weight < c.Quorum() {
		return nil
	}
	return &Succession{p, slices.Clone(votes), encode(&successionBody{p.content, votes})}
}

// ParseSuccession decodes and verifies which committee has followed this one.
func (c *Committee) ParseSuccession(raw []byte) (*Succession, error) {
	if len(raw) > MaxSuccession {
		return nil, invalid("succession has %d bytes: must be at most %d", len(raw), MaxSuccession)
	}
	var body successionBody
	if err := decode("succession", raw, &body); err != nil {
		return nil, err
	}
	p, err := decodeContent(body.Content)
	if err == nil {
		err = c.checkProposal(p)
	}
	if err != nil {
		return nil, err
	}
	weight := uint64(0)
	for i, w := range body.Votes {
		if i > 0 && w.Signer <= body.Votes[i-1].Signer {
			return nil, invalid("succession: signatures are not strictly ascending by signer at index %d", i)
		}
		if err := c.VerifyWordFor(p, w); err != nil {
			return nil, err
		}
		weight += c.Weight(int(w.Signer))
	}
	if weight < c.Quorum() {
		return nil, invalid("succession has weight %d of %d, but the quorum is %d", weight, c.Total(), c.Quorum())
	}
	return &Succession{p, body.Votes, raw}, nil
}

// Proposal is what was chosen, with the new committee.
func (s *Succession) Proposal() *Proposal { return s.proposal }

// VaultWords returns the part of each word that the contract of a vault reads, ascending by signer; none without a vault.
// Do not modify the signatures.
func (s *Succession) VaultWords() (parts []Word) {
	for _, w := range s.votes {
		if len(w.Signature) > ed25519.SignatureSize {
			parts = append(parts, Word{w.Signer, w.Signature[ed25519.SignatureSize:]})
		}
	}
	return parts
}

// Encode returns the succession as it is passed on and stored. Do not modify.
func (s *Succession) Encode() []byte { return s.raw }

// ProposalOf returns what a succession says that was verified before.
func ProposalOf(succession []byte) (*Proposal, error) {
	var body successionBody
	if err := decode("succession", succession, &body); err != nil {
		return nil, err
	}
	return decodeContent(body.Content)
}
