package tempo

import (
	"crypto/ecdsa"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// UsualTip is what a [Payer] offers for a place in a block at first, in attodollars per gas. Most wallets give this.
	UsualTip = 1_000_000_000
	// MaxRaise is how often validators and payees double that at most.
	MaxRaise = 8
	// payerLife is how long the chain may execute a payer's transaction, in seconds. Without a nonce, 30 are possible.
	payerTxLifetime = 25
)

// Payer is an account that makes transactions of its own, and pays their fees.
type Payer struct {
	Key      *ecdsa.PrivateKey
	FeeToken common.Address
	MaxFee   uint256.Int // attodollars per gas, without the tip
	Raised   uint        // how often the usual tip is doubled

	ceiling    *uint256.Int // of the price with the tip; nil if there is none
	validAfter uint64       // chain seconds; 0 if there is no such time
}

// Within returns the payer with prices so low that a gas limit costs no more than some units of the fee token. The chain
// takes its base fee first, and of the tip what is left.
func (p *Payer) Within(gas uint64, units *uint256.Int) Payer {
	within := *p
	if p.Fee(gas).Gt(units) {
		within.ceiling = new(uint256.Int).Mul(units, priceScale)
		within.ceiling.Div(within.ceiling, uint256.NewInt(gas))
	}
	return within
}

// prices are what the account offers for a place in a block, and the most that it pays with that, in attodollars per gas.
func (p *Payer) prices() (tip, most uint256.Int) {
	tip.Lsh(uint256.NewInt(UsualTip), p.Raised)
	most.Add(&p.MaxFee, &tip)
	if p.ceiling != nil && most.Gt(p.ceiling) {
		most = *p.ceiling
	}
	if tip.Gt(&most) {
		tip = most
	}
	return tip, most
}

// Fee is the most that a transaction of the account's can cost, in units of the fee token. The account must hold it.
func (p *Payer) Fee(gas uint64) *uint256.Int {
	_, most := p.prices()
	return Fee(gas, &most)
}

// Sign makes a transaction of the account's. It has no nonce, so that none which is stuck holds up the next one, and expires
// soon after now, the time of the newest block.
func (p *Payer) Sign(chainID, now, gas uint64, calls ...tx76.Call) (tx *tx76.Transaction, err error) {
	tx = &tx76.Transaction{
		ChainID: chainID, Gas: gas, Calls: calls, FeeToken: new(p.FeeToken),
		NonceKey: *new(uint256.Int).SetAllOne(), ValidAfter: p.validAfter, ValidBefore: now + payerTxLifetime,
	}
	tx.MaxPriorityFeePerGas, tx.MaxFeePerGas = p.prices()
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), p.Key)
	return tx, err
}
