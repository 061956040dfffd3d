package fastpay

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// maxStrangers bounds the approvals of accounts that sponsor no member of the committee in office. They
// may be future members, or anybody who pays the fee for it.
const maxOutsiders = 4096

// Approval is an operator's word for a proposal: a payment of his sponsor account to [ApprovalAddress].
type Approval struct {
	Sponsor  common.Address
	Proposal common.Hash
}

// ApprovalAddress is the account to which the operators of a committee send the hashes of proposals.
func ApprovalAddress(committee common.Hash) common.Address {
	h := H(tagApproval, committee[:])
	return common.Address(h[12:])
}

// Election finds out which successor the operators of a committee choose, from the approvals in the final
// blocks of its office alone: who reads the same blocks finds the same. Not safe for concurrent use.
type Election struct {
	committee *Committee
	sponsors  []common.Address // of its members, by signer index
	maxLife   uint64
	state     ElectionState
}

// ElectionState is what an election has found out, to be stored.
type ElectionState struct {
	Approvals []Approval    // the last one of each account, the oldest first
	Void      []common.Hash // proposals that had their quorum too late
	Chosen    []byte        // the proposal that stands; empty: none
}

// NewElection returns the election of a committee's successor with what was found out before. sponsors are
// those of its members, by signer index. maxLife is the network's.
func NewElection(c *Committee, sponsors []common.Address, maxLife uint64, state ElectionState) *Election {
	return &Election{c, sponsors, maxLife, state}
}

// State is what to store. Do not modify.
func (e *Election) State() ElectionState { return e.state }

// Chosen is the proposal that stands, nil if there is none.
func (e *Election) Chosen() *Proposal {
	if len(e.state.Chosen) == 0 {
		return nil
	}
	p, err := decodeProposal(e.state.Chosen)
	if err != nil {
		return nil // it was verified when it was chosen
	}
	return p
}

// Read takes in the approvals of the next final block that has some, in their order. proposal returns what a
// hash stands for, nil if it is not known. If the members stand by an unknown one nothing is taken in: lacking is
// its hash, and no decision may rely on this block before it is known.
func (e *Election) Read(time uint64, approvals []Approval, proposal func(common.Hash) *Proposal) (chosen *Proposal, missing common.Hash) {
	if p := e.Chosen(); p != nil && time >= p.committee.Start() {
		return nil, common.Hash{} // the office is over, and members may have signed for that successor
	}
	next := slices.Clone(e.state.Approvals)
	for _, a := range approvals {
		next = append(slices.DeleteFunc(next, func(old Approval) bool { return old.Sponsor == a.Sponsor }), a)
	}
	next = e.dropOutsiders(next)
	hash, found := e.quorumOf(next)
	if !found || slices.Contains(e.state.Void, hash) {
		e.state.Approvals = next
		return nil, common.Hash{}
	}
	p := proposal(hash)
	if p == nil {
		return nil, hash
	}
	e.state.Approvals = next
	if !approvedByQuorum(p.committee, func(i int) common.Address { return p.seats[i].Sponsor }, next, hash) {
		return nil, common.Hash{}
	}
	if p.committee.Start() < time+e.maxLife {
		e.state.Void = append(slices.Clone(e.state.Void), hash)
		return nil, common.Hash{}
	}
	if slices.Equal(e.state.Chosen, p.raw) {
		return nil, common.Hash{}
	}
	if before := e.Chosen(); before != nil { // what was given up stays so
		e.state.Void = append(slices.Clone(e.state.Void), before.hash)
	}
	e.state.Chosen = p.raw
	return p, common.Hash{}
}

// forgetStrangers drops the oldest approvals of accounts that sponsor no member, if there are too many. All
// members drop the same ones.
func (e *Election) dropOutsiders(approvals []Approval) []Approval {
	outsiders := 0
	for _, a := range approvals {
		if !slices.Contains(e.sponsors, a.Sponsor) {
			outsiders++
		}
	}
	if outsiders <= maxOutsiders {
		return approvals
	}
	return slices.DeleteFunc(approvals, func(a Approval) bool {
		drop := outsiders > maxOutsiders && !slices.Contains(e.sponsors, a.Sponsor)
		if drop {
			outsiders--
		}
		return drop
	})
}

// quorumOf returns the proposal that a quorum of the members stands by.
func (e *Election) quorumOf(approvals []Approval) (common.Hash, bool) {
	seen := make(map[common.Hash]bool)
	for _, a := range approvals {
		if seen[a.Proposal] || !slices.Contains(e.sponsors, a.Sponsor) {
			continue
		}
		seen[a.Proposal] = true
		if approvedByQuorum(e.committee, func(i int) common.Address { return e.sponsors[i] }, approvals, a.Proposal) {
			return a.Proposal, true
		}
	}
	return common.Hash{}, false
}

// standsBy reports whether members that weigh a quorum of a committee approve of a proposal.
func approvedByQuorum(c *Committee, sponsor func(signer int) common.Address, approvals []Approval, hash common.Hash) bool {
	approved := make(map[common.Address]bool)
	for _, a := range approvals {
		if a.Proposal == hash {
			approved[a.Sponsor] = true
		}
	}
	weight := uint64(0)
	for i := range c.Len() {
		if approved[sponsor(i)] {
			weight += c.Weight(i)
		}
	}
	return weight >= c.Quorum()
}
