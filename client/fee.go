package client

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
)

// DefaultMaxFee is the default of [Config.MaxFee], in token units: five cents of a token with six decimals.
const DefaultMaxFee = 50_000

// ErrFeeAboveMax means that a payment requires a fee above [Config.MaxFee]. Nothing was signed. The error also wraps
// [fastpay.FeeTooLow], the code with which validators would refuse the payment at that maximum.
var ErrFeeAboveMax = errors.New("the network's fee is above this wallet's maximum")

// checkFee returns an error if the wallet must not sign a fee.
func (c *Client) checkFee(fee *uint256.Int) error {
	if limit := cmp.Or(c.cfg.MaxFee, uint256.NewInt(DefaultMaxFee)); fee.Gt(limit) {
		return fmt.Errorf("%w: %w: the payment requires %s units and client.max_fee allows %s", fastpay.FeeTooLow, ErrFeeAboveMax, fee.Dec(), limit.Dec())
	}
	return nil
}

// highestFee returns the highest fee that the wallet would sign now.
func (c *Client) highestFee() uint256.Int {
	fee := c.cfg.Rules.CommitteeAt(uint64(c.cfg.Now().Unix())).Fees().Max()
	if limit := cmp.Or(c.cfg.MaxFee, uint256.NewInt(DefaultMaxFee)); fee.Gt(limit) {
		return *limit
	}
	return fee
}
