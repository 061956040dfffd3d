package devchain

import (
	"errors"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/internal/bloom"
)

// verdict is the decision about a pending transaction while a block is built.
type verdict int

const (
	include verdict = iota // include it, whether it succeeds or reverts
	drop                   // remove it from the pool
	wait                   // leave it in the pool
	full                   // the block is full: leave it and all later ones in the pool
)

// executor runs the transactions of one block sequentially.
type executor struct {
	*world
	blooms   *bloom.Cache
	fork     Fork
	chainID  uint64
	header   *types.Header
	limit    uint64 // gas limit for ordinary transactions
	gas      uint64 // gas used so far
	general  uint64 // gas used so far in the general lane
	txs      []*includedTx
	logCount uint // logs emitted so far
}

// Reasons for not including a transaction. They appear only in the log.
var (
	errExpired         = errors.New("valid_before has passed")
	errNonceOrder      = errors.New("nonce is not the next one for its nonce key")
	errFeeUnaffordable = errors.New("fee payer cannot afford the fee")
	errRepeated        = errors.New("already executed")
	errUnderpriced     = errors.New("max fee is below the base fee")
	errNotYet          = errors.New("valid_after is in the future")
	errOverBudget      = errors.New("gas limit exceeds the sub-block's remaining gas")
)

// run executes one transaction on the current state. For a dropped transaction it returns the reason.
func (x *executor) run(s *signedTx) (verdict, error) {
	switch err := x.validate(s); {
	case errors.Is(err, errNotYet), errors.Is(err, errUnderpriced): // the base fee may fall
		return wait, nil
	case err != nil:
		return drop, err
	case !x.canPay(s):
		return drop, errFeeUnaffordable
	case s.tx.Gas > x.limit-x.gas:
		return full, nil
	}
	general, before := !isPayment(s.tx), x.gas
	if general && s.tx.Gas > generalGasLimit-x.general {
		return wait, nil // a later call with a lower limit may still fit
	}
	x.include(s)
	if general {
		x.general += x.gas - before
	}
	return include, nil
}

// runSubBlock executes one transaction of a sub-block; left is the validator's remaining gas. Invalid transactions are
// dropped, because real validators checked them first, and so are transactions that exceed left. A transaction that
// cannot pay its fee still consumes its nonce and its gas.
func (x *executor) runSubBlock(s *signedTx, left *uint64) (verdict, error) {
	if err := x.validate(s); err != nil {
		return drop, err
	}
	if s.tx.Gas > *left {
		return drop, errOverBudget
	}
	*left -= s.tx.Gas // the gas limit counts, not the gas used
	if x.canPay(s) {
		x.include(s)
	} else {
		x.burn(s)
	}
	return include, nil
}

// validate returns the reason why a transaction cannot be in this block, or nil.
func (x *executor) validate(s *signedTx) error {
	tx, now := s.tx, x.header.Time
	switch {
	case tx.ValidBefore != 0 && tx.ValidBefore <= now:
		return errExpired
	case tx.ValidAfter > now:
		return errNotYet
	case s.expiring() && (x.isReplay(s) || tx.ValidBefore > now+maxExpiringLifetime(x.fork)):
		return errRepeated
	case x.nonce(s.sender, &tx.NonceKey) != tx.Nonce:
		return errNonceOrder
	case tx.MaxFeePerGas.LtUint64(x.header.BaseFee.Uint64()):
		return errUnderpriced
	}
	return nil
}

// canPay reports whether the fee payer holds the transaction's maximum fee.
func (x *executor) canPay(s *signedTx) bool {
	return !x.balance(x.feeToken(s), s.payer).Lt(tempo.Fee(s.tx.Gas, &s.tx.MaxFeePerGas))
}

// include executes a transaction, charges its fee and adds it to the block.
func (x *executor) include(s *signedTx) {
	tx, token := s.tx, x.feeToken(s)
	price := new(priceOf(tx, x.header.BaseFee.Uint64()))
	// The fee for the whole gas limit is taken first, so that the calls cannot spend it.
	deposit := tempo.Fee(tx.Gas, price)
	x.move(token, s.payer, tempo.FeeManager, deposit) // cannot fail: canPay checked a price at least as high
	x.consumeNonce(s)
	used, created, failure := x.execute(s)
	fee := tempo.Fee(used, price)
	x.move(token, tempo.FeeManager, s.payer, new(uint256.Int).Sub(deposit, fee))
	if !fee.IsZero() {
		x.log(tempo.Transfer{Token: token, From: s.payer, To: tempo.FeeManager, Amount: *fee}.Log())
	}
	x.add(s, token, used, failure == nil, price)
	if created != nil {
		x.txs[len(x.txs)-1].receipt.ContractAddress = *created
	}
}

// burn includes a transaction whose fee cannot be paid. It consumes its nonce and all its gas, and no fee is charged.
func (x *executor) burn(s *signedTx) {
	x.consumeNonce(s)
	x.add(s, x.feeToken(s), s.tx.Gas, false, new(priceOf(s.tx, x.header.BaseFee.Uint64())))
}

// add appends a finished transaction and its receipt to the block.
func (x *executor) add(s *signedTx, feeToken common.Address, used uint64, success bool, price *uint256.Int) {
	x.gas += used
	x.txs = append(x.txs, &includedTx{
		signedTx: s,
		receipt:  x.receipt(s, used, success, price),
		feeToken: feeToken,
	})
}

// execute runs a transaction's calls atomically. created is the address of the contract that it created, if any.
func (x *executor) execute(s *signedTx) (used uint64, created *common.Address, err error) {
	meter := &gasMeter{limit: s.tx.Gas}
	before := x.snapshot()
	err = meter.charge(intrinsicGas(s))
	if err == nil {
		f := frame{world: x.world, caller: s.sender, gas: meter, fork: x.fork, chainID: x.chainID, header: x.header}
		created, err = f.batch(s.tx)
	}
	if err != nil {
		x.revert(before)
	}
	return meter.used, created, err
}

// receipt returns the receipt of the transaction that just ran. seal adds the block hash later.
func (x *executor) receipt(s *signedTx, used uint64, success bool, price *uint256.Int) *types.Receipt {
	r := &types.Receipt{
		Type:              s.txType(),
		Status:            types.ReceiptStatusFailed,
		CumulativeGasUsed: x.gas,
		Logs:              x.finish(),
		TxHash:            s.hash,
		GasUsed:           used,
		EffectiveGasPrice: price.ToBig(),
		BlockNumber:       new(big.Int).Set(x.header.Number),
		TransactionIndex:  uint(len(x.txs)),
	}
	if success {
		r.Status = types.ReceiptStatusSuccessful
	}
	if r.Logs == nil {
		r.Logs = []*types.Log{} // JSON clients expect an array, not null
	}
	for _, l := range r.Logs {
		l.BlockNumber, l.BlockTimestamp = x.header.Number.Uint64(), x.header.Time
		l.TxHash, l.TxIndex, l.Index = s.hash, uint(len(x.txs)), x.logCount
		x.logCount++
	}
	r.Bloom = bloomOf(x.blooms, r.Logs)
	return r
}
