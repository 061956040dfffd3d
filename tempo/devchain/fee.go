package devchain

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Limits of the base fee since T7 (TIP-1067), in 10^-18 USD per gas.
const (
	MinBaseFee = MaxBaseFee / 20
	MaxBaseFee = 12_000_000_000

	// baseFeeTarget is the gas usage at which the base fee stays constant. baseFeeInertia divides each adjustment.
	baseFeeTarget  = 10_000_000
	baseFeeInertia = 8
)

// baseFee returns the base fee of the block after parent, or of block 0 if parent is nil.
func (c Config) baseFee(parent *types.Header) uint64 {
	switch {
	case c.Fork != T12:
		return c.BaseFee
	case parent == nil:
		return MaxBaseFee
	}
	fee, used := parent.BaseFee.Uint64(), parent.GasUsed
	if used > baseFeeTarget {
		return min(fee+max(1, fee*(used-baseFeeTarget)/baseFeeTarget/baseFeeInertia), MaxBaseFee)
	}
	return max(fee-fee*(baseFeeTarget-used)/baseFeeTarget/baseFeeInertia, MinBaseFee)
}

// priceOf returns a transaction's effective gas price: the base fee plus the tip, capped at its maximum fee.
func priceOf(tx *tx76.Transaction, baseFee uint64) (price uint256.Int) {
	if price.AddUint64(&tx.MaxPriorityFeePerGas, baseFee).Gt(&tx.MaxFeePerGas) {
		return tx.MaxFeePerGas
	}
	return price
}

// tips returns the effective tip at each of the ascending percentiles of the block's gas, or zeros for an empty block.
func (b *block) tips(percentiles []float64) []hexutil.U256 {
	tips := make([]hexutil.U256, len(percentiles))
	if len(b.txs) == 0 {
		return tips
	}
	txs := slices.SortedFunc(slices.Values(b.txs), func(x, y *includedTx) int {
		return x.receipt.EffectiveGasPrice.Cmp(y.receipt.EffectiveGasPrice)
	})
	baseFee, gas := b.header.BaseFee.Uint64(), txs[0].receipt.GasUsed
	for i, p := range percentiles {
		for len(txs) > 1 && float64(gas) < float64(b.header.GasUsed)*p/100 {
			txs = txs[1:]
			gas += txs[0].receipt.GasUsed
		}
		tips[i] = hexutil.U256(*new(uint256.Int).SubUint64(new(priceOf(txs[0].tx, baseFee)), baseFee))
	}
	return tips
}

// feeToken returns the token in which a transaction's fee is paid. In order of precedence, that is the transaction's
// FeeToken, the fee payer's preferred token, the transferred token if the sender pays the fee, or pathUSD.
func (w *world) feeToken(s *signedTx) common.Address {
	if s.tx.FeeToken != nil {
		return *s.tx.FeeToken
	}
	if token, ok := w.preferredFeeToken(s.payer); ok {
		return token
	}
	if token, ok := transferredToken(s.tx.Calls); ok && s.payer == s.sender {
		return token
	}
	return tempo.PathUSD
}

// transferredToken returns the token if all calls are transfers of the same token.
func transferredToken(calls []tx76.Call) (token common.Address, ok bool) {
	for i, call := range calls {
		if call.To == nil || !tempo.IsTIP20(*call.To) || len(call.Input) < 4 {
			return token, false
		}
		switch tempo.Selector(call.Input[:4]) {
		case tempo.SelectorTransfer, tempo.SelectorTransferWithMemo:
		default:
			return token, false
		}
		if i > 0 && *call.To != token {
			return token, false
		}
		token = *call.To
	}
	return token, len(calls) > 0
}
