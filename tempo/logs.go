package tempo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
)

// logFilter is the parameter of eth_getLogs: either BlockHash is set, or both
// ends of a range.
type logFilter struct {
	BlockHash *common.Hash     `json:"blockHash,omitempty"`
	FromBlock *hexutil.Uint64  `json:"fromBlock,omitempty"`
	ToBlock   *hexutil.Uint64  `json:"toBlock,omitempty"`
	Address   []common.Address `json:"address,omitempty"` // anybody if empty
	Topics    [][]common.Hash  `json:"topics"`
}

// within returns the filter for the blocks from..to, both included.
func (f logFilter) within(from, to uint64) logFilter {
	f.FromBlock, f.ToBlock = (*hexutil.Uint64)(&from), (*hexutil.Uint64)(&to)
	return f
}

// in returns the filter for the block with that hash.
func (f logFilter) in(hash common.Hash) logFilter {
	f.BlockHash = &hash
	return f
}

// possible tells whether a block with that bloom can have logs that match the filter. A
// nil bloom tells nothing.
func (f *logFilter) mayMatch(bloom *types.Bloom) bool {
	if bloom == nil {
		return true
	}
	if len(f.Address) > 0 && !slices.ContainsFunc(f.Address, func(a common.Address) bool { return types.BloomLookup(*bloom, a) }) {
		return false
	}
	for _, position := range f.Topics {
		if len(position) > 0 && !slices.ContainsFunc(position, func(t common.Hash) bool { return types.BloomLookup(*bloom, t) }) {
			return false
		}
	}
	return true
}

// logs returns the logs that match filter in the blocks from..to, in their
// order. refused tells of an error that a shorter range may avoid: nodes limit
// the range, the size of the answer and the time for it, each by its own rule,
// code and text. [Chain.logRange] is shorter then.
func (c *Chain) logs(ctx context.Context, filter logFilter, from, to uint64) (found logList, refused bool, err error) {
	n := c.failover.active()
	span := to - from + 1
	err = c.call(ctx, query{"eth_getLogs", []any{filter.within(from, to)}, &found})
	if err != nil {
		_, answered := errors.AsType[*nodeError](err)
		refused = answered && from < to && !errors.Is(err, errUnsupported)
		if refused {
			n.logRange.Store(span / 2)
		}
		return nil, refused, fmt.Errorf("logs of blocks %d to %d: %w", from, to, err)
	}
	if span >= n.logRange.Load() {
		n.logRange.Store(min(c.opts.LogRange, span+span/4+1))
	}
	for i := range found {
		if n := found[i].BlockNumber; n < from || n > to {
			return nil, false, fmt.Errorf("logs of blocks %d to %d include a log of block %d: %w", from, to, n, ErrBadAnswer)
		}
	}
	return found, false, nil
}

// logRange is how many blocks the node in use is asked about at once.
func (c *Chain) logRange() uint64 {
	return c.failover.active().logRange.Load()
}

// allLogs returns the logs that match filter in the blocks from..to, in their
// order, in as many pieces as the node wants.
func (c *Chain) allLogs(ctx context.Context, filter logFilter, from, to uint64) (all []types.Log, err error) {
	for from <= to {
		end := min(to, from+c.logRange()-1)
		found, refused, err := c.logs(ctx, filter, from, end)
		if refused {
			continue
		}
		if err != nil {
			return nil, err
		}
		all, from = append(all, found...), end+1
	}
	return all, nil
}

// answerAll asks for the logs of each block by its hash, so that a reorganisation cannot mix two
// branches. Nothing is asked that a block cannot have by its bloom filter.
func (c *Chain) runLogQueries(ctx context.Context, queries []logQuery) error {
	calls := make([]query, 0, len(queries))
	for i := range queries {
		if q := &queries[i]; q.mayMatch(q.block.bloom) {
			calls = append(calls, query{"eth_getLogs", []any{q.in(q.block.Hash)}, &q.result})
		}
	}
	return c.batch(ctx, calls)
}
