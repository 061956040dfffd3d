package netfile

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
)

// DefaultFees returns fees that cover the gas of any payment in a dollar token with six decimals, at a price of
// 2.1e10 attodollars per gas: the highest base fee that Tempo has had, plus the usual tip. Sub-block lanes have no fees.
func DefaultFees(lane Lane) fastpay.Fees {
	kind := laneKinds[lane]
	return fastpay.Fees{Base: *uint256.NewInt(kind.fee), Surcharge: *uint256.NewInt(kind.surcharge)}
}

// Fees returns the fees that the committee requires.
func (c Committee) Fees() fastpay.Fees {
	return fastpay.Fees{Base: uint256.Int(c.Fee), Surcharge: uint256.Int(c.Surcharge)}
}

// SetFees sets the committee's fees. On a payment lane it raises the gas limit to the minimum that fees require.
func (c *Committee) SetFees(lane Lane, fees fastpay.Fees) {
	c.Fee, c.Surcharge = Amount(fees.Base), Amount(fees.Surcharge)
	if !fees.IsZero() {
		c.GasLimit = max(c.GasLimit, laneKinds[lane].feeGasLimit)
	}
}
