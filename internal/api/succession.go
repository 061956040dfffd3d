package api

import (
	"encoding/hex"
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common/hexutil"
)

// SuccessionSchema is the schema of Succession.
const SuccessionSchema = "allegro.succession/v1"

// Succession describes the election of the next committee.
type Succession struct {
	Schema      string     `json:"schema"`
	CommitteeID string     `json:"committee_id"` // of the newest committee
	Epoch       string     `json:"epoch"`
	Start       *string    `json:"start"`     // start of the chosen successor's epoch, in Unix seconds; null until one is chosen
	Proposals   []Proposal `json:"proposals"` // known to this peer; validators receive all of them
}

// Proposal is a committee that a validator has proposed.
type Proposal struct {
	Hash       string   `json:"hash"`
	Proposer   string   `json:"proposer"`
	Epoch      string   `json:"epoch"`
	Start      string   `json:"start"` // Unix seconds
	End        string   `json:"end"`   // Unix seconds
	Chosen     bool     `json:"chosen"`
	ApprovedBy []string `json:"approved_by"` // current validators whose approval is in a finalized block
	Weight     uint64   `json:"weight"`      // their total weight
	Threshold  uint64   `json:"threshold"`   // weight required
	GasLimit   string   `json:"gas_limit"`   // per payment
	TipPerGas  string   `json:"tip_per_gas"` // in attodollars
	Members    []Seat   `json:"members"`     // by signer index
	// Fee and Surcharge are those of [netfile.Committee].
	Fee       netfile.Amount `json:"fee,omitzero"`
	Surcharge netfile.Amount `json:"surcharge,omitzero"`

	Missing []MissingApprovals `json:"missing_approvals,omitempty"`
	// Commands add the differences from the current committee, and warnings about concentrated weight.
	Changes  []string `json:"changes,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// MissingApprovals describes a committee whose quorum has yet to approve a proposal.
type MissingApprovals struct {
	Committee  string   `json:"committee"`  // current or proposed
	Weight     uint64   `json:"weight"`     // that the quorum still requires
	Validators []string `json:"validators"` // that have not approved
}

// Seat is a validator in a proposed committee.
type Seat struct {
	Name      string          `json:"name"`
	Key       netfile.Key     `json:"key"`
	Weight    uint64          `json:"weight"`
	NodeKey   netfile.Key     `json:"node_key"`
	Sponsor   netfile.Address `json:"sponsor"`
	Addresses []string        `json:"addresses"`
	Proof     *string         `json:"proof"`             // hex signature by the vote key; null if the validator's entry is unchanged
	Approver  netfile.Address `json:"approver,omitzero"` // see [netfile.Member]
}

// Member returns the seat without its proof.
func (s *Seat) Member() netfile.Member {
	return netfile.Member{Name: s.Name, Key: s.Key, Weight: s.Weight, NodeKey: s.NodeKey, Sponsor: s.Sponsor, Addresses: s.Addresses, Approver: s.Approver}
}

// ProposalOf describes a proposal for the successor of a network's last committee, without its approvals.
func ProposalOf(network *netfile.File, last *fastpay.Committee, p *fastpay.Proposal) Proposal {
	c, gas := p.Committee(), p.Committee().Gas()
	doc := Proposal{
		Hash: p.Hash().Hex(), Proposer: network.MemberName(last.ID(), p.Proposer()), Epoch: strconv.FormatUint(c.Epoch(), 10),
		Start: strconv.FormatUint(c.Start(), 10), End: strconv.FormatUint(c.End(), 10), Threshold: last.Quorum(), ApprovedBy: []string{},
		GasLimit: strconv.FormatUint(gas.Limit, 10), TipPerGas: gas.Tip.Dec(),
		Fee: netfile.Amount(c.Fees().Base), Surcharge: netfile.Amount(c.Fees().Surcharge),
	}
	for i, seat := range p.Seats() {
		m := c.Member(i)
		member := Seat{
			Name: seat.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: netfile.Address(seat.Sponsor), Addresses: document.List(seat.Addresses),
			Approver: netfile.Address(seat.Approver()),
		}
		if signature := seat.Signature(); len(signature) > 0 {
			member.Proof = new(hex.EncodeToString(signature))
		}
		doc.Members = append(doc.Members, member)
	}
	return doc
}

// Approval carries a proposal to an offline key, and its signed transaction back.
type Approval struct {
	Schema      string               `json:"schema"`
	Successions []netfile.Succession `json:"successions"` // that lead to the proposal's predecessor
	Proposal    hexutil.Bytes        `json:"proposal"`
	Transaction hexutil.Bytes        `json:"transaction,omitempty"`
}

// ApprovalSchema names the format of Approval.
const ApprovalSchema = "allegro.approval/v1"

// ProposeRequest asks a validator to propose a committee.
type ProposeRequest struct {
	Start uint64 `json:"start"` // Unix seconds
	End   uint64 `json:"end"`
	// GasLimit, TipPerGas, Fee and Surcharge are those of [netfile.Committee].
	GasLimit  uint64         `json:"gas_limit"`
	TipPerGas netfile.Amount `json:"tip_per_gas"`
	Fee       netfile.Amount `json:"fee,omitzero"`
	Surcharge netfile.Amount `json:"surcharge,omitzero"`
	Members   []Seat         `json:"members"`
}

// Approved confirms that a validator's approval was sent to the chain.
type Approved struct {
	Schema      string `json:"schema"`
	Proposal    string `json:"proposal"`
	Transaction string `json:"transaction"`
}

// ApprovedSchema is the schema of Approved.
const ApprovedSchema = "allegro.approved/v1"
