package tempo

import (
	"context"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// poll reads up to span new blocks and returns them as an update, or nil if nothing changed. After an error the window
// is unchanged. notified is the head from the subscription, if one triggered the poll.
func (f *Follower) poll(ctx context.Context, notified rpcHeader) (*Update, error) {
	latest, final, err := f.tips(ctx, notified)
	if err != nil {
		return nil, err
	}
	// Every block that is read below already existed at this time.
	now := f.chain.opts.Now()
	f.recordHead(latest.Header, now)
	if f.window == nil {
		if f.window, err = f.initialWindow(ctx, final.Header, now); err != nil {
			return nil, err
		}
	}
	for _, tip := range []Header{final.Header, latest.Header} {
		if err := f.checkFinal(tip); err != nil {
			return nil, err
		}
	}
	fork, err := f.forkPoint(ctx, latest.Header)
	if err != nil {
		return nil, err
	}
	if known, ok := f.window.hash(final.Number); ok && final.Number <= fork && known != final.Hash {
		return nil, errReplaced(final.Number)
	}
	added, skip, err := f.readOrSkip(ctx, fork, latest, final, now)
	if err != nil {
		f.span = max(1, f.span/2) // the responses may have been too large
		f.fastGrowthLimit = f.span
		return nil, err
	}
	var update *Update
	if skip {
		update = f.skipTo(fork, final.Header, latest.Number, now)
	} else {
		update = f.advance(fork, added, latest.Number, final.Number)
	}
	if update != nil {
		update.PoliciesOf = append(update.PoliciesOf, f.chain.source.changedTokens(ctx, f, update.Finalized)...)
	}
	return update, nil
}

// tips returns the latest block and the final block. If notified is complete, it is used as the latest block.
func (f *Follower) tips(ctx context.Context, notified rpcHeader) (latest, final rpcHeader, err error) {
	var tags []Tag
	if !notified.complete {
		tags = append(tags, Latest)
	}
	if f.cfg.Finality != Latest {
		tags = append(tags, Finalized)
	}
	headers, err := f.chain.headersByTag(ctx, tags...)
	if err != nil {
		return latest, final, err
	}
	if notified.complete {
		storeMax(&f.chain.height, notified.Number)
		headers = append([]rpcHeader{notified}, headers...)
	}
	latest, final = headers[0], headers[len(headers)-1]
	// The two tags are read in sequence, so a new block may arrive in between.
	if final.Number > latest.Number {
		latest = final
	}
	return latest, final, nil
}

// initialWindow verifies the anchor and returns the window from which the first poll starts.
func (f *Follower) initialWindow(ctx context.Context, final Header, now time.Time) (*window, error) {
	if anchor := f.cfg.Anchor; anchor != (Header{}) {
		if final.Number < anchor.Number {
			return nil, fmt.Errorf("the node has only finalized block %d, but block %d was already final: wait until it has caught up: %w", final.Number, anchor.Number, ErrUnavailable)
		}
		found, err := f.chain.HeaderByNumber(ctx, anchor.Number)
		if err != nil {
			return nil, err
		}
		if found.Hash != anchor.Hash {
			return nil, errFinalityViolation(anchor.Number, anchor.Hash, found.Hash)
		}
	}
	base := final
	if f.cfg.Start > 0 && f.cfg.Start <= final.Number {
		var err error
		if base, err = f.chain.HeaderByNumber(ctx, f.cfg.Start-1); err != nil {
			return nil, err
		}
	}
	return newWindow(block{Header: base, seen: now}), nil
}

// checkFinal returns an error if a header from the node contradicts a final block.
func (f *Follower) checkFinal(h Header) error {
	if known, ok := f.window.hash(h.Number); ok && h.Number <= f.window.finalized().Number && known != h.Hash {
		return errFinalityViolation(h.Number, known, h.Hash)
	}
	return nil
}

func errFinalityViolation(number uint64, was, is common.Hash) error {
	return fmt.Errorf("the hash of block %d changed from %s to %s: %w", number, was, is, ErrFinalityViolated)
}

// errReplaced reports a reorganisation during a read.
func errReplaced(number uint64) error {
	return fmt.Errorf("block %d was replaced while it was read: %w", number, ErrUnavailable)
}

// forkPoint returns the number of the newest block in the window that is on the chain of latest. If the node is merely
// behind, the fork point is the window's head.
func (f *Follower) forkPoint(ctx context.Context, latest Header) (uint64, error) {
	head, final := f.window.head(), f.window.finalized()
	if latest.Hash == head.Hash || latest.Parent == head.Hash || latest.Number < final.Number {
		return head.Number, nil
	}
	top := min(latest.Number, head.Number)
	same := func(number uint64) (bool, error) {
		header := latest
		if number != latest.Number {
			var err error
			if header, err = f.chain.HeaderByNumber(ctx, number); err != nil {
				return false, err
			}
		}
		if err := f.checkFinal(header); err != nil {
			return false, err
		}
		known, _ := f.window.hash(number)
		return known == header.Hash, nil
	}
	ok, err := same(top)
	if err != nil || ok {
		return head.Number, err
	}
	// Binary search: the blocks match up to the fork point and differ above it. The final block must match, or same
	// reports a finality violation.
	if _, err := same(final.Number); err != nil {
		return 0, err
	}
	low, high := final.Number, top // low matches, high differs
	for high-low > 1 {
		middle := low + (high-low)/2
		ok, err := same(middle)
		if err != nil {
			return 0, err
		}
		if ok {
			low = middle
		} else {
			high = middle
		}
	}
	return low, nil
}

// advance replaces the blocks above the fork point by the added ones and advances finality. It returns the changes, or
// nil if there are none.
func (f *Follower) advance(fork uint64, added []block, latest, final uint64) *Update {
	cut := f.window.replace(fork, added)
	finalized := f.window.finalize(min(final, f.window.head().Number))
	if len(cut)+len(added)+len(finalized) == 0 && f.reported {
		return nil
	}
	return f.report(cut, added, finalized, latest)
}

// report returns the update for the blocks that the window has just lost, gained and finalized.
func (f *Follower) report(cut, added, finalized []block, latest uint64) *Update {
	f.reported = true
	head := f.window.head()
	update := &Update{
		Latest: head.Header, LatestSeen: head.seen,
		Finalized: f.window.finalized().Header, FinalizedSeen: f.window.finalized().seen,
	}
	if latest > head.Number {
		update.Behind = latest - head.Number
	}
	if len(cut) > 0 {
		update.Reverted = cut[0].Number
		update.Replaced = outcomesIn(cut)
		f.chain.metrics.reorgs.Inc()
		f.chain.opts.Logger.Warnw("chain reorganisation replaced blocks", "first", cut[0].Number, "last", cut[len(cut)-1].Number)
	}
	for _, b := range added {
		update.Senders = update.Senders.And(b.senders)
		if b.Number > update.Finalized.Number {
			f.chain.cacheOutcomes(b.outcomes, update.Finalized.Number)
		}
	}
	update.Outcomes = outcomesIn(added)
	update.FinalOutcomes = finalOutcomes(finalized)
	update.Touched, update.Balances = changesIn(finalized)
	for _, b := range finalized {
		update.PoliciesChanged = update.PoliciesChanged || b.policies.global
		update.PoliciesOf = append(update.PoliciesOf, b.policies.addresses...)
		update.Leaving = append(update.Leaving, b.leaving...)
		update.Followed = update.Followed.And(b.accounts).And(b.senders)
		update.blooms = append(update.blooms, b.bloom)
		f.chain.cacheOutcomes(b.outcomes, b.Number)
		f.chain.storeOutcomes(b.outcomes)
	}
	f.window.trim()
	f.chain.metrics.height.Set(float64(update.Latest.Number))
	f.chain.metrics.finalized.Set(float64(update.Finalized.Number))
	return update
}

func outcomesIn(blocks []block) []tx76.Outcome {
	var all []tx76.Outcome
	for _, b := range blocks {
		all = append(all, b.outcomes...)
	}
	return all
}

// finalOutcomes is like outcomesIn, but avoids the copy for a single block. That is safe because the window drops the
// outcomes of final blocks.
func finalOutcomes(blocks []block) []tx76.Outcome {
	if len(blocks) == 1 {
		return blocks[0].outcomes
	}
	return outcomesIn(blocks)
}

// changesIn returns the touched accounts and the balance changes of blocks that have become final.
func changesIn(blocks []block) ([]common.Address, []tx76.BalanceChange) {
	var all accountChanges
	for _, b := range blocks {
		for i := range b.outcomes {
			all.accounts.add(b.outcomes[i].Sender)
		}
		all.accounts.add(b.changes.accounts.list...)
		b.debits.addTo(&b.changes.balances, b.accounts)
		if len(blocks) == 1 {
			return all.accounts.list, b.changes.balances.list
		}
		for _, c := range b.changes.balances.list {
			all.balances.add(c.Account, c.Token, &c.In, &c.Out)
		}
	}
	return all.accounts.list, all.balances.list
}
