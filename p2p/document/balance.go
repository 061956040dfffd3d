package document

import (
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// BalanceOf describes an account's funds in an asset at a height.
func BalanceOf(owner common.Address, asset *netfile.Asset, f *fastpay.Funds, height uint64) Balance {
	b := Balance{
		Schema: BalanceSchema, Account: owner.Hex(), Asset: asset.Address.String(), Symbol: asset.Symbol, Decimals: asset.Decimals,
		Confirmed: f.Confirmed.Dec(), CertifiedIn: f.CertifiedIn.String(), CertifiedOut: f.CertifiedOut.String(),
		Spendable: f.Spendable.String(), SpendableInAll: f.SpendableInAll.String(), Height: strconv.FormatUint(height, 10),
		Exiting: f.Exiting,
	}
	if !f.Fees.IsZero() {
		b.Fee, b.Surcharge = f.Fees.Base.Dec(), f.Fees.Surcharge.Dec()
	}
	if f.Outside != nil {
		b.Outside = f.Outside.Dec()
	}
	return b
}
