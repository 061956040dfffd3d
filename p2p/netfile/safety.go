package netfile

import (
	"fmt"

	"github.com/holiman/uint256"
)

// Defaults of a network on a real chain.
const (
	// safeMinSettle leaves time for absent validators, full blocks and a payee who settles alone, in seconds.
	safeMinSettle = 600
	// safeMinAmount is one cent of a token with six decimals, about the most that a payment costs in gas.
	safeMinAmount = 10_000
)

// Development reports whether the chain has the id of a local development chain, whose money is worthless: that of the
// embedded chain and anvil, or that of Tempo's development node.
func (c Chain) Development() bool { return c.ID == 31337 || c.ID == 1337 }

// SetSafeLimits raises the file's minimum settlement time and minimum amounts to the defaults of a real chain.
func (f *File) SetSafeLimits() {
	l := &f.Limits
	l.MinSettleSeconds = max(l.MinSettleSeconds, safeMinSettle)
	l.DefaultLifeSeconds = max(l.DefaultLifeSeconds, l.MinSettleSeconds)
	for i := range f.Assets {
		if least := (*uint256.Int)(&f.Assets[i].MinAmount); least.LtUint64(safeMinAmount) {
			least.SetUint64(safeMinAmount)
		}
	}
}

// Risk is a valid setting that is unsafe on a real chain.
type Risk struct {
	Key    string // in the network file
	Text   string // the value and its consequence
	Remedy string
}

// Risks returns the unsafe settings of a valid file and of its newest committee. A development chain has none.
func (f *File) Risks() []Risk {
	if f.Chain.Development() {
		return nil
	}
	const newNetwork = "create the network with allegro committee new --create, whose defaults are safe"
	var risks []Risk
	if seconds := f.Limits.MinSettleSeconds; seconds < safeMinSettle {
		risks = append(risks, Risk{"limits.min_settle_seconds",
			fmt.Sprintf("limits.min_settle_seconds is %d, below %d: a short outage or a few full blocks let certified payments expire", seconds, safeMinSettle), newNetwork})
	}
	committees := f.AllCommittees()
	have, safe := committees[len(committees)-1].Fees(), DefaultFees(f.Chain.Lane)
	if !safe.IsZero() && !have.Base.Lt(&safe.Base) && !new(have.Max()).Lt(new(safe.Max())) {
		return risks // the minimum amount does not matter if every payment pays for its gas
	}
	fee := Risk{"committee.fee", fmt.Sprintf("the fee is %s units and the surcharge %s, which may not cover a payment's gas: anybody can make the validators lose money",
		have.Base.Dec(), have.Surcharge.Dec()), "raise them with allegro committee propose --fee and --surcharge"}
	if !f.Chain.Lane.kind().chargesFees(f.Chain) {
		fee.Remedy = "this kind of network cannot charge fees: " + newNetwork
	}
	risks = append(risks, fee)
	for _, a := range f.Assets {
		if least := uint256.Int(a.MinAmount); least.LtUint64(safeMinAmount) {
			risks = append(risks, Risk{"asset.min_amount",
				fmt.Sprintf("min_amount of %s is %s units: a payment can cost its sponsor more than it moves", a.Symbol, a.MinAmount), newNetwork})
		}
	}
	return risks
}
