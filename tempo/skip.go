package tempo

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// unprunedBlocks is the number of final blocks whose logs any node is assumed to have. Tempo's smallest node keeps 64.
const unprunedBlocks = 32

// readOrSkip returns the next blocks after the fork point, or reports that the follower must skip to the final block. A skip
// invalidates all cached state, which only the callers of the scope [Readers] are prepared for.
func (f *Follower) readOrSkip(ctx context.Context, fork uint64, latest, final rpcHeader, now time.Time) (added []block, skip bool, err error) {
	var behind uint64
	if f.cfg.Scope == Readers && final.Number > fork {
		behind = final.Number - fork
	}
	if limit := f.narrowing.MaxBehind; limit > 0 && behind > limit {
		return nil, true, nil
	}
	headers, err := f.readNewHeaders(ctx, fork, latest, final)
	if err != nil {
		return nil, false, err
	}
	added, err = f.readBlocks(ctx, headers, fork, final.Number, now)
	if behind <= unprunedBlocks || err != nil && !IsAbsent(err) {
		return added, false, err
	}
	// Tempo's node returns no logs and no error for a pruned block. The check follows the read, because the node keeps pruning.
	switch kept, failure := f.chain.KeepsLogs(ctx, f.window.finalized().Number+1, fork+uint64(len(headers))); {
	case failure != nil:
		return nil, false, failure
	case !kept:
		return nil, true, nil
	}
	return added, false, err
}

// skipTo continues at a final block without reading the blocks after the fork point, and returns the update.
func (f *Follower) skipTo(fork uint64, final Header, latest uint64, now time.Time) *Update {
	nobody := tx76.NewAccounts()
	unread := block{Header: final, seen: now, senders: nobody, accounts: nobody, policies: policyUpdates{global: true}}
	cut, finalized := f.window.skipTo(fork, unread)
	update := f.report(cut, []block{unread}, finalized, latest)
	update.Skipped = final.Number - fork
	f.chain.metrics.skipped.Add(float64(update.Skipped))
	f.chain.opts.Logger.Warnw("skipping missed blocks, and reading the accounts again", "first", fork+1, "last", final.Number)
	return update
}
