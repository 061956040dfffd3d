package tempo

import (
	"crypto/ecdsa"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// UsualTip is the initial priority fee of a [Payer], in attodollars per gas. Most wallets offer the same.
	UsualTip = 1_000_000_000
	// MaxRaise is the largest number of times that validators and payees double the tip.
	MaxRaise = 8
	// PayerTxLifetime is the validity of a payer's transaction in seconds. The chain allows at most 30 with an expiring
	// nonce.
	PayerTxLifetime = 25
)

// Payer is an account that sends its own transactions and pays their fees.
type Payer struct {
	Key      *ecdsa.PrivateKey
	FeeToken common.Address
	MaxFee   uint256.Int // in attodollars per gas, excluding the tip
	Raised   uint        // the number of times that UsualTip is doubled

	ceiling    *uint256.Int // limit of the price including the tip; nil if unlimited
	validAfter uint64       // chain time in seconds; 0 if unrestricted
}

// Within returns a copy of the payer whose prices are capped so that the given gas costs at most the given units of the
// fee token. The chain takes the base fee first, and the remainder as the tip.
func (p *Payer) Within(gas uint64, units *uint256.Int) Payer {
	within := *p
	if p.Fee(gas).Gt(units) {
		within.ceiling = new(uint256.Int).Mul(units, priceScale)
		within.ceiling.Div(within.ceiling, uint256.NewInt(gas))
	}
	return within
}

// prices returns the priority fee and the maximum fee including it, in attodollars per gas.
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

// Fee returns the maximum fee of a transaction with the given gas limit, in units of the fee token. The account must
// hold this amount.
func (p *Payer) Fee(gas uint64) *uint256.Int {
	_, most := p.prices()
	return Fee(gas, &most)
}

// Sign creates and signs a transaction. It uses an expiring nonce, so a stuck transaction cannot block the next one.
// The transaction expires shortly after now, which is the time of the latest block.
func (p *Payer) Sign(chainID, now, gas uint64, calls ...tx76.Call) (tx *tx76.Transaction, err error) {
	tx = &tx76.Transaction{
		ChainID: chainID, Gas: gas, Calls: calls, FeeToken: new(p.FeeToken),
		NonceKey: *new(uint256.Int).SetAllOne(), ValidAfter: p.validAfter, ValidBefore: now + PayerTxLifetime,
	}
	tx.MaxPriorityFeePerGas, tx.MaxFeePerGas = p.prices()
	tx.Signature, err = tx76.SignSecp256k1(tx.SignHash(), p.Key)
	return tx, err
}
