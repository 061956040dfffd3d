package tempo

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
)

// ErrForeignCreation means that a vault was not created by a transaction that ran the vault's constructor directly.
var ErrForeignCreation = errors.New("the contract was not created by the vault's constructor")

// creationRanges bounds the eth_getLogs requests that search for a creation which is older than the node's oldest state.
const creationRanges = 64

// VaultCreation returns the creation code of the transaction that created a version 1 vault. The caller must compare it
// with the expected code: only then is the log by which the transaction was found known to be genuine.
//
// The error is [ErrForeignCreation] if the chain shows that the vault was created in another way. Any other error
// means that the node lacks the data, usually because it has pruned that part of the chain.
func (c *Chain) VaultCreation(ctx context.Context, vault common.Address) ([]byte, error) {
	log, err := c.constructorLog(ctx, vault)
	if err != nil {
		return nil, err
	}
	var tx *struct {
		wireTransaction
		wireCall                // of an Ethereum transaction, which has no list of calls
		From     common.Address `json:"from"`
	}
	if err := c.call(ctx, query{"eth_getTransactionByHash", []any{log.TxHash}, &tx}); err != nil {
		return nil, err
	}
	if tx == nil || tx.Hash != log.TxHash {
		return nil, fmt.Errorf("transaction %s: %w", log.TxHash, ErrPruned)
	}
	first := tx.wireCall
	if len(tx.Calls) > 0 {
		first = tx.Calls[0]
	}
	// A later call could have created the vault, unless the address is that of the sender's first contract.
	if first.To != nil || len(tx.Calls) > 1 && crypto.CreateAddress(tx.From, 0) != vault {
		return nil, fmt.Errorf("transaction %s: %w", log.TxHash, ErrForeignCreation)
	}
	return first.Input, nil
}

// constructorLog returns the log that appoints a vault's first committee. It has no predecessor, so the vault's runtime
// code cannot emit it.
func (c *Chain) constructorLog(ctx context.Context, vault common.Address) (*types.Log, error) {
	filter := logFilter{Address: []common.Address{vault}, Topics: [][]common.Hash{{topicAppointed}, nil, {{}}}}
	number, exact, err := c.firstBlockWithCode(ctx, vault)
	if err != nil {
		return nil, err
	}
	if !exact {
		return c.searchBack(ctx, filter, number)
	}
	block, err := c.HeaderByNumber(ctx, number)
	if err != nil {
		return nil, err
	}
	var logs logList
	if err := c.call(ctx, query{"eth_getLogs", []any{filter.in(block.Hash)}, resultFunc(logs.decode)}); err != nil {
		return nil, err
	}
	if len(logs) > 0 {
		return &logs[0], nil
	}
	switch keeps, err := c.KeepsLogs(ctx, number, number); {
	case err != nil:
		return nil, err
	case !keeps:
		return nil, fmt.Errorf("block %d: %w", number, ErrPruned)
	}
	return nil, fmt.Errorf("block %d: %w", number, ErrForeignCreation)
}

// firstBlockWithCode returns the oldest block at which the node shows code for a contract that exists now. exact
// reports that the node shows no code one block earlier, so that this block created the contract.
func (c *Chain) firstBlockWithCode(ctx context.Context, contract common.Address) (number uint64, exact bool, err error) {
	head, err := c.Header(ctx, Latest)
	if err != nil {
		return 0, false, err
	}
	low, high := uint64(0), head.Number
	for low < high {
		middle := low + (high-low)/2
		var code hexutil.Bytes
		switch err := c.call(ctx, codeQuery(contract, hexutil.Uint64(middle), &code)); {
		case err != nil && !errors.Is(err, ErrUnavailable):
			return 0, false, err
		case err == nil && len(code) > 0:
			high = middle
		default:
			low, exact = middle+1, err == nil
		}
	}
	return high, exact, nil
}

// searchBack returns a log that matches a filter, from the blocks up to last. It makes at most creationRanges requests.
func (c *Chain) searchBack(ctx context.Context, filter logFilter, last uint64) (*types.Log, error) {
	for range creationRanges {
		first := last - min(last, c.logRange()-1)
		logs, refused, err := c.logs(ctx, filter, first, last)
		switch {
		case refused:
			continue // with a shorter range
		case err != nil:
			return nil, err
		case len(logs) > 0:
			return &logs[0], nil
		case first == 0:
			return nil, ErrPruned
		}
		last = first - 1
	}
	return nil, fmt.Errorf("the node has no state before block %d: %w", last+1, ErrPruned)
}
