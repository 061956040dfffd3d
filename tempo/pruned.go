package tempo

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// probedBlocks is in how many blocks a transaction is looked for whose receipt the node should have.
	probedBlocks = 4
	// searchedBlocks is the same where a wrong guess would hide payments.
	searchedBlocks = 256
	// lostFor is how long nobody asks again for an outcome that the node has lost, unless another node is
	// in use: payers try again each second.
	prunedRetryDelay = 10 * time.Minute
	// maxLost bounds the outcomes that are remembered to be lost.
	maxPrunedOutcomes = 4_096
)

// firstTransaction is the hash of a block's first transaction, zero if there is none.
type firstTransaction common.Hash

// read implements [textReader] for a block as eth_getBlockByNumber answers it.
func (f *firstTransaction) read(c *wire.Cursor) {
	*f = firstTransaction{}
	if c.Null() {
		return
	}
	for more := c.Begin('{'); more; more = c.More('}') {
		if string(c.Key()) != "transactions" {
			c.Skip()
			continue
		}
		first := true
		for more := c.Begin('['); more; more = c.More(']') {
			if first {
				*f = firstTransaction(c.Hash())
				first = false
			} else {
				c.Skip()
			}
		}
	}
}

// KeepsReceipts tells whether the node has the receipts of the blocks from a number on. A node that has
// pruned them keeps the headers, and answers as if nothing had been logged. Where no transaction is near, it
// is taken to have them.
func (c *Chain) KeepsReceipts(ctx context.Context, number uint64) (bool, error) {
	return c.KeepsLogs(ctx, number, number+probedBlocks-1)
}

// KeepsLogs is [Chain.KeepsReceipts] for the blocks first..last. It looks further for a transaction.
func (c *Chain) KeepsLogs(ctx context.Context, first, last uint64) (bool, error) {
	last = min(last, first+searchedBlocks-1)
	for count := uint64(probedBlocks); first <= last; first, count = first+count, 2*count {
		tx, err := c.firstTransactionIn(ctx, first, min(count, last-first+1))
		if err != nil {
			return false, err
		}
		if tx == (common.Hash{}) {
			continue
		}
		var r receipt
		err = c.call(ctx, receiptQuery(tx, &r))
		if _, answered := errors.AsType[*nodeError](err); answered && errors.Is(err, ErrUnavailable) {
			return false, nil // other nodes say so
		}
		return r.found, err
	}
	return true, nil
}

// firstTransactionIn returns the first transaction in some blocks from a number on, zero if there is none.
func (c *Chain) firstTransactionIn(ctx context.Context, number, count uint64) (common.Hash, error) {
	blocks := make([]firstTransaction, count)
	queries := make([]query, count)
	for i := range blocks {
		queries[i] = blockQuery(hexutil.Uint64(number+uint64(i)), &blocks[i])
	}
	err := c.batch(ctx, queries)
	return common.Hash(cmp.Or(blocks...)), err
}

// lost is an outcome that a node has no receipt of.
type prunedOutcome struct {
	node  *node
	until time.Time
}

// isLost tells whether the node in use is known not to have an outcome.
func (c *Chain) isPruned(slot tx76.Slot) bool {
	known, ok := c.pruned.Get(slot)
	return ok && known.node == c.failover.active() && c.opts.Now().Before(known.until)
}

// lose notes that the node in use has no receipt of what used a slot.
func (c *Chain) markPruned(slot tx76.Slot) {
	n := c.failover.active()
	c.pruned.Add(slot, prunedOutcome{n, c.opts.Now().Add(prunedRetryDelay)})
	c.opts.Logger.Warnw("cannot find an account's last transaction: the node has pruned its receipt", "account", slot.Owner, "node", n.host)
}

// Lost is how many outcomes were asked for lately that the node in use no longer has.
func (c *Chain) Lost() (count int) {
	for _, slot := range c.pruned.Keys() {
		if c.isPruned(slot) {
			count++
		}
	}
	return count
}
