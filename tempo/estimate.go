package tempo

import (
	"context"
	"errors"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// estimateMargin covers what an estimate leaves out because it is not made for a Tempo transaction: mainly the first use of
// a nonce.
const estimateMargin = 500_000

// GasLimit returns the gas limit for a call: the node's estimate with a margin, but not below least. It returns least if
// the node answers without an estimate. Anvil charges more than twice as much as Tempo for a contract's code, so no fixed
// limit is both sufficient and tight.
func (c *Chain) GasLimit(ctx context.Context, from common.Address, call tx76.Call, least uint64) (uint64, error) {
	request := struct {
		From common.Address  `json:"from"`
		To   *common.Address `json:"to,omitempty"`
		Data hexutil.Bytes   `json:"data"`
	}{from, call.To, call.Input}
	var estimate hexutil.Uint64
	switch err := c.call(ctx, query{"eth_estimateGas", []any{request}, &estimate}); {
	case errors.Is(err, ErrUnavailable):
		return least, nil
	case err != nil:
		return 0, err
	}
	return max(least, uint64(estimate)+estimateMargin), nil
}
