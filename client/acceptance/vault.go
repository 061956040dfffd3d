package acceptance

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
)

const (
	// leastVaultMargin is the least time that a payee gets to settle a payment alone, whatever the network's min_settle is.
	leastVaultMargin = time.Minute
	// marginPerUnit is the time that each token unit at stake adds: a minute for 6 tokens. Keeping a settlement out
	// of Tempo's blocks costs $0.11 a block, or $13 a minute, which is twice what a payer gains if the payments expire.
	marginPerUnit = 10 * time.Microsecond
)

// AcceptsCertified reports whether the policy can accept any payment before a block includes it.
func (p Policy) AcceptsCertified(inVault bool) bool {
	if slices.ContainsFunc(p, func(r Rule) bool { return r.At == fastpay.StageCertified }) {
		return true
	}
	return inVault && !slices.ContainsFunc(p, func(r Rule) bool { return r.covers(Rule{}) })
}

// decideInVault decides on an unsettled vault payment that matches no rule. The payer cannot take it back, so a QC is
// enough if the payee could settle it alone.
func decideInVault(pay Payment, out Outstanding) Decision {
	const reason = "no rule matches and the money is in a vault"
	if !reached(pay.Stage, fastpay.StageCertified) {
		return Decision{At: fastpay.StageCertified, Reason: reason}
	}
	if limit := vaultLimit(pay, out); limit != "" {
		return Decision{At: fastpay.StageIncluded, Reason: reason + ", but " + limit, Limited: true, Unread: pay.Complete && !pay.Unfunded && pay.Unread}
	}
	d := Decision{At: fastpay.StageCertified, Reason: reason + ": the payer cannot take it back, and the payee has the QCs and the time to settle it alone"}
	if pay.Payout {
		d.Reason += "; it is a payout, which can be spent once a block includes it"
	}
	return d
}

// vaultLimit returns a reason why the payee might be unable to settle a certified payment alone, or "".
func vaultLimit(pay Payment, out Outstanding) string {
	if risk := pay.risk(); risk != "" {
		return risk
	}
	if !pay.Proved {
		return "the wallet has no QC for the payment"
	}
	// The outstanding total of all payers is at stake, because one person can control many payers and full blocks delay
	// all payments.
	stake, overflow := new(uint256.Int).AddOverflow(&out.Total, &pay.Amount)
	if overflow || stake.GtUint64(uint64(math.MaxInt64/2/marginPerUnit)) {
		return "the amount at stake is too large for any expiry to be safe"
	}
	if least := max(pay.MinSettle, leastVaultMargin) + time.Duration(stake.Uint64())*marginPerUnit; pay.Margin < least {
		return fmt.Sprintf("it may expire in %s, and with %s units at stake the payee requires %s to settle it alone",
			max(pay.Margin, 0).Truncate(time.Second), stake.Dec(), (least + time.Second - 1).Truncate(time.Second))
	}
	return ""
}
