package tempo

import (
	"context"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// Memo is a transfer with a memo, together with its block.
type Memo struct {
	tx76.MemoTransfer
	Block Header
}

// Memos returns the transfers with a memo to an account in the blocks from..to, inclusive and in order. The blocks must
// be final.
func (c *Chain) Memos(ctx context.Context, token, account common.Address, from, to uint64) ([]Memo, error) {
	filter := logFilter{Address: []common.Address{token}, Topics: [][]common.Hash{{TopicTransferWithMemo}, nil, {addressWord(account)}}}
	var found []Memo
	for ; from <= to; from += c.opts.LogRange {
		logs, err := c.allLogs(ctx, filter, from, min(to, from+c.opts.LogRange-1))
		if err != nil {
			return nil, err
		}
		headers, err := c.headersOf(ctx, logs)
		if err != nil {
			return nil, err
		}
		for i := range logs {
			if m, ok := ParseTransferWithMemo(&logs[i]); ok {
				found = append(found, Memo{m, headers[logs[i].BlockHash]})
			}
		}
	}
	return found, nil
}
