package checkout

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/internal/received"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Kind is the kind of an [Entry].
type Kind string

const (
	Payment  Kind = "payment"
	Transfer Kind = "transfer"
	Refund   Kind = "refund"
)

// Outcome says how an [Entry] counts.
type Outcome string

const (
	Counted Outcome = "counted"
	Pending Outcome = "pending"
	Failed  Outcome = "failed"
	ignored Outcome = ""
)

// Entry is a movement of money for a request.
type Entry struct {
	Kind        Kind
	Outcome     Outcome
	ID          common.Hash // tx id, or the hash of a transfer's transaction
	Amount, Fee uint256.Int
	Stage       fastpay.Stage
	Time        time.Time

	after uint64 // the height of the last block that preceded it
}

func transferEntry(t *received.Transfer) Entry {
	e := Entry{Kind: Transfer, Outcome: Counted, ID: t.TxHash, Amount: t.Amount, Stage: fastpay.StageFinalized, Time: time.Unix(int64(t.Time), 0), after: t.Block - 1}
	if !t.Final {
		e.Outcome, e.Stage = Pending, fastpay.StageIncluded
	}
	return e
}

// paymentEntry converts a payment or a refund.
func paymentEntry(kind Kind, p *document.Payment, v *View) (Entry, error) {
	var errs []error
	number := func(text *string) uint64 {
		if text == nil {
			return 0
		}
		n, err := strconv.ParseUint(*text, 10, 64)
		errs = append(errs, err)
		return n
	}
	e := Entry{Kind: kind, ID: common.HexToHash(p.TxID), after: v.Latest.Number}
	if p.Stage != nil {
		e.Stage = fastpay.Stage(*p.Stage)
	}
	// An aggregator that was offline sees a payment late, so its block and its expiry also bound its age.
	expiry := time.Unix(int64(number(&p.ValidBefore)), 0)
	e.Time = expiry
	if seen := time.UnixMicro(int64(number(p.FirstSeenMicros))); p.FirstSeenMicros != nil && seen.Before(e.Time) {
		e.Time = seen
	}
	if len(p.Timeline) > 0 {
		if height := number(p.Timeline[0].Height); height > 0 {
			e.after = height
		}
	}
	if evidence := p.StageEvidence; evidence != nil {
		e.after = min(e.after, number(&evidence.Block)-1)
		if executed := time.Unix(int64(number(&evidence.BlockTime)), 0); executed.Before(e.Time) {
			e.Time = executed
		}
	}
	if kind == Refund {
		e.Outcome = refundOutcome(p, e.Stage)
	} else {
		e.Outcome = paymentOutcome(p, e.Stage, !v.Now.Before(expiry), v.Quorum)
	}
	if err := errors.Join(append(errs, e.Amount.SetFromDecimal(p.Amount), e.Fee.SetFromDecimal(p.Fee))...); err != nil {
		return e, fmt.Errorf("payment %s: %w", p.TxID, err)
	}
	return e, nil
}

// paymentOutcome counts a payment from its QC on. Before that, a payment is pending once a validator has voted for it,
// which shows that it is funded. Anyone can sign a payment without funds, so one without votes is pending only during
// an outage.
func paymentOutcome(p *document.Payment, stage fastpay.Stage, expired, quorum bool) Outcome {
	switch {
	case stage.Rank() >= fastpay.StageCertified.Rank():
		if p.Guarantee == "none" { // it has missed its deadline
			return Failed
		}
		return Counted
	case len(p.Votes) == 0 && (stage.BadEnd() || expired || quorum || refused(p)):
		return ignored
	case stage.BadEnd() || expired:
		return Failed
	}
	return Pending
}

func refused(p *document.Payment) bool {
	for _, w := range p.Waiting {
		if w.Code != nil && *w.Code != string(fastpay.TemporaryUnavailable) {
			return true
		}
	}
	return false
}

// refundOutcome counts a refund until it is known to have moved no money, as the payee's wallet does.
func refundOutcome(p *document.Payment, stage fastpay.Stage) Outcome {
	if stage == fastpay.StageExpired || stage.BadEnd() && p.StageEvidence != nil && !fastpay.Cause(p.StageEvidence.Cause).MovedMoney() {
		return ignored
	}
	return Counted
}
