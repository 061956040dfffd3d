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
func (c *Chain) Memos(ctx context.Context, token, account common.Address, from, to uint64) (all []Memo, err error) {
	for from <= to {
		found, last, err := c.MemoPage(ctx, token, account, from, to)
		if err != nil {
			return nil, err
		}
		all, from = append(all, found...), last+1
	}
	return all, nil
}

// MemoPage is like [Chain.Memos], but reads only the blocks from..last, whose logs fit into one response of the node. That
// bounds its memory however many transfers the account has received. from must not exceed to.
func (c *Chain) MemoPage(ctx context.Context, token, account common.Address, from, to uint64) (found []Memo, last uint64, err error) {
	filter := logFilter{Address: []common.Address{token}, Topics: [][]common.Hash{{TopicTransferWithMemo}, nil, {addressWord(account)}}}
	logs, last, err := c.logPage(ctx, filter, from, to)
	if err != nil {
		return nil, 0, err
	}
	headers, err := c.headersOf(ctx, logs)
	if err != nil {
		return nil, 0, err
	}
	for i := range logs {
		if m, ok := ParseTransferWithMemo(&logs[i]); ok {
			found = append(found, Memo{m, headers[logs[i].BlockHash]})
		}
	}
	return found, last, nil
}
