package client

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// refreshInterval is how often members are asked for votes on payments from or
// to the accounts that lack a QC. Gossip alone is never relied on.
const refreshInterval = time.Second

// refresher finds the payments of a wallet's accounts that lack a QC. The goroutine of
// runRefresh owns it.
type refresher struct {
	c       *Client
	cursor  uint64              // version of the Board up to which changes were seen
	lacking map[fastpay.ID]bool // whether it lacked a QC at the last look too
}

// runRefresh asks for what gossip may have lost.
func (c *Client) runRefresh(ctx context.Context) error {
	ticker := time.NewTicker(refreshInterval)
	defer ticker.Stop()
	r := refresher{c: c, lacking: make(map[fastpay.ID]bool)}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		ids := r.scan()
		if len(ids) == 0 {
			continue
		}
		if err := c.replica.Refresh(ctx, c.node, ids); err != nil && ctx.Err() == nil {
			logger.Debugw("fetching votes failed", "payments", len(ids), "error", err)
		}
	}
}

// proofBlocks is how many final blocks ago a payment may have been executed whose votes are
// still asked for. One that its payer submitted without any has none.
const proofBlocks = 64

// look returns payments that lack a QC, and came to something or still may, from the second
// look on: at the first one they may have been in the middle of their way.
func (r *refresher) scan() []fastpay.ID {
	var ids []fastpay.ID
	r.c.replica.Read(func(b *fastpay.Board) {
		b.Changes(r.cursor, func(i fastpay.Item) {
			if i.Proved() || !r.c.accounts.involves(i.Tx()) {
				delete(r.lacking, i.ID())
			} else if _, known := r.lacking[i.ID()]; !known {
				r.lacking[i.ID()] = false
			}
		})
		r.cursor = b.Version()
		for id, before := range r.lacking {
			switch {
			case votesIrrelevant(b, id):
				delete(r.lacking, id)
			case !before:
				r.lacking[id] = true
			case len(ids) < p2p.MaxSyncItems:
				ids = append(ids, id)
			}
		}
	})
	return ids
}

// over reports whether no vote for a payment matters any more.
func votesIrrelevant(b *fastpay.Board, id fastpay.ID) bool {
	stage := b.Stage(id)
	if at, executed := b.Outcome(id); executed && at.BlockNumber+proofBlocks < b.Finalized().Number {
		return true
	}
	_, held := b.Tx(id)
	return !held || stage.BadEnd()
}
