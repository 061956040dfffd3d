package tempo

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
)

// priceScale is the number of price units in one token unit: prices are in 10^-18 USD and tokens in 10^-6 USD.
var priceScale = uint256.NewInt(1_000_000_000_000)

// Fee returns the fee for an amount of gas in units of the fee token. It rounds up, so the fee is 0 only if gas or
// price is. A transaction's fee payer must hold the fee for its gas limit at MaxFeePerGas. Prices have at most 129
// bits, so the product cannot overflow.
func Fee(gas uint64, price *uint256.Int) *uint256.Int {
	fee := new(uint256.Int).Mul(uint256.NewInt(gas), price)
	fee.Add(fee, priceScale)
	fee.SubUint64(fee, 1)
	return fee.Div(fee, priceScale)
}

// BaseFee returns the base fee of the latest block, in attodollars per gas.
func (c *Chain) BaseFee(ctx context.Context) (uint64, error) {
	var block struct {
		BaseFee *hexutil.Uint64 `json:"baseFeePerGas"`
	}
	if err := c.call(ctx, blockQuery(Latest, &block)); err != nil {
		return 0, fmt.Errorf("reading the base fee: %w", err)
	}
	if block.BaseFee == nil {
		return 0, fmt.Errorf("the latest block has no base fee: %w", ErrBadAnswer)
	}
	return uint64(*block.BaseFee), nil
}

// HasToken reports whether a TIP-20 token exists on the chain. Of Tempo's predefined tokens, only pathUSD exists on
// every network. It may return [ErrUnreachable], [ErrBadAnswer] or [ErrUnavailable].
func (c *Chain) HasToken(ctx context.Context, token common.Address) (bool, error) {
	var code hexutil.Bytes
	if err := c.call(ctx, codeQuery(token, Latest, &code)); err != nil {
		return false, fmt.Errorf("checking token %s: %w", token, err)
	}
	return IsTIP20(token) && len(code) > 0, nil
}

// BlockGas returns the gas that a block has used, in all lanes, and its gas limit.
func (c *Chain) BlockGas(ctx context.Context, hash common.Hash) (used, limit uint64, err error) {
	var block struct {
		Used  *hexutil.Uint64 `json:"gasUsed"`
		Limit *hexutil.Uint64 `json:"gasLimit"`
	}
	if err := c.call(ctx, query{"eth_getBlockByHash", []any{hash, false}, &block}); err != nil {
		return 0, 0, fmt.Errorf("reading the gas of block %s: %w", hash, err)
	}
	if block.Used == nil || block.Limit == nil {
		return 0, 0, fmt.Errorf("reading the gas of block %s: %w", hash, ErrUnavailable)
	}
	return uint64(*block.Used), uint64(*block.Limit), nil
}

// GasPaid returns how many units of a token an account has paid for gas in the blocks from..to.
func (c *Chain) GasPaid(ctx context.Context, token, payer common.Address, from, to uint64) (sum uint256.Int, err error) {
	filter := logFilter{Address: []common.Address{token}, Topics: [][]common.Hash{{TopicTransfer}, {addressWord(payer)}, {addressWord(FeeManager)}}}
	return c.sumTransfers(ctx, filter, from, to, func(common.Hash) bool { return true })
}

// Income returns how many units of the given tokens an account has received in the blocks from..to, counting only the
// transactions for which counts returns true.
func (c *Chain) Income(ctx context.Context, tokens []common.Address, account common.Address, from, to uint64, counts func(tx common.Hash) bool) (uint256.Int, error) {
	filter := logFilter{Address: tokens, Topics: [][]common.Hash{{TopicTransfer}, nil, {addressWord(account)}}}
	return c.sumTransfers(ctx, filter, from, to, counts)
}

func (c *Chain) sumTransfers(ctx context.Context, filter logFilter, from, to uint64, counts func(tx common.Hash) bool) (sum uint256.Int, err error) {
	for from <= to {
		logs, last, err := c.logPage(ctx, filter, from, to)
		if err != nil {
			return uint256.Int{}, err
		}
		for i := range logs {
			if t, ok := ParseTransfer(&logs[i]); ok && counts(logs[i].TxHash) {
				sum.Add(&sum, &t.Amount)
			}
		}
		from = last + 1
	}
	return sum, nil
}
