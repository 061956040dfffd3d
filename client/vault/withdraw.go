package vault

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// Wallet makes payments through the validators. A running *client.Client implements it.
type Wallet interface {
	Pay(ctx context.Context, o planner.Order) (fastpay.ID, error)
	Funds(ctx context.Context, owner, asset common.Address) (fastpay.Funds, fastpay.Block, error)
}

// Withdraw pays an amount from one of the wallet's accounts in the vault to the same account outside. If amount is nil, it
// withdraws [Withdrawable]. Like the wallet's Pay, it returns as soon as the payment is signed and stored. The money is
// outside once the wallet's Wait reports [fastpay.StageFinalized].
func Withdraw(ctx context.Context, w Wallet, rules *fastpay.Rules, owner, asset common.Address, amount *uint256.Int) (fastpay.ID, error) {
	if amount == nil {
		all, err := Withdrawable(ctx, w, rules, owner, asset)
		if err != nil {
			return fastpay.ID{}, err
		}
		amount = &all
	}
	return w.Pay(ctx, planner.Order{From: owner, To: owner, Asset: asset, Amount: *amount, Parents: planner.Parents{Auto: true}, Payout: true})
}

// Withdrawable returns the largest amount that one withdrawal can move: the spendable balance less the network's fee. The
// error wraps [fastpay.InsufficientFunds] if nothing is left after the fee.
func Withdrawable(ctx context.Context, w Wallet, rules *fastpay.Rules, owner, asset common.Address) (amount uint256.Int, err error) {
	funds, at, err := w.Funds(ctx, owner, asset)
	if err != nil {
		return amount, err
	}
	fee := rules.CommitteeAt(at.Time).Fees().Max() // a payout always pays the surcharge
	if funds.Spendable.Cmp(fee.ToBig()) <= 0 {
		return amount, fmt.Errorf("%w: nothing can be withdrawn: the account can spend %s units, and the fee is %s units", fastpay.InsufficientFunds, funds.Spendable, fee.Dec())
	}
	return *amount.Sub(uint256.MustFromBig(funds.Spendable), &fee), nil
}
