package orders

import (
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// State is how far an order has come.
type State string

const (
	// Waiting: the payment is known, and the policy asks more of it. Nobody was told.
	Waiting State = "waiting"
	// Accepted: the payee was told, or is about to be.
	Accepted State = "accepted"
	// Reversed: it had been accepted, and came to nothing.
	Reversed State = "reversed"
	// Final: a finalized block has it.
	Final State = "final"
)

// Order is a payment to one of the accounts, as the payee takes it.
type Order struct {
	ID     fastpay.ID
	Payer  common.Address
	Payee  common.Address // the account
	Asset  common.Address
	Amount uint256.Int // in token units
	Fee    uint256.Int // paid to the network by the payer, in addition to Amount
	Note   common.Hash // SHA-256 of the payer's text, or zeros
	State  State
	Stage  fastpay.Stage
	// Decision is why it was accepted, or why it waits.
	Decision acceptance.Decision
	// Match is what the order is for; nil if its note is of no request.
	Match *Match
	// NoteText is what the payer wrote, if that has come. It is a stranger's text: escape it where you show it.
	NoteText string
	// Messages are what the payee is told of it, in order.
	Messages []Message
	// Transfer is nil for a payment of the network.
	Transfer *Transfer
}

// Verdict compares a payment with the request that its note names.
type Verdict string

const (
	Exact      Verdict = "exact"
	Under      Verdict = "under"       // with what was paid before, it is less than was asked
	Over       Verdict = "over"        // with what was paid before, it is more
	Double     Verdict = "double"      // all that was asked had been paid before
	WrongAsset Verdict = "wrong_asset" // another token was asked
)

// Match ties an order to a request.
type Match struct {
	Note       string // the request's text
	Asked      uint256.Int
	PaidBefore uint256.Int // by accepted payments for the same request, in the same asset
	Verdict    Verdict
	Late       bool // it was accepted after the request had expired
}

// Asked is a request that payments can be tied to.
type Asked struct {
	Note    string
	Payee   common.Address // zeros: any of the accounts
	Asset   common.Address
	Amount  uint256.Int // in token units
	Expires uint64      // seconds; 0: never
	// Made is when the request was made. PaidBefore is what its note had been paid by then, for
	// an earlier request: the book counts what has come since.
	Made       time.Time
	PaidBefore uint256.Int
}

// since is what was paid for the request itself, given all that its note was paid.
func (r *Asked) since(paid uint256.Int) uint256.Int {
	if _, underflow := paid.SubOverflow(&paid, &r.PaidBefore); underflow {
		paid.Clear()
	}
	return paid
}

// match compares a payment with a request. before is what was accepted for it, now the
// chain's time in seconds.
func match(r Asked, asset common.Address, amount, before uint256.Int, now uint64) *Match {
	m := &Match{Note: r.Note, Asked: r.Amount, PaidBefore: before, Late: r.Expires > 0 && now >= r.Expires}
	sum, overflow := new(uint256.Int).AddOverflow(&before, &amount)
	switch {
	case asset != r.Asset:
		m.Verdict = WrongAsset
	case !before.Lt(&r.Amount):
		m.Verdict = Double
	case overflow || sum.Gt(&r.Amount):
		m.Verdict = Over
	case sum.Eq(&r.Amount):
		m.Verdict = Exact
	default:
		m.Verdict = Under
	}
	return m
}
