package devchain

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/rpc"
)

// maxLogs is the largest number of logs that a query over several blocks may return. As on real nodes, a single block
// has no limit, because followers could not get past it otherwise.
const maxLogs = 10_000

// Limits of one filter.
const (
	maxFilterAddresses = 1_000
	maxFilterTopics    = 1_000
)

// logFilter is the filter object of eth_getLogs and of a subscription to logs.
type logFilter struct {
	BlockHash *common.Hash     `json:"blockHash"`
	FromBlock *rpc.BlockNumber `json:"fromBlock"`
	ToBlock   *rpc.BlockNumber `json:"toBlock"`
	// Addresses lists the accepted emitters. An empty list accepts any.
	Addresses oneOrMore[common.Address] `json:"address"`
	// Topics lists the accepted values for each position. An empty list accepts any.
	Topics []oneOrMore[common.Hash] `json:"topics"`

	// sets indexes the positions that have too many values for a linear search.
	sets [maxTopics]map[common.Hash]bool
}

const maxTopics = 4

// oneOrMore is a JSON value or an array of such values. null is an empty list.
type oneOrMore[T any] []T

// UnmarshalJSON implements [json.Unmarshaler].
func (l *oneOrMore[T]) UnmarshalJSON(data []byte) error {
	*l = nil
	var many []*T
	if json.Unmarshal(data, &many) == nil {
		for _, v := range many {
			if v == nil { // null in a list accepts everything
				*l = nil
				return nil
			}
			*l = append(*l, *v)
		}
		return nil
	}
	var one T
	if err := json.Unmarshal(data, &one); err != nil {
		return err
	}
	*l = oneOrMore[T]{one}
	return nil
}

// check rejects filters that are too large or contradictory, and builds sets.
func (f *logFilter) check() error {
	if f.BlockHash != nil && (f.FromBlock != nil || f.ToBlock != nil) {
		return errors.New("filter has both blockHash and a block range: use only one")
	}
	if len(f.Addresses) > maxFilterAddresses {
		return fmt.Errorf("filter has %d addresses, at most %d", len(f.Addresses), maxFilterAddresses)
	}
	if len(f.Topics) > maxTopics {
		return fmt.Errorf("filter has %d topic positions, at most %d", len(f.Topics), maxTopics)
	}
	for i, topics := range f.Topics {
		if len(topics) > maxFilterTopics {
			return fmt.Errorf("filter has %d topics at position %d, at most %d", len(topics), i, maxFilterTopics)
		}
		if len(topics) > 8 {
			f.sets[i] = make(map[common.Hash]bool, len(topics))
			for _, topic := range topics {
				f.sets[i][topic] = true
			}
		}
	}
	return nil
}

func (f *logFilter) matches(l *types.Log) bool {
	if len(f.Addresses) > 0 && !slices.Contains(f.Addresses, l.Address) {
		return false
	}
	for i, accepted := range f.Topics {
		if i >= len(l.Topics) {
			return false
		}
		if f.sets[i] != nil {
			if !f.sets[i][l.Topics[i]] {
				return false
			}
		} else if len(accepted) > 0 && !slices.Contains(accepted, l.Topics[i]) {
			return false
		}
	}
	return true
}

// mayMatch reports whether a block with the given bloom filter can have matching logs.
func (f *logFilter) mayMatch(bloom types.Bloom) bool {
	if len(f.Addresses) > 0 && !slices.ContainsFunc(f.Addresses, func(a common.Address) bool { return types.BloomLookup(bloom, a) }) {
		return false
	}
	for _, accepted := range f.Topics {
		if len(accepted) > 0 && !slices.ContainsFunc(accepted, func(t common.Hash) bool { return types.BloomLookup(bloom, t) }) {
			return false
		}
	}
	return true
}

// in returns the matching logs of a block in order.
func (f *logFilter) in(b *block) (found []*types.Log) {
	if !f.mayMatch(b.header.Bloom) {
		return nil
	}
	for _, tx := range b.txs {
		for _, l := range tx.receipt.Logs {
			if f.matches(l) {
				found = append(found, l)
			}
		}
	}
	return found
}

// GetLogs returns the logs that match a filter, in order. Without a range it searches the latest block. It fails if
// several blocks have more than maxLogs matches in total.
func (a *ethAPI) GetLogs(filter logFilter) (jsonChunks, error) {
	if err := filter.check(); err != nil {
		return nil, withCode(codeInvalidParams, err)
	}
	blocks, err := a.chain.blocksOf(&filter)
	if err != nil {
		return nil, err
	}
	list, found := jsonChunks{[]byte{'['}}, 0
	for _, b := range blocks {
		if a.chain.pruned(b) {
			continue
		}
		var more int
		list, more = list.appendLogs(b, &filter)
		found += more
		if found > maxLogs && len(blocks) > 1 {
			return nil, withCode(codeLimit, fmt.Errorf("query returns more than %d logs: request fewer blocks", maxLogs))
		}
	}
	if last := len(list) - 1; found > 0 { // remove the trailing comma
		list[last] = list[last][:len(list[last])-1]
	}
	return append(list, []byte{']'}), nil
}

// blocksOf returns the blocks that a filter selects.
func (c *Chain) blocksOf(f *logFilter) ([]*block, error) {
	if f.BlockHash != nil {
		b := c.blockByHash(*f.BlockHash)
		if b == nil {
			return nil, withCode(codeNotFound, fmt.Errorf("block %s not found: it does not exist or this chain no longer retains it", f.BlockHash))
		}
		return []*block{b}, nil
	}
	from, err := c.rangeEnd(f.FromBlock)
	if err != nil {
		return nil, err
	}
	to, err := c.rangeEnd(f.ToBlock)
	if err != nil {
		return nil, err
	}
	if from > to {
		return nil, withCode(codeInvalidParams, fmt.Errorf("range from block %d to %d is empty", from, to))
	}
	if latest := c.head().number(); to > latest { // real nodes reject this, although anvil does not
		return nil, withCode(codeInvalidParams, fmt.Errorf("range ends at block %d, beyond the latest, %d", to, latest))
	}
	blocks, err := c.blockRange(from, to)
	return blocks, withCode(codeNotFound, err)
}

// rangeEnd resolves one end of a range to a block number.
func (c *Chain) rangeEnd(n *rpc.BlockNumber) (uint64, error) {
	if n == nil {
		return c.head().number(), nil
	}
	if *n >= 0 {
		return uint64(*n), nil
	}
	b, err := c.byNumber(*n)
	if err != nil {
		return 0, err
	}
	return b.number(), nil
}
