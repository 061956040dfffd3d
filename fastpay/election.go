package fastpay

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// maxOutsiders bounds the stored approvals from accounts that are not sponsors of the active committee. They may belong
// to future validators, or to anybody who pays the gas.
const maxOutsiders = 4096

// Approval is an operator's vote for a proposal: a transfer from the operator's sponsor or approver to [ApprovalAddress].
type Approval struct {
	Sponsor  common.Address
	Proposal common.Hash
}

// ApprovalAddress returns the account to which a committee's operators send the hashes of the proposals that they
// approve.
func ApprovalAddress(committee common.Hash) common.Address {
	h := H(tagApproval, committee[:])
	return common.Address(h[12:])
}

// Election determines the successor that a committee's operators choose. Its only input is the approvals in the
// finalized blocks of the committee's epoch, so all peers that read the same blocks get the same result. Not safe for
// concurrent use.
type Election struct {
	committee *Committee
	sponsors  []common.Address // by signer index
	maxLife   uint64
	state     ElectionState
}

// ElectionState is the persistent state of an election.
type ElectionState struct {
	Approvals []Approval    // the latest of each account, the oldest first
	Void      []common.Hash // proposals that reached their quorum too late or were superseded
	Chosen    []byte        // the encoded proposal that is currently chosen, if any
}

// NewElection resumes the election of a committee's successor from a stored state. sponsors are the committee's
// accounts by signer index (see [Seat.ApprovalAccount]), and maxLife is the network's [Rules.MaxLife].
func NewElection(c *Committee, sponsors []common.Address, maxLife uint64, state ElectionState) *Election {
	return &Election{c, sponsors, maxLife, state}
}

// State returns the state to persist. Do not modify.
func (e *Election) State() ElectionState { return e.state }

// Chosen returns the currently chosen proposal, or nil.
func (e *Election) Chosen() *Proposal {
	if len(e.state.Chosen) == 0 {
		return nil
	}
	p, err := decodeProposal(e.state.Chosen)
	if err != nil {
		return nil // unreachable: it was verified when it was chosen
	}
	return p
}

// Read processes, in order, the approvals of the next finalized block that has any, and returns a newly chosen
// proposal. The function proposal looks up a hash, and returns nil if it is unknown.
//
// If a quorum approves an unknown proposal, Read changes nothing and returns its hash as missing. No decision may rely
// on this block until the proposal is known.
func (e *Election) Read(time uint64, approvals []Approval, proposal func(common.Hash) *Proposal) (chosen *Proposal, missing common.Hash) {
	if p := e.Chosen(); p != nil && time >= p.committee.Start() {
		return nil, common.Hash{} // the epoch is over, and validators may have signed for that successor
	}
	next := e.dropOutsiders(lastOfEach(slices.Concat(e.state.Approvals, approvals)))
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
	if !approvedByQuorum(p.committee, func(i int) common.Address { return p.seats[i].ApprovalAccount() }, next, hash) {
		return nil, common.Hash{}
	}
	if p.committee.Start() < time+e.maxLife {
		e.state.Void = append(slices.Clone(e.state.Void), hash)
		return nil, common.Hash{}
	}
	if slices.Equal(e.state.Chosen, p.raw) {
		return nil, common.Hash{}
	}
	if before := e.Chosen(); before != nil { // a superseded proposal cannot be chosen again
		e.state.Void = append(slices.Clone(e.state.Void), before.hash)
	}
	e.state.Chosen = p.raw
	return p, common.Hash{}
}

// lastOfEach removes, in place, all approvals but the last of each account.
func lastOfEach(approvals []Approval) []Approval {
	last := make(map[common.Address]int, len(approvals))
	for i, a := range approvals {
		last[a.Sponsor] = i
	}
	kept := approvals[:0]
	for i, a := range approvals {
		if last[a.Sponsor] == i {
			kept = append(kept, a)
		}
	}
	return kept
}

// dropOutsiders drops the oldest approvals beyond maxOutsiders from accounts that are not sponsors. All validators drop
// the same ones.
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

// quorumOf returns the proposal that a quorum of the active committee approves.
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
