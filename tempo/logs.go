package tempo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// logFilter is the parameter of eth_getLogs. Either BlockHash or both ends of the range are set.
type logFilter struct {
	BlockHash *common.Hash     `json:"blockHash,omitempty"`
	FromBlock *hexutil.Uint64  `json:"fromBlock,omitempty"`
	ToBlock   *hexutil.Uint64  `json:"toBlock,omitempty"`
	Address   []common.Address `json:"address,omitempty"` // empty matches any contract
	Topics    [][]common.Hash  `json:"topics"`
}

// within restricts the filter to the blocks from..to, inclusive.
func (f logFilter) within(from, to uint64) logFilter {
	f.FromBlock, f.ToBlock = (*hexutil.Uint64)(&from), (*hexutil.Uint64)(&to)
	return f
}

// in restricts the filter to one block.
func (f logFilter) in(hash common.Hash) logFilter {
	f.BlockHash = &hash
	return f
}

// appendJSON appends the same text as json.Marshal, which would allocate for each of the thousands of accounts in the topics.
func (f logFilter) appendJSON(text []byte) ([]byte, error) {
	topics := f.Topics
	f.Topics = nil
	others, err := json.Marshal(f)
	if err != nil {
		return nil, err
	}
	text = append(text, bytes.TrimSuffix(others, []byte("null}"))...) // Topics is the last field
	text = wire.AppendArray(text, topics, func(text []byte, position []common.Hash) []byte {
		text = slices.Grow(text, len(position)*(len(`"0x",`)+2*common.HashLength))
		return wire.AppendArray(text, position, func(text []byte, topic common.Hash) []byte { return wire.AppendHex(text, topic[:]) })
	})
	return append(text, '}'), nil
}

// matches reports whether a log has one of the filter's addresses, and its topics. It ignores the log's block.
func (f *logFilter) matches(log *types.Log) bool {
	if len(f.Address) > 0 && !slices.Contains(f.Address, log.Address) || len(f.Topics) > len(log.Topics) {
		return false
	}
	for i, position := range f.Topics {
		if len(position) > 0 && !slices.Contains(position, log.Topics[i]) {
			return false
		}
	}
	return true
}

// mayMatch reports whether a block with the given bloom filter can have matching logs. It is true for a nil bloom.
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

// logs returns the matching logs of the blocks from..to, in order. refused reports an error that a shorter range may
// avoid; [Chain.logRange] has then been reduced.
func (c *Chain) logs(ctx context.Context, filter logFilter, from, to uint64) (found logList, refused bool, err error) {
	n := c.failover.active()
	span, began := to-from+1, time.Now()
	err = c.call(ctx, query{"eth_getLogs", []any{filter.within(from, to)}, resultFunc(found.decode)})
	took := time.Since(began)
	if from == to && tooManyLogs(err) {
		err = c.logsFromReceipts(ctx, hexutil.Uint64(from), filter, found.decode, err)
	}
	if err != nil {
		refused = from < to && c.rangeTooLong(ctx, n, err, took)
		if refused {
			n.logRange.Store(span / 2)
		}
		return nil, refused, fmt.Errorf("logs of blocks %d to %d: %w", from, to, err)
	}
	if span >= n.logRange.Load() && c.leavesTime(took) {
		n.logRange.Store(min(c.opts.LogRange, span+span/4+1))
	}
	for i := range found {
		if n := found[i].BlockNumber; n < from || n > to {
			return nil, false, fmt.Errorf("logs of blocks %d to %d include a log of block %d: %w", from, to, n, ErrBadAnswer)
		}
	}
	return found, false, nil
}

// rangeTooLong reports whether a failed query for logs may succeed with a shorter range. Any error response but a rate limit counts,
// because nodes limit range, response size and time with different codes and texts. A timeout counts if the node is still up.
func (c *Chain) rangeTooLong(ctx context.Context, n *node, err error, took time.Duration) bool {
	if nodeErr, answered := errors.AsType[*nodeError](err); answered {
		return !nodeErr.rateLimited() && !errors.Is(err, errUnsupported)
	}
	return errors.Is(err, ErrUnreachable) && took >= c.opts.RequestTimeout && c.responds(ctx, n)
}

// logRange returns the number of blocks for one eth_getLogs call to the active node.
func (c *Chain) logRange() uint64 {
	return c.failover.active().logRange.Load()
}

// logPage returns the matching logs of the blocks from..last, which is the part of from..to that the node answers in one call.
func (c *Chain) logPage(ctx context.Context, filter logFilter, from, to uint64) (found logList, last uint64, err error) {
	for refused := true; refused; {
		last = min(to, from+c.logRange()-1)
		found, refused, err = c.logs(ctx, filter, from, last)
	}
	return found, last, err
}

// allLogs is like logs, but splits the range into as many calls as the node requires.
func (c *Chain) allLogs(ctx context.Context, filter logFilter, from, to uint64) (all []types.Log, err error) {
	for from <= to {
		found, last, err := c.logPage(ctx, filter, from, to)
		if err != nil {
			return nil, err
		}
		all, from = append(all, found...), last+1
	}
	return all, nil
}

// runLogQueries is like tryLogQueries, but answers the queries with too many results from their blocks' receipts.
func (c *Chain) runLogQueries(ctx context.Context, queries []logQuery) error {
	for {
		rest, err := c.tryLogQueries(ctx, queries)
		if !tooManyLogs(err) {
			return err
		}
		q := &rest[0]
		if err := c.logsFromReceipts(ctx, q.block.Hash, q.logFilter, q.apply, err); err != nil {
			return err
		}
		queries = rest[1:]
	}
}

// tryLogQueries applies the results of queries to their blocks, in order. It selects each block by hash, so a reorganisation
// cannot mix two branches. It skips queries that the block's bloom filter rules out. After an error, rest starts with the query
// that has failed, and no later one has been applied. It overwrites queries.
func (c *Chain) tryLogQueries(ctx context.Context, queries []logQuery) (rest []logQuery, err error) {
	queries = slices.DeleteFunc(queries, func(q logQuery) bool { return !q.mayMatch(q.block.bloom) })
	calls, applied := make([]query, len(queries)), 0
	for i := range queries {
		q := &queries[i]
		calls[i] = query{"eth_getLogs", []any{q.in(q.block.Hash)}, resultFunc(func(result json.RawMessage) error {
			if applied < i {
				return nil
			}
			if err := q.apply(result); err != nil {
				return err
			}
			applied++
			return nil
		})}
	}
	err = c.batch(ctx, calls)
	return queries[applied:], err
}
