package devchain

import (
	"errors"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// verdict is what becomes of a waiting transaction when a block is built.
type verdict int

const (
	include verdict = iota // it is in the block, whether it succeeded or not
	drop                   // it can never run, or not any more
	wait                   // it stays in the pool
	full                   // it stays, and so do all after it: the block is full
)

// executor runs the transactions of one block, one after the other.
type executor struct {
	*world
	blooms   bloomCache
	fork     Fork
	chainID  uint64
	header   *types.Header
	limit    uint64 // of the gas of ordinary transactions
	gas      uint64 // used by the transactions so far
	general  uint64 // the part of gas that the general lane has used
	txs      []*includedTx
	logCount uint // logs of the transactions so far
}

// reasons for a transaction to be dropped, for the log.
var (
	errExpired         = errors.New("valid_before has passed")
	errNonceOrder      = errors.New("nonce is not the next one for its nonce key")
	errFeeUnaffordable = errors.New("fee payer cannot afford the fee")
	errRepeated        = errors.New("already executed")
	errUnderpriced     = errors.New("max fee is below the base fee")
	errNotYet          = errors.New("valid_after is in the future")
	errOverBudget      = errors.New("gas limit exceeds the sub-block's remaining gas")
)

// run executes one transaction on top of those before it. The error says why a
// transaction is dropped.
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

// runSubBlock executes one transaction of a sub-block, of which left is the gas that
// the validator has left. What is invalid is not in the block, as validators looked
// at that first, and what is over the budget is thrown away. What cannot pay its fee
// uses its nonce and its gas.
func (x *executor) runSubBlock(s *signedTx, left *uint64) (verdict, error) {
	if err := x.validate(s); err != nil {
		return drop, err
	}
	if s.tx.Gas > *left {
		return drop, errOverBudget
	}
	*left -= s.tx.Gas // by its limit, whatever it uses
	if x.canPay(s) {
		x.include(s)
	} else {
		x.burn(s)
	}
	return include, nil
}

// invalid says why a transaction cannot be in the block, nil if it can.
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

// canPay reports whether the payer holds the most that a transaction can cost.
func (x *executor) canPay(s *signedTx) bool {
	return !x.balance(x.feeToken(s), s.payer).Lt(tempo.Fee(s.tx.Gas, &s.tx.MaxFeePerGas))
}

// include puts a transaction into the block.
func (x *executor) include(s *signedTx) {
	tx, token := s.tx, x.feeToken(s)
	price := priceOf(tx, x.header.BaseFee.Uint64())
	// Taken for the whole gas limit before the calls run: they cannot spend it.
	deposit := tempo.Fee(tx.Gas, price)
	x.move(token, s.payer, tempo.FeeManager, deposit) // covered: price <= limit
	x.consumeNonce(s)
	used, created, success := x.execute(s)
	fee := tempo.Fee(used, price)
	x.move(token, tempo.FeeManager, s.payer, new(uint256.Int).Sub(deposit, fee))
	if !fee.IsZero() {
		x.log(tempo.Transfer{Token: token, From: s.payer, To: tempo.FeeManager, Amount: *fee}.Log())
	}
	x.add(s, token, used, success, price)
	if created != nil {
		x.txs[len(x.txs)-1].receipt.ContractAddress = *created
	}
}

// burn puts a transaction into the block whose fee cannot be paid: it uses its nonce
// and all its gas, and nobody pays.
func (x *executor) burn(s *signedTx) {
	x.consumeNonce(s)
	x.add(s, x.feeToken(s), s.tx.Gas, false, priceOf(s.tx, x.header.BaseFee.Uint64()))
}

// add ends a transaction that is in the block.
func (x *executor) add(s *signedTx, feeToken common.Address, used uint64, success bool, price *uint256.Int) {
	x.gas += used
	x.txs = append(x.txs, &includedTx{
		signedTx: s,
		receipt:  x.receipt(s, used, success, price),
		feeToken: feeToken,
	})
}

// execute runs the batch: all of it or nothing. The nonce is used either way. made is the contract that it made.
func (x *executor) execute(s *signedTx) (used uint64, created *common.Address, success bool) {
	meter := &gasMeter{limit: s.tx.Gas}
	before := x.snapshot()
	err := meter.charge(intrinsicGas(s))
	if err == nil {
		f := frame{world: x.world, caller: s.sender, gas: meter, fork: x.fork, chainID: x.chainID, header: x.header}
		created, err = f.batch(s.tx)
	}
	if err != nil {
		x.revert(before)
		return meter.used, nil, false
	}
	return meter.used, created, true
}

// receipt returns the receipt of the transaction that just ran. The block's
// hash goes in when the block is sealed.
func (x *executor) receipt(s *signedTx, used uint64, success bool, price *uint256.Int) *types.Receipt {
	r := &types.Receipt{
		Type:              tx76.Type,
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
		r.Logs = []*types.Log{} // JSON clients want a list
	}
	for _, l := range r.Logs {
		l.BlockNumber, l.BlockTimestamp = x.header.Number.Uint64(), x.header.Time
		l.TxHash, l.TxIndex, l.Index = s.hash, uint(len(x.txs)), x.logCount
		x.logCount++
	}
	r.Bloom = x.blooms.bloomOf(r.Logs)
	return r
}
