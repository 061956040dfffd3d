package testnet

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Verdict is what a scene came to.
type Verdict string

const (
	// Pass: every QC formed before the height moved, all payments are included,
	// and the balances are exact.
	Pass Verdict = "pass"
	// BlockFirst: all went well, but a block came before a QC.
	BlockFirst Verdict = "block_first"
	// Failed: a payment was not certified or not included, or a balance is off.
	Failed Verdict = "failed"
)

// Hop is one payment of a scene, with what its payee saw.
type Hop struct {
	Name      string
	From, To  string
	ID        fastpay.ID
	Amount    uint256.Int
	Fee       uint256.Int // paid in addition to Amount
	Parents   []fastpay.ID
	Stage     fastpay.Stage
	Submitted time.Time
	Accepted  time.Time // first vote at the payee
	Certified time.Time // QC at the payee
	// HeightAtQC is the height that the payee's node had shown by then.
	HeightAtQC uint64
	// NextBlock is when the payee saw the height move after the QC.
	NextBlock  time.Time
	Signers    []string
	VerifiedBy []string // clients other than the payer that verified the QC's bytes
	// Included is the height that executed it; 0 if none has.
	Included uint64
	ChainTx  common.Hash
}

// Lead is how long before the next block the QC formed.
func (h *Hop) Lead() (time.Duration, bool) {
	if h.Certified.IsZero() || h.NextBlock.IsZero() {
		return 0, false
	}
	return h.NextBlock.Sub(h.Certified), true
}

// Result is what happened in a scene.
type Result struct {
	Verdict  Verdict
	Reason   string // why it is not Pass; empty if it is
	Start    time.Time
	Edge     uint64 // the height whose arrival started it
	Hops     []*Hop
	Balances []Balance
	Blocks   []replica.BlockSeen // since the edge, as the last payee saw them
	Attempts []Attempt           // to take the money back; see Config.TakeBack
}

// Balance is what a client holds at the end, and what it should.
type Balance struct {
	Name       string
	Have, Want uint256.Int
}

// Event tells what a scene does while it happens.
type Event struct {
	Kind EventKind
	At   time.Time
	Hop  *Hop // nil for EventEdge and EventVerified
	// Height is the newest one that the peer concerned had seen: the payee, or
	// the last client.
	Height uint64
	// Checked are the QCs that the last client verified, of EventVerified.
	Checked []*fastpay.QC
}

// EventKind is what an Event is about.
type EventKind string

// The kinds of events, in the order of a scene.
const (
	EventEdge      EventKind = "edge"      // the height moved: the scene starts
	EventSubmitted EventKind = "submitted" // the payer has signed
	EventAccepted  EventKind = "accepted"
	EventCertified EventKind = "certified"
	EventVerified  EventKind = "verified"  // the last client verified all QCs
	EventTakeBack  EventKind = "take_back" // the first payer has tried to take its money back
	EventBlock     EventKind = "block"     // the next block was seen
	EventIncluded  EventKind = "included"
)

// ExpectedBalance returns the final balance of the i-th client of the scene, after the fee of its payment.
func (r *Result) ExpectedBalance(clients []Account, i int) uint256.Int {
	want := ExpectedBalance(clients, i)
	if i < len(r.Hops) {
		want.Sub(&want, &r.Hops[i].Fee)
	}
	return want
}

// ExpectedBalance is what the i-th of the clients of a scene without fees should hold at its end: the
// first has paid, the last has been paid, and what came to the others went on.
func ExpectedBalance(clients []Account, i int) uint256.Int {
	want := clients[i].Balance
	if i > 0 {
		want += HopAmount
	}
	if i < len(clients)-1 {
		want -= HopAmount
	}
	return *uint256.NewInt(want)
}

// Judge comes to the verdict on what the result holds. A Reason that is set stands.
func (r *Result) Judge() {
	r.Verdict = Failed
	if r.Reason != "" {
		return
	}
	for _, b := range r.Balances {
		if !b.Have.Eq(&b.Want) {
			r.Reason = "a final balance does not match the payments"
			return
		}
	}
	for _, hop := range r.Hops {
		// The payee's node may show the edge later than the one by which the scene began.
		if lead, known := hop.Lead(); hop.HeightAtQC > r.Edge || !known || lead <= 0 {
			r.Verdict = BlockFirst
			r.Reason = fmt.Sprintf("block %d came before the QC of %s", r.Edge+1, hop.Name)
			return
		}
	}
	r.Verdict = Pass
}
