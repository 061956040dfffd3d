package api

import "github.com/allegro-p2p/allegro/p2p/netfile"

// SuccessionSchema is the schema of Succession.
const SuccessionSchema = "allegro.succession/v1"

// Succession says who follows the newest committee.
type Succession struct {
	Schema      string     `json:"schema"`
	CommitteeID string     `json:"committee_id"` // of the newest one
	Epoch       string     `json:"epoch"`
	Start       *string    `json:"start"`     // when the chosen successor takes office, in Unix seconds; null: none is chosen
	Proposals   []Proposal `json:"proposals"` // that this peer knows: members know them
}

// Proposal is a committee that a member proposes.
type Proposal struct {
	Hash       string   `json:"hash"`
	Proposer   string   `json:"proposer"`
	Epoch      string   `json:"epoch"`
	Start      string   `json:"start"` // Unix seconds
	End        string   `json:"end"`   // Unix seconds
	Chosen     bool     `json:"chosen"`
	ApprovedBy []string `json:"approved_by"` // members of the committee before, in final blocks
	Weight     uint64   `json:"weight"`      // that they have there
	Threshold  uint64   `json:"threshold"`   // that is needed
	GasLimit   string   `json:"gas_limit"`   // of its payments
	TipPerGas  string   `json:"tip_per_gas"` // of its payments, in attodollars
	Members    []Seat   `json:"members"`     // by signer index
	// Fee and Surcharge are those of [netfile.Committee].
	Fee       netfile.Amount `json:"fee,omitzero"`
	Surcharge netfile.Amount `json:"surcharge,omitzero"`
}

// Seat describes a member that is proposed.
type Seat struct {
	Name      string          `json:"name"`
	Key       netfile.Key     `json:"key"`
	Weight    uint64          `json:"weight"`
	NodeKey   netfile.Key     `json:"node_key"`
	Sponsor   netfile.Address `json:"sponsor"`
	Addresses []string        `json:"addresses"`
	Proof     *string         `json:"proof"` // hex, by the vote key; null: the member keeps its place
}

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

// Approved says that an operator's approval is on its way.
type Approved struct {
	Schema      string `json:"schema"`
	Proposal    string `json:"proposal"`
	Transaction string `json:"transaction"`
}

// ApprovedSchema is the schema of Approved.
const ApprovedSchema = "allegro.approved/v1"
