package tempo

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/go-faster/jx"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// probedBlocks is the number of blocks that are searched for a transaction whose receipt shows whether the node has
	// pruned them.
	probedBlocks = 4
	// searchedBlocks replaces probedBlocks where a wrong guess would hide payments.
	searchedBlocks = 256
	// prunedRetryDelay is how long a pruned outcome is not requested again from the same node. Without it, every retry
	// of a payer, once a second, would start a new search.
	prunedRetryDelay = 10 * time.Minute
	// maxPrunedOutcomes bounds the cache of pruned outcomes.
	maxPrunedOutcomes = 4_096
)

// firstTransaction is the hash of a block's first transaction, or zero if it has none.
type firstTransaction common.Hash

// read implements [resultReader] for eth_getBlockByNumber.
func (f *firstTransaction) read(d *jx.Decoder) error {
	*f = firstTransaction{}
	if d.Next() == jx.Null {
		return d.Null()
	}
	return d.ObjBytes(func(d *jx.Decoder, key []byte) error {
		if string(key) != "transactions" {
			return d.Skip()
		}
		return d.Arr(func(d *jx.Decoder) error {
			if *f != (firstTransaction{}) {
				return d.Skip()
			}
			return wire.Hex(d, f[:])
		})
	})
}

// KeepsReceipts reports whether the node has the receipts of the blocks from number on. A node that has pruned them
// keeps the headers and returns empty logs. If the next few blocks have no transaction, KeepsReceipts assumes that the
// node has the receipts.
func (c *Chain) KeepsReceipts(ctx context.Context, number uint64) (bool, error) {
	return c.KeepsLogs(ctx, number, number+probedBlocks-1)
}

// KeepsLogs is like [Chain.KeepsReceipts] for the blocks first..last, and searches more blocks for a transaction.
func (c *Chain) KeepsLogs(ctx context.Context, first, last uint64) (bool, error) {
	kept, empty, err := c.probeReceipts(ctx, first, last)
	return kept || empty, err
}

// probeReceipts reports whether the node has the receipt of the first transaction in the blocks first..last. empty is set if it
// returns no transaction for them. It reads at most searchedBlocks blocks.
func (c *Chain) probeReceipts(ctx context.Context, first, last uint64) (kept, empty bool, err error) {
	last = min(last, first+searchedBlocks-1)
	for count := uint64(probedBlocks); first <= last; first, count = first+count, 2*count {
		tx, err := c.firstTransactionIn(ctx, first, min(count, last-first+1))
		if err != nil {
			return false, false, err
		}
		if tx == (common.Hash{}) {
			continue
		}
		var r receipt
		err = c.call(ctx, receiptQuery(tx, &r))
		if IsAbsent(err) {
			return false, false, nil // some nodes return an error instead of null
		}
		return r.found, false, err
	}
	return false, true, nil
}

// logGap explains the error of a query for a block's logs. It returns the first block of a range that ends at that block, and
// for which the node has no logs: 0 if it has pruned them. "Not found" does not suffice, because a node can lack a block
// temporarily. In that case and any other, logGap returns the error.
func (c *Chain) logGap(ctx context.Context, number uint64, err error) (first uint64, _ error) {
	if !IsAbsent(err) {
		return 0, err
	}
	if e, stated := errors.AsType[*nodeError](err); stated && e.pruned() {
		return 0, nil
	}
	first = number - min(number, searchedBlocks-1)
	switch kept, empty, failed := c.probeReceipts(ctx, first, number); {
	case kept || failed != nil:
		return 0, errors.Join(err, failed)
	case empty:
		return first, nil
	}
	return 0, nil
}

// firstTransactionIn returns the first transaction in count blocks from number on, or zero if there is none.
func (c *Chain) firstTransactionIn(ctx context.Context, number, count uint64) (common.Hash, error) {
	blocks := make([]firstTransaction, count)
	queries := make([]query, count)
	for i := range blocks {
		queries[i] = blockQuery(hexutil.Uint64(number+uint64(i)), &blocks[i])
	}
	err := c.batch(ctx, queries)
	return common.Hash(cmp.Or(blocks...)), err
}

// prunedOutcome records that a node has pruned the receipt of an outcome.
type prunedOutcome struct {
	node  *node
	until time.Time
}

// isPruned reports whether the active node is known to have pruned the outcome of a slot.
func (c *Chain) isPruned(slot tx76.Slot) bool {
	known, ok := c.pruned.Get(slot)
	return ok && known.node == c.failover.active() && c.opts.Now().Before(known.until)
}

func (c *Chain) markPruned(slot tx76.Slot) {
	n := c.failover.active()
	c.pruned.Add(slot, prunedOutcome{n, c.opts.Now().Add(prunedRetryDelay)})
	c.failover.suspend(n, prunedRetryDelay)
	c.opts.Logger.Warnw("cannot find an account's last transaction: the node has pruned its receipt", "account", slot.Owner, "node", n.host)
}

// Lost returns the number of recently requested outcomes that the active node has pruned.
func (c *Chain) Lost() (count int) {
	for _, slot := range c.pruned.Keys() {
		if c.isPruned(slot) {
			count++
		}
	}
	return count
}
