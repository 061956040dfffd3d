package devchain

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/internal/wake"
)

// Run produces a block at every multiple of BlockTime after genesis, and returns nil when ctx ends. It skips times that
// pass while a block is being built. With Config.Manual it only waits for ctx. It returns an error if a block cannot be
// built, after which the chain cannot continue.
func (c *Chain) Run(ctx context.Context) error {
	if c.cfg.Manual {
		<-ctx.Done()
		return nil
	}
	var last time.Time
	for {
		edge := c.NextBlock()
		if !edge.After(last) { // the timer fired slightly early
			edge = last.Add(c.cfg.BlockTime)
		}
		last = edge
		if wake.Sleep(ctx, edge.Sub(c.now())) != nil {
			return nil
		}
		_, err := c.mine(edge, nil)
		if errors.Is(err, ErrClosed) && ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// NextBlock returns the time at which Run produces its next block: the next multiple of BlockTime after genesis. It
// returns the zero time if the chain is Manual.
func (c *Chain) NextBlock() time.Time {
	if c.cfg.Manual {
		return time.Time{}
	}
	passed := c.now().Sub(c.cfg.GenesisTime) / c.cfg.BlockTime
	return c.cfg.GenesisTime.Add((passed + 1) * c.cfg.BlockTime)
}

// Mine produces one block now and returns its hash.
func (c *Chain) Mine() (common.Hash, error) {
	return c.mine(c.now(), nil)
}

// storageWrite overwrites one storage slot, bypassing the chain's rules.
type storageWrite struct {
	Contract    common.Address
	Slot, Value common.Hash
}

// mine builds a block from writes and the pending transactions, stores it in the log if there is one, and makes it the
// latest block.
func (c *Chain) mine(at time.Time, writes []storageWrite) (common.Hash, error) {
	c.buildMu.Lock()
	defer c.buildMu.Unlock()

	c.mu.RLock()
	closed := c.closed
	parent := c.blocks[len(c.blocks)-1]
	waiting := c.waiting()
	c.mu.RUnlock()
	if closed {
		return common.Hash{}, ErrClosed
	}

	// Timestamps are in seconds and never decrease. Blocks within one second share a timestamp.
	seconds := max(uint64(max(at.Unix(), 0)), parent.header.Time)
	b, done, err := c.build(parent, seconds, writes, waiting)
	if err != nil {
		return common.Hash{}, err
	}
	if c.log != nil {
		// A block must be durable before it is published.
		if err := c.log.appendBlock(b, writes); err != nil {
			return common.Hash{}, err
		}
	}
	c.append(b, done)
	logger.Debugw("block", "number", b.number(), "hash", b.hash, "time", seconds, "transactions", len(b.txs))
	return b.hash, nil
}

// build seals a block on top of parent. It applies the writes, then the ordinary transactions, then the sub-blocks. It
// also returns the hashes of the transactions that were included or dropped. The caller holds buildMu.
func (c *Chain) build(parent *block, seconds uint64, writes []storageWrite, waiting pendingTxs) (*block, map[common.Hash]bool, error) {
	return c.buildWith(new(deferredChecks), parent, seconds, writes, waiting)
}

func (c *Chain) buildWith(deferred *deferredChecks, parent *block, seconds uint64, writes []storageWrite, waiting pendingTxs) (*block, map[common.Hash]bool, error) {
	w := c.world
	if c.world = nil; w == nil || w.root != parent.header.Root {
		var err error
		if w, err = c.open(parent); err != nil {
			return nil, nil, fmt.Errorf("devchain: building on block %d: %w", parent.number(), err)
		}
	}
	for _, write := range writes {
		w.set(w.cell(location{write.Contract, write.Slot}), write.Value)
	}
	w.finish()
	header := newHeader(c.cfg, parent.header)
	header.ParentHash = parent.hash
	header.Number.Add(parent.header.Number, big.NewInt(1))
	header.Time = seconds

	w.deferred = deferred
	included, done := c.execute(w, header, waiting)
	if deferred != nil && !deferred.allValid() {
		return c.buildWith(nil, parent, seconds, writes, waiting)
	}
	if w.err != nil {
		return nil, nil, fmt.Errorf("devchain: executing block %s: %w", header.Number, w.err)
	}
	b, err := seal(c.cfg, c.db, header, w, included)
	if err != nil {
		return nil, nil, err
	}
	if len(writes) == 0 { // the commit discards writes to accounts without code, so the cache would be wrong
		c.world, err = w.advance(c.db, b.header.Root)
	}
	return b, done, err
}

// execute runs the ordinary transactions, by arrival or by tip, and then each sub-block. It returns the included
// transactions, and the hashes of all that were included or dropped.
func (c *Chain) execute(w *world, header *types.Header, waiting pendingTxs) ([]*includedTx, map[common.Hash]bool) {
	shared := c.cfg.Fork.sharedGasLimit()
	x := &executor{world: w, blooms: c.blooms, fork: c.cfg.Fork, chainID: c.cfg.ChainID, header: header, limit: header.GasLimit - shared}
	done := make(map[common.Hash]bool)
	order := slices.Values(waiting.ordinary)
	if c.cfg.Fork == T12 {
		order = x.byPriority(waiting.ordinary, done)
	}
	for s := range order {
		verdict, reason := x.run(s)
		if verdict == full {
			break
		}
		x.recordVerdict(done, s, verdict, reason)
	}
	for i, txs := range waiting.subBlocks {
		left, dropped := shared/uint64(len(waiting.subBlocks)), 0
		for _, s := range txs {
			verdict, reason := x.runSubBlock(s, &left)
			if errors.Is(reason, errOverBudget) {
				dropped++
			}
			x.recordVerdict(done, s, verdict, reason)
		}
		if dropped > 0 {
			logger.Warnw("dropped transactions that exceed the sub-block's gas", "block", header.Number,
				"validator", common.Hash(c.subBlocks[i].validator), "transactions", dropped)
		}
	}
	return x.txs, done
}

// recordVerdict adds a transaction to done unless it stays in the pool.
func (x *executor) recordVerdict(done map[common.Hash]bool, s *signedTx, verdict verdict, reason error) {
	if verdict == wait {
		return
	}
	done[s.hash] = true
	if verdict == drop {
		logger.Debugw("transaction dropped", "hash", s.hash, "sender", s.sender, "nonce", s.tx.Nonce, "reason", reason)
	}
}
