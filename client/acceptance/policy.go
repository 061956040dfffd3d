package acceptance

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Rule sets the stage at which payments of an asset, up to an amount, are accepted. Its limits apply only to acceptance
// at CERTIFIED, where the payee bears a risk. A payment that exceeds one waits for INCLUDED. A nil limit, or a zero
// MinMargin, is not applied.
type Rule struct {
	Asset common.Address // zero for any asset
	UpTo  *uint256.Int   // largest amount, in token units; nil for any
	At    fastpay.Stage  // CERTIFIED, INCLUDED or FINALIZED

	PerPayer  *uint256.Int  // maximum outstanding amount of one payer, including this payment
	Total     *uint256.Int  // maximum outstanding amount of all payers together
	MaxDepth  *int          // longest chain of payments that must execute before this one
	MinMargin time.Duration // minimum time to the payment's deadline; at least LeastMargin always applies
}

// Policy is a list of rules. The first rule that matches a payment decides. With ordinary accounts, a payment that
// matches no rule waits for INCLUDED. In a vault, it is accepted at CERTIFIED if the payee has time to settle it alone.
type Policy []Rule

// Default is the required stage if no rule matches and the money is in ordinary accounts.
const Default = fastpay.StageIncluded

// LeastMargin is the minimum time to its deadline for any payment that is accepted at CERTIFIED. The chain refuses a
// payment in the last seconds before its expiry, and settlement needs a block.
const LeastMargin = 10 * time.Second

// Payment holds the facts that a decision depends on.
type Payment struct {
	Asset  common.Address
	Amount uint256.Int
	Stage  fastpay.Stage
	// Proved reports that the wallet has a QC, which the receiver of the order can verify. Unprovable reports that
	// waiting for the votes has timed out. Only then is a payment accepted without a QC, once it is FINALIZED.
	Proved, Unprovable bool
	// The remaining fields matter only at CERTIFIED. Depth is the length of the longest chain of payments that must
	// execute first. Complete reports whether all of those ancestors are known and certified.
	Depth    int
	Complete bool
	// Unfunded reports that the payment or an ancestor cites a payment that failed or expired.
	Unfunded bool
	// MayExit reports that a payer in the closure may have left the vault with the balance that the payee has read.
	MayExit bool
	// Unread reports that a lane or balance that the payment depends on has not been read from the payee's chain node yet.
	Unread bool
	// NeedsCredit reports that the payer's ordinary account does not cover the payment until a pending credit executes:
	// see [fastpay.Board.NeedsCredit].
	NeedsCredit bool
	// Unshared reports that the honest validators may lack the QC: see [fastpay.Board.Shared].
	Unshared bool
	// InSubBlock reports that the network has sub-block lanes, in which only one validator can settle the payment.
	InSubBlock bool
	// Unsettleable reports that neither a validator nor the payee can pay the chain's fees for the payment and its
	// ancestors.
	Unsettleable bool
	// Margin is the time until the payment's deadline: see [fastpay.Board.Deadline].
	Margin time.Duration
	// BlockTime is the time between two blocks of the chain.
	BlockTime time.Duration

	// InVault reports that the money is in a vault, and Payout that the payment withdraws it.
	InVault, Payout bool
	// MinSettle is the time that the network allows for settling a payment. It matters only in a vault.
	MinSettle time.Duration
}

// Outstanding is the amount of an asset that was accepted at CERTIFIED and is not in a block yet, in token units.
type Outstanding struct {
	Payer, Total uint256.Int
}

// Decision states whether a payment is accepted now, and why.
type Decision struct {
	Accepted bool
	// At is the stage that the payment must reach.
	At fastpay.Stage
	// Rule is the number of the matching rule, from 1, or 0 if none matches.
	Rule int
	// Reason is a human-readable description of the rule and of any limit that the payment exceeds.
	Reason string
	// Limited reports that the payment waits because of a limit, which may allow it later.
	Limited bool
	// Unread reports that the payment waits for the payee's chain node, which the caller should query.
	Unread bool
}

// Validate returns an error for the first rule that is invalid or unreachable.
func (p Policy) Validate() error {
	for i, r := range p {
		if err := r.validate(); err != nil {
			return fmt.Errorf("accept rule %d: %w", i+1, err)
		}
		for j, earlier := range p[:i] {
			if earlier.covers(r) && r.covers(earlier) {
				return fmt.Errorf("accept rule %d is never reached: rule %d matches the same payments; remove one of the two", i+1, j+1)
			}
			if earlier.covers(r) {
				return fmt.Errorf("accept rule %d is never reached: rule %d matches all of its payments; move it before that rule", i+1, j+1)
			}
		}
	}
	return nil
}

func (r Rule) validate() error {
	switch r.At {
	case fastpay.StageCertified, fastpay.StageIncluded, fastpay.StageFinalized:
	default:
		return fmt.Errorf("at is %q: expected certified, included or finalized", r.At)
	}
	switch {
	case r.UpTo != nil && r.UpTo.IsZero():
		return errors.New("up_to is 0, which matches no payment")
	case r.MaxDepth != nil && *r.MaxDepth < 0:
		return fmt.Errorf("max_depth is %d: it must not be negative", *r.MaxDepth)
	case r.MinMargin < 0:
		return fmt.Errorf("min_margin is %s: it must not be negative", r.MinMargin)
	case r.At != fastpay.StageCertified && (r.PerPayer != nil || r.Total != nil || r.MaxDepth != nil || r.MinMargin != 0):
		return errors.New("per_payer, total, max_depth and min_margin apply only to acceptance at certified: remove them")
	}
	return nil
}

// covers reports whether r matches every payment that o matches.
func (r Rule) covers(o Rule) bool {
	if r.Asset != (common.Address{}) && r.Asset != o.Asset {
		return false
	}
	return r.UpTo == nil || o.UpTo != nil && !o.UpTo.Gt(r.UpTo)
}

func (r Rule) matches(pay Payment) bool {
	return (r.Asset == (common.Address{}) || r.Asset == pay.Asset) && (r.UpTo == nil || !pay.Amount.Gt(r.UpTo))
}

// Decide decides on a payment in its current state.
func (p Policy) Decide(pay Payment, out Outstanding) Decision {
	d := Decision{At: Default, Reason: "no rule matches"}
	for i, r := range p {
		if !r.matches(pay) {
			continue
		}
		d = Decision{At: r.At, Rule: i + 1, Reason: "rule " + strconv.Itoa(i+1)}
		if r.At == fastpay.StageCertified && reached(pay.Stage, fastpay.StageCertified) && !reached(pay.Stage, fastpay.StageIncluded) {
			if limit := r.exceededLimit(pay, out); limit != "" {
				d.At, d.Reason, d.Limited = fastpay.StageIncluded, d.Reason+", but "+limit, true
				d.Unread = pay.Complete && !pay.Unfunded && pay.Unread
			}
		}
		break
	}
	if d.Rule == 0 && pay.InVault && !reached(pay.Stage, fastpay.StageIncluded) {
		d = decideInVault(pay, out)
	}
	if reached(pay.Stage, fastpay.StageIncluded) && !pay.Proved {
		d.At, d.Reason, d.Limited = fastpay.StageFinalized, d.Reason+", but the wallet has no QC for the payment", !pay.Unprovable
	}
	d.Accepted = reached(pay.Stage, d.At) && !d.Limited
	return d
}

// reached reports whether stage is want or a later successful stage.
func reached(stage, want fastpay.Stage) bool { return stage.Rank() >= want.Rank() }

// risk returns a reason why the chain may not execute a certified payment, or "".
func (pay Payment) risk() string {
	if pay.InSubBlock {
		return "with sub-block lanes only one validator can settle it"
	}
	if !pay.Complete {
		return "it depends on a payment that is unknown or not certified"
	}
	if pay.Unfunded {
		return "it depends on a payment that failed or expired"
	}
	if pay.Unread {
		return "the chain node has not yet confirmed that it is still unexecuted"
	}
	if pay.MayExit {
		return "a payer may have left the vault with the money for it"
	}
	if pay.NeedsCredit {
		return "its payer has yet to receive the money for it, and anyone can make it fail by submitting it earlier"
	}
	if pay.Unsettleable {
		return "no validator can pay the chain's fees, and this wallet cannot settle it alone"
	}
	if pay.Unshared {
		return "too few validators have confirmed that they have its QC"
	}
	return ""
}

// leastMargin returns the time that the payee needs to settle a payment alone. It leaves the first third of that time to
// the validators. It then notices the delay at the next block, and needs one more for the payment.
func (pay Payment) leastMargin() time.Duration {
	return max(LeastMargin, (2*pay.BlockTime+poolMargin)*3/2)
}

// poolMargin is the time before its expiry from which a node refuses a transaction.
const poolMargin = 3 * time.Second

// exceededLimit describes the first limit that a payment exceeds, or returns "".
func (r Rule) exceededLimit(pay Payment, out Outstanding) string {
	if risk := pay.risk(); risk != "" {
		return risk
	}
	if r.MaxDepth != nil && pay.Depth > *r.MaxDepth {
		return fmt.Sprintf("it depends on a chain of %d unsettled payments, above max_depth %d", pay.Depth, *r.MaxDepth)
	}
	if least := max(r.MinMargin, pay.leastMargin()); pay.Margin < least {
		return fmt.Sprintf("it may expire in %s, below min_margin %s", max(pay.Margin, 0).Truncate(time.Second), least)
	}
	for _, l := range []struct {
		name  string
		most  *uint256.Int
		there uint256.Int
	}{{"per_payer", r.PerPayer, out.Payer}, {"total", r.Total, out.Total}} {
		if l.most == nil {
			continue
		}
		sum, overflow := new(uint256.Int).AddOverflow(&l.there, &pay.Amount)
		if overflow {
			sum.SetAllOne()
		}
		if sum.Gt(l.most) {
			return fmt.Sprintf("%s units would be outstanding with it, above %s %s", sum.Dec(), l.name, l.most.Dec())
		}
	}
	return ""
}
