package fastpay

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// MaxProposal bounds a proposal, in bytes: 1,024 members with a few addresses each.
const MaxProposal = 768 << 10

// Seat holds a proposed validator's details that are in the network file but not in the [Committee].
type Seat struct {
	Name      string
	Sponsor   common.Address
	Addresses []string
	// Proof is the vote key's signature of [SeatDigest], which prevents choosing a mistyped key. A validator that keeps
	// its keys and sponsor from the previous committee needs none. An approver's address follows the signature, because
	// peers of earlier versions accept a succession whatever its proofs contain.
	Proof []byte
}

// Signature returns Proof without the approver's address.
func (s Seat) Signature() []byte {
	if len(s.Proof)%ed25519.SignatureSize == common.AddressLength {
		return s.Proof[:len(s.Proof)-common.AddressLength]
	}
	return s.Proof
}

// Approver returns the account that approves proposals in place of the sponsor, or zero.
func (s Seat) Approver() common.Address { return common.BytesToAddress(s.Proof[len(s.Signature()):]) }

// ApprovalAccount returns the approver, or the sponsor if there is none.
func (s Seat) ApprovalAccount() common.Address { return cmp.Or(s.Approver(), s.Sponsor) }

// WithApprover returns the seat with another approver. Zero selects the sponsor.
func (s Seat) WithApprover(account common.Address) Seat {
	if s.Proof = s.Signature(); account != (common.Address{}) {
		s.Proof = slices.Concat(s.Proof, account[:])
	}
	return s
}

// SeatDigest returns the digest that a validator signs with its Ed25519 vote key to accept a seat.
func SeatDigest(chainID uint64, m Member, s Seat) common.Hash {
	return H(tagSeat, encode([]any{chainID, m.Key[:], m.NodeKey[:], s.Name, s.Sponsor, s.Addresses}))
}

// Proposal is a proposed successor of a committee. Immutable; safe for concurrent use.
type Proposal struct {
	hash        common.Hash
	predecessor common.Hash
	committee   *Committee
	seats       []Seat // by signer index
	proposer    uint64 // signer index in the previous committee
	signature   []byte // the proposer's
	content     []byte
	raw         []byte
}

// proposalBody is the RLP form of a proposal.
type proposalBody struct {
	Content   rlp.RawValue // a proposalContent; the proposal's hash covers only this
	Proposer  uint64
	Signature []byte
}

// proposalContent is the part of a proposal that operators review and approve.
type proposalContent struct {
	Predecessor common.Hash
	Committee   committeeBody
	Seats       []Seat
}

// ProposalContent encodes a proposal for the successor of a committee. The proposer signs its [ProposalDigest].
func ProposalContent(predecessor, successor *Committee, seats []Seat) []byte {
	return encode(&proposalContent{predecessor.ID(), successor.body, seats})
}

// ProposalDigest returns the digest that the proposer signs with Ed25519. It is also the proposal's hash, which
// operators approve.
func ProposalDigest(content []byte) common.Hash { return H(tagProposal, content) }

// NewProposal encodes a signed proposal. [Committee.ParseProposal] decodes it.
func NewProposal(content []byte, proposer int, signature []byte) []byte {
	return encode(&proposalBody{content, uint64(proposer), signature})
}

// ParseProposal decodes and verifies a proposal for the committee's successor. sponsors are the committee's sponsors,
// by signer index.
func (c *Committee) ParseProposal(raw []byte, sponsors []common.Address) (*Proposal, error) {
	p, err := decodeProposal(raw)
	if err == nil {
		err = c.checkProposal(p)
	}
	if err != nil {
		return nil, err
	}
	proposer, err := c.signer(p.proposer)
	if err != nil {
		return nil, err
	}
	if !c.verify(proposer, p.hash, p.signature) {
		return nil, invalid("proposal: signature of validator %d does not verify", proposer)
	}
	for i, seat := range p.seats {
		m := p.committee.Member(i)
		if at, stays := c.index[m.Key]; stays && c.Member(at).NodeKey == m.NodeKey && sponsors[at] == seat.Sponsor {
			continue
		}
		digest := SeatDigest(c.ChainID(), m, seat)
		if !ed25519.Verify(m.Key[:], digest[:], seat.Signature()) {
			return nil, invalid("proposal: %s has not signed its seat with its vote key", seat.Name)
		}
	}
	return p, nil
}

// checkProposal checks everything except signatures.
func (c *Committee) checkProposal(p *Proposal) error {
	if p.predecessor != c.ID() {
		return refuse(WrongCommittee, "the proposal is for the successor of committee %s, not of %s", short(p.predecessor), short(c.ID()))
	}
	if err := c.checkSuccessor(p.committee, p.seats); err != nil {
		return invalid("proposal: %v", err)
	}
	return nil
}

// decodeProposal decodes a proposal without checking it against a predecessor.
func decodeProposal(raw []byte) (*Proposal, error) {
	if len(raw) > MaxProposal {
		return nil, invalid("proposal has %d bytes: must be at most %d", len(raw), MaxProposal)
	}
	var body proposalBody
	if err := decode("proposal", raw, &body); err != nil {
		return nil, err
	}
	p, err := decodeContent(body.Content)
	if err != nil {
		return nil, err
	}
	p.proposer, p.signature, p.raw = body.Proposer, body.Signature, raw
	return p, nil
}

func decodeContent(raw []byte) (*Proposal, error) {
	var content proposalContent
	if err := decode("proposal", raw, &content); err != nil {
		return nil, err
	}
	b := content.Committee
	successor, err := b.committee()
	if err != nil {
		return nil, invalid("proposal: %v", err)
	}
	return &Proposal{hash: ProposalDigest(raw), predecessor: content.Predecessor, committee: successor, seats: content.Seats, content: raw}, nil
}

// checkSuccessor returns an error if next cannot succeed c, regardless of approvals.
func (c *Committee) checkSuccessor(next *Committee, seats []Seat) error {
	switch {
	case next.ChainID() != c.ChainID() || next.LaneKind() != c.LaneKind():
		return fmt.Errorf("its chain or lane kind differs from the current committee's")
	case next.Vault() != c.Vault() || next.VaultVersion() != c.VaultVersion():
		return fmt.Errorf("it uses vault %s, but the current committee uses %s", next.Vault(), c.Vault())
	case next.Epoch() != c.Epoch()+1:
		return fmt.Errorf("its epoch is %d: must be %d", next.Epoch(), c.Epoch()+1)
	case next.Start() <= c.Start():
		return fmt.Errorf("it starts at %d: must start after the current committee does", next.Start())
	case len(seats) != next.Len():
		return fmt.Errorf("it describes %d of %d members", len(seats), next.Len())
	}
	names := make(map[common.Address]string, len(seats))
	for i, seat := range seats {
		if paid := next.terms().sponsors; paid != nil && paid[i] != seat.Sponsor {
			return fmt.Errorf("the fees of %s go to %s, not to its sponsor %s", seat.Name, paid[i], seat.Sponsor)
		}
		if other, taken := names[seat.Sponsor]; taken {
			return fmt.Errorf("%s and %s have the same sponsor: each validator needs its own account to approve proposals", other, seat.Name)
		}
		names[seat.Sponsor] = seat.Name
	}
	return nil
}

// Hash returns the hash that operators approve.
func (p *Proposal) Hash() common.Hash { return p.hash }

// Predecessor returns the id of the committee that the proposal would replace.
func (p *Proposal) Predecessor() common.Hash { return p.predecessor }

// Committee returns the proposed committee.
func (p *Proposal) Committee() *Committee { return p.committee }

// Seats returns the details of the proposed validators, by signer index. Do not modify.
func (p *Proposal) Seats() []Seat { return p.seats }

// Proposer returns the proposer's signer index in the previous committee.
func (p *Proposal) Proposer() int { return int(p.proposer) }

// Encode returns the proposal's wire form. Do not modify.
func (p *Proposal) Encode() []byte { return p.raw }
