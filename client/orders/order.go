package orders

import (
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// State is the state of an order.
type State string

const (
	// Waiting means that the payment is known but the policy has not accepted it. It has no messages yet.
	Waiting State = "waiting"
	// Accepted means that the policy has accepted the payment.
	Accepted State = "accepted"
	// Reversed means that the payment failed or expired after it was accepted.
	Reversed State = "reversed"
	// Final means that a finalized block includes the payment.
	Final State = "final"
)

// Order is an incoming payment to one of the accounts, with the payee's decision on it.
type Order struct {
	ID     fastpay.ID
	Payer  common.Address
	Payee  common.Address
	Asset  common.Address
	Amount uint256.Int // in token units
	Fee    uint256.Int // paid to the network by the payer, in addition to Amount
	Note   common.Hash // SHA-256 of the payer's text, or zeros
	State  State
	Stage  fastpay.Stage
	// Time is when the payment was made: the time of its QC if the wallet was online then, and otherwise of its block.
	// It is never after the order's acceptance, and zero while the order is waiting.
	Time time.Time
	// Decision explains why it was accepted or is waiting.
	Decision acceptance.Decision
	// Match relates the order to the request that its note matches. It is nil if there is none.
	Match *Match
	// Assigned is when [Book.Assign] last changed Match, or zero.
	Assigned time.Time
	// NoteText is the payer's text, if it has arrived, or the text of a transfer's memo. It is untrusted input: escape it before displaying it.
	NoteText string
	// Messages are the order's messages, oldest first.
	Messages []Message
	// Transfer is nil for an Allegro payment.
	Transfer *Transfer
}

// Verdict compares a payment with the request that its note matches.
type Verdict string

const (
	Exact      Verdict = "exact"
	Under      Verdict = "under"       // including earlier payments, less than requested
	Over       Verdict = "over"        // including earlier payments, more than requested
	Double     Verdict = "double"      // the request was already paid in full
	WrongAsset Verdict = "wrong_asset" // the request is for another token
)

// Match relates an order to a request.
type Match struct {
	Note       string // the request's text
	Asked      uint256.Int
	PaidBefore uint256.Int // by earlier accepted payments for the same request, in the same asset, less refunds that reopened it
	Verdict    Verdict
	Late       bool // it was paid after the request had expired
	// Removed means that the request had been removed. Messages then omit the request, so that no goods are delivered.
	Removed bool `json:",omitempty"`
}

// Asked is a payment request that payments can be matched to.
type Asked struct {
	Note    string
	Payee   common.Address // zero for any of the accounts
	Asset   common.Address
	Amount  uint256.Int // in token units
	Expires uint64      // chain seconds; 0 for never
	// Made is the request's creation time. PaidBefore is the amount that earlier requests with the same note had
	// received by then; the book counts only later payments.
	Made       time.Time
	PaidBefore uint256.Int
	Removed    bool // the payee has withdrawn the request
}
