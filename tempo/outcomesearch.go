package tempo

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

const (
	// firstWindow is the number of blocks in the first step of a search for outcomes. Most requested lanes were used
	// recently.
	firstWindow = 512
	// windowGrowth is the factor by which each step of the search grows, up to [Options.LogRange].
	windowGrowth = 4
	// maxSearchSlots is the number of slots in one search. It bounds the accounts in a filter, which nodes limit.
	maxSearchSlots = 256
	// maxCachedTransfers is the largest number of transfers in a cached outcome. A payment has one; an unrelated
	// transaction with thousands must not exhaust memory.
	maxCachedTransfers = 16
)

type cachedOutcome struct {
	tx76.Outcome
	// final is set if the outcome's block is final. Otherwise a reorganisation may have replaced it.
	final bool
}

// cacheOutcomes adds outcomes to the cache. Those in blocks up to finalized are marked as final.
func (c *Chain) cacheOutcomes(outcomes []tx76.Outcome, finalized uint64) {
	for i := range outcomes {
		if o := &outcomes[i]; cacheable(o) {
			c.outcomes.Add(o.Slot(), cachedOutcome{Outcome: *o, final: o.BlockNumber <= finalized})
		}
	}
}

// cacheable reports whether an outcome is complete and small enough to cache or store.
func cacheable(o *tx76.Outcome) bool {
	return !o.Partial && len(o.Transfers)+len(o.Blocked) <= maxCachedTransfers
}

// FindOutcomes returns the outcomes of slots that have been used as of block. It tries the cache, the store and then the
// node's logs. For each slot it returns either an outcome or an error. Unlike [Chain.OutcomesAt], it does not
// determine the cause of a revert.
func (c *Chain) FindOutcomes(ctx context.Context, block Header, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	outcomes, errs := c.knownOutcomes(ctx, block, slots)
	missing := make(map[tx76.Slot][]int) // slot → its indexes in slots
	search := func() {
		found, err := c.searchOutcomes(ctx, block, missing)
		if errors.Is(err, ErrPruned) || errors.Is(err, errNoLog) {
			c.progress.forget(notFound(missing, found)) // the node may have omitted a log
		}
		for slot, indexes := range missing {
			for _, i := range indexes {
				if outcomes[i] = found[slot]; outcomes[i] == nil {
					errs[i] = err
				}
			}
			if found[slot] == nil && errors.Is(err, ErrPruned) {
				c.markPruned(slot)
			}
		}
		clear(missing)
	}
	for i, slot := range slots {
		if errs[i] == ErrSearchRequired {
			missing[slot], errs[i] = append(missing[slot], i), nil
		}
		if len(missing) == maxSearchSlots {
			search()
		}
	}
	if len(missing) > 0 {
		search()
	}
	return outcomes, errs
}

// knownOutcomes is like FindOutcomes, but returns [ErrSearchRequired] instead of searching the logs.
func (c *Chain) knownOutcomes(ctx context.Context, block Header, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	outcomes, errs := c.cachedOutcomes(ctx, block, slots)
	for i, slot := range slots {
		if outcomes[i] == nil && errs[i] == nil {
			outcomes[i] = c.storedOutcome(block, slot)
		}
		switch {
		case outcomes[i] != nil || errs[i] != nil:
		case c.isPruned(slot):
			errs[i] = ErrPruned
		default:
			errs[i] = ErrSearchRequired
		}
	}
	return outcomes, errs
}

// storedOutcome returns the outcome of a slot from the store, or nil. Stored outcomes are final, so they are valid at
// every later block.
func (c *Chain) storedOutcome(block Header, slot tx76.Slot) *tx76.Outcome {
	if c.opts.Outcomes == nil {
		return nil
	}
	o, err := c.opts.Outcomes.Last(slot.Lane)
	if err != nil {
		c.opts.Logger.Warnw("cannot read a stored outcome, searching the chain's logs instead", "account", slot.Owner, "error", err)
		return nil
	}
	if o == nil || o.Slot() != slot || o.BlockNumber > block.Number {
		return nil
	}
	c.cacheOutcomes([]tx76.Outcome{*o}, o.BlockNumber)
	return o
}

// storeOutcomes persists final outcomes. The store keeps the last one of each lane.
func (c *Chain) storeOutcomes(outcomes []tx76.Outcome) {
	if c.opts.Outcomes == nil {
		return
	}
	whole := make([]tx76.Outcome, 0, len(outcomes))
	for i := range outcomes {
		if o := &outcomes[i]; cacheable(o) {
			whole = append(whole, *o)
		}
	}
	if len(whole) == 0 {
		return
	}
	if err := c.opts.Outcomes.Keep(whole); err != nil {
		c.opts.Logger.Warnw("cannot store outcomes, later reads will search the chain's logs", "error", err)
	}
}

// describeEachRevert is like describeReverts, but replaces each outcome that it cannot describe by an
// error. finalized is a block that was final when the outcomes were read, or 0.
func (c *Chain) describeEachRevert(ctx context.Context, outcomes []*tx76.Outcome, errs []error, finalized uint64) {
	var reverted []*tx76.Outcome
	var indexes []int
	for i, o := range outcomes {
		if o != nil && !o.Success && o.Attempted == (common.Hash{}) {
			reverted, indexes = append(reverted, o), append(indexes, i)
		}
	}
	failed := c.describeReverts(ctx, reverted)
	for j, i := range indexes {
		if errs[i] = failed; failed != nil && len(reverted) > 1 { // one outcome must not fail the others
			errs[i] = c.describeReverts(ctx, reverted[j:j+1])
		}
		if errs[i] != nil {
			outcomes[i] = nil
			continue
		}
		c.cacheOutcomes([]tx76.Outcome{*reverted[j]}, finalized)
	}
}

// cachedOutcomes returns the cached outcome of each slot, or nil if there is none or its block is no longer canonical.
func (c *Chain) cachedOutcomes(ctx context.Context, block Header, slots []tx76.Slot) ([]*tx76.Outcome, []error) {
	outcomes, errs := make([]*tx76.Outcome, len(slots)), make([]error, len(slots))
	finalized := c.finalized.Load()
	type branch struct {
		hash common.Hash // of the canonical block
		err  error
	}
	checked := make(map[uint64]branch) // by block number
	for i, slot := range slots {
		known, ok := c.outcomes.Get(slot)
		if !ok || known.BlockNumber > block.Number {
			continue
		}
		if !known.final && known.BlockHash != block.Hash {
			now, ok := checked[known.BlockNumber]
			if !ok {
				header, err := c.HeaderByNumber(ctx, known.BlockNumber)
				now = branch{header.Hash, err}
				checked[known.BlockNumber] = now
			}
			if errs[i] = now.err; now.err != nil || now.hash != known.BlockHash {
				continue
			}
			c.cacheOutcomes([]tx76.Outcome{known.Outcome}, finalized)
		}
		outcomes[i] = &known.Outcome
	}
	return outcomes, errs
}

var errNoLog = errors.New("the nonce has been used, but there is no log of it")

// notFound yields the slots that found lacks at the time of the iteration.
func notFound(slots map[tx76.Slot][]int, found map[tx76.Slot]*tx76.Outcome) iter.Seq[tx76.Slot] {
	return func(yield func(tx76.Slot) bool) {
		for slot := range slots {
			if found[slot] == nil && !yield(slot) {
				return
			}
		}
	}
}

// searchOutcomes searches the logs backwards from block for the outcomes of slots. The range of each request grows, or
// shrinks if the node rejects it. After as many requests as there are missing slots, it bounds those and skips the blocks in
// between. It also skips the blocks that earlier searches have covered. The error explains why some outcomes were not found.
func (c *Chain) searchOutcomes(ctx context.Context, block Header, slots map[tx76.Slot][]int) (map[tx76.Slot]*tx76.Outcome, error) {
	finalized := c.finalized.Load()
	found := make(map[tx76.Slot]*tx76.Outcome, len(slots))
	missing := notFound(slots, found)
	first := min(c.opts.FirstBlock, block.Number)
	window := uint64(firstWindow)
	var bounds []slotBound
	for to, steps := block.Number, 0; ; {
		if to = c.progress.resume(missing, to); steps > 0 && block.Number <= finalized {
			c.progress.advance(missing, to)
		}
		from := first
		window = min(window, c.logRange())
		if to-first >= window {
			from = to - window + 1
		}
		logs, refused, err := c.logs(ctx, c.slotsFilter(missing), from, to)
		if refused {
			continue
		}
		if err != nil {
			return found, c.orPruned(ctx, from, err)
		}
		outcomes, err := c.outcomesOf(ctx, c.source, c.logsOfSlots(logs, slots), finalized)
		if err == nil && len(outcomes) > 0 {
			err = c.checkCanonical(ctx, block, finalized)
		}
		if err != nil {
			return found, err
		}
		for i := range outcomes {
			found[outcomes[i].Slot()] = &outcomes[i]
		}
		if block.Number <= finalized {
			c.storeOutcomes(outcomes)
		}
		if len(found) == len(slots) {
			return found, nil
		}
		if err := c.orPruned(ctx, from, nil); err != nil {
			return found, err
		}
		if from == first {
			return found, fmt.Errorf("%w from block %d on: %w", errNoLog, first, ErrUnavailable)
		}
		to, window = from-1, window*windowGrowth
		if steps++; bounds == nil && steps >= len(slots)-len(found) {
			for slot := range missing {
				bounds = append(bounds, slotBound{slot, first, to})
			}
			c.boundSlots(ctx, bounds)
		}
		if next, ok := newestMissing(bounds, found); ok && next.last < to {
			to, window = next.last, next.last-next.first+1
		}
	}
}

// orPruned returns [ErrPruned] if the node has pruned the receipts of a block, and err otherwise. This stops a search
// from scanning all earlier blocks in vain.
func (c *Chain) orPruned(ctx context.Context, number uint64, err error) error {
	if err != nil && !errors.Is(err, ErrUnavailable) {
		return err
	}
	keeps, failed := c.KeepsReceipts(ctx, number)
	switch {
	case failed != nil:
		return errors.Join(err, failed)
	case !keeps:
		return fmt.Errorf("block %d: %w", number, ErrPruned)
	}
	return err
}

// slotsFilter returns a filter for slots. It also matches other slots of the same accounts.
func (c *Chain) slotsFilter(slots iter.Seq[tx76.Slot]) logFilter {
	var owners, keys []common.Hash
	for slot := range slots {
		owners = append(owners, addressWord(slot.Owner))
		keys = append(keys, slot.NonceKey.Bytes32())
	}
	return c.source.outcomeFilter(distinct(owners), distinct(keys))
}

// distinct sorts words in place and removes duplicates.
func distinct(words []common.Hash) []common.Hash {
	slices.SortFunc(words, common.Hash.Cmp)
	return slices.Compact(words)
}

// logsOfSlots returns the logs that record the use of one of the slots. It modifies logs.
func (c *Chain) logsOfSlots(logs []types.Log, slots map[tx76.Slot][]int) []types.Log {
	return slices.DeleteFunc(logs, func(log types.Log) bool {
		o, ok := c.source.parseOutcome(&log, Header{})
		return !ok || slots[o.Slot()] == nil
	})
}

// checkCanonical returns an error if block is no longer canonical. Logs that were read by block number could then
// belong to another branch. Blocks up to finalized need no check.
func (c *Chain) checkCanonical(ctx context.Context, block Header, finalized uint64) error {
	if block.Number <= finalized {
		return nil
	}
	header, err := c.HeaderByNumber(ctx, block.Number)
	if err != nil {
		return err
	}
	if header.Hash != block.Hash {
		return errReplaced(block.Number)
	}
	return nil
}
