package fastpay

import (
	"crypto/ed25519"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// MaxSuccession bounds a succession, in bytes: the largest proposal and the signatures of 1,024 members.
const MaxSuccession = MaxProposal + 80<<10

// Succession proves a committee change: it is a proposal with the signatures of a quorum of the previous committee.
// Validators sign once finalized blocks have made the change irreversible. The previous committee suffices to verify
// it, without the chain. Immutable; safe for concurrent use.
type Succession struct {
	proposal *Proposal
	votes    []Word
	raw      []byte
}

// Word is a validator's succession vote: its signature of [SuccessionDigest]. In a vault, the signature of
// [VaultSuccessorDigest] for the contract is appended. Only the first signature covers the seats.
type Word struct {
	Signer    uint64
	Signature []byte
}

// successionBody is the RLP form of a succession.
type successionBody struct {
	Content rlp.RawValue // of the proposal
	Votes   []Word       // ascending by signer
}

// SuccessionDigest returns the digest that a validator signs with Ed25519 once the successor's epoch has started.
func SuccessionDigest(predecessor, proposal common.Hash) common.Hash {
	return H(tagSuccession, predecessor[:], proposal[:])
}

// VerifyWord verifies a succession vote in ordinary accounts. See also [Committee.VerifyWordFor].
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

// VerifyWordFor verifies a succession vote for a proposal. In a vault, the signature for the contract must be valid
// too.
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

// NewSuccession assembles a succession from verified votes, which must be ordered by signer index. It returns nil if
// their weight is below the quorum.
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

// ParseSuccession decodes and verifies a succession from this committee to the next.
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

// Proposal returns the chosen proposal, which contains the new committee.
func (s *Succession) Proposal() *Proposal { return s.proposal }

// VaultWords returns the signatures that a vault contract verifies, ordered by signer index, or nil if there is no
// vault. Do not modify the signatures.
func (s *Succession) VaultWords() (parts []Word) {
	for _, w := range s.votes {
		if len(w.Signature) > ed25519.SignatureSize {
			parts = append(parts, Word{w.Signer, w.Signature[ed25519.SignatureSize:]})
		}
	}
	return parts
}

// Encode returns the succession's wire and storage form. Do not modify.
func (s *Succession) Encode() []byte { return s.raw }

// ProposalOf returns the proposal in an encoded succession. It does not verify the signatures.
func ProposalOf(succession []byte) (*Proposal, error) {
	var body successionBody
	if err := decode("succession", succession, &body); err != nil {
		return nil, err
	}
	return decodeContent(body.Content)
}

// NewRecovery encodes a succession without signatures from the result of [ProposalContent]. It replaces a committee that
// has lost its quorum (section 4.8).
func NewRecovery(content []byte) []byte { return encode(&successionBody{Content: content}) }

// ParseRecovery decodes the result of [NewRecovery]. Nothing in it proves that it is authorized, so it must come from the
// network file.
func (c *Committee) ParseRecovery(raw []byte) (*Succession, error) {
	if c.LaneKind() == VaultLane {
		return nil, invalid("recovery: a vault accepts a committee only from a quorum of the previous one")
	}
	p, err := ProposalOf(raw)
	if err == nil {
		err = c.checkProposal(p)
	}
	if err != nil {
		return nil, err
	}
	return &Succession{proposal: p, raw: NewRecovery(p.content)}, nil
}
