package testnet

import (
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Verdict is the outcome of a scene.
type Verdict string

const (
	// Pass means that every QC formed before the next block, all payments are included, and the balances are exact.
	Pass Verdict = "pass"
	// BlockFirst means that the payments succeeded, but a block came before a QC.
	BlockFirst Verdict = "block_first"
	// Failed means that a payment was not certified or not included, or that a balance is wrong.
	Failed Verdict = "failed"
)

// Hop is one payment of a scene, as its payee saw it.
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
	// HeightAtQC is the newest height that the payee's node had reported when the QC formed.
	HeightAtQC uint64
	// NextBlock is when the payee saw the first block after the QC.
	NextBlock  time.Time
	Signers    []string
	VerifiedBy []string // clients other than the payer that verified the QC's bytes
	// Included is the height that executed it; 0 if none has.
	Included uint64
	ChainTx  common.Hash
}

// Lead returns how long before the next block the QC formed, or false if that is unknown.
func (h *Hop) Lead() (time.Duration, bool) {
	if h.Certified.IsZero() || h.NextBlock.IsZero() {
		return 0, false
	}
	return h.NextBlock.Sub(h.Certified), true
}

// Result describes a finished scene.
type Result struct {
	Verdict  Verdict
	Reason   string // why the verdict is not Pass
	Start    time.Time
	Edge     uint64 // the height of the block whose arrival started the scene
	Hops     []*Hop
	Balances []Balance
	Blocks   []replica.BlockSeen // since the edge, as the last payee saw them
	Attempts []Attempt           // to take the money back; see Config.TakeBack
}

// Balance is a client's actual and expected balance at the end of a scene.
type Balance struct {
	Name       string
	Have, Want uint256.Int
}

// Event reports the progress of a running scene.
type Event struct {
	Kind EventKind
	At   time.Time
	Hop  *Hop // nil for EventEdge and EventVerified
	// Height is the newest height that the relevant peer had seen: the payer, the payee or the last client.
	Height uint64
	// Checked holds the QCs that the last client verified. It is set for EventVerified.
	Checked []*fastpay.QC
}

// EventKind identifies the step of a scene that an Event reports.
type EventKind string

// The kinds of events, in the order of a scene.
const (
	EventEdge      EventKind = "edge"      // a new block starts the scene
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

// ExpectedBalance returns the final balance of the i-th client of a scene without fees. The first client has paid, the
// last has been paid, and the others have passed the money on.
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

// Judge sets the verdict from the result's contents. If Reason is already set, the verdict is Failed.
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
		// The payee's node may report the edge later than the node at which the scene started.
		if lead, known := hop.Lead(); hop.HeightAtQC > r.Edge || !known || lead <= 0 {
			r.Verdict = BlockFirst
			r.Reason = fmt.Sprintf("block %d came before the QC of %s", r.Edge+1, hop.Name)
			return
		}
	}
	r.Verdict = Pass
}
