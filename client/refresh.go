package client

import (
	"context"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
)

// refreshInterval is how often the client asks validators for the votes on its uncertified payments, incoming and
// outgoing. Gossip can lose messages, so the client never relies on it alone.
const refreshInterval = time.Second

// refresher finds the client's payments that lack a QC. The goroutine of runRefresh owns it.
type refresher struct {
	c       *Client
	cursor  uint64              // Board version of the last scan
	lacking map[fastpay.ID]bool // true if the payment also lacked a QC at the previous scan
}

// runRefresh fetches the votes that gossip may have lost.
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
		err := c.replica.FetchLacking(ctx, c.node, func() fastpay.Lack { return r.unproved(ids) })
		if err != nil && ctx.Err() == nil {
			logger.Debugw("fetching votes failed", "payments", len(ids), "error", err)
		}
	}
}

// unproved selects the payments that still have no QC.
func (r *refresher) unproved(ids []fastpay.ID) (lack fastpay.Lack) {
	r.c.replica.Read(func(b *fastpay.Board) { lack.IDs = slices.DeleteFunc(slices.Clone(ids), b.Proved) })
	return lack
}

// proofBlocks is for how many finalized blocks after its execution a payment's votes are still requested. A payment
// that its payer sent directly to the chain has none.
const proofBlocks = 64

// scan returns the payments that lack a QC and have succeeded or still can. It skips a payment the first time, because
// its votes are probably still arriving.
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

// votesIrrelevant reports whether a payment's votes no longer matter.
func votesIrrelevant(b *fastpay.Board, id fastpay.ID) bool {
	stage := b.Stage(id)
	if at, executed := b.Outcome(id); executed && at.BlockNumber+proofBlocks < b.Finalized().Number {
		return true
	}
	_, held := b.Tx(id)
	return !held || stage.BadEnd()
}

// archiveInterval is how often the client requests the payments that it knows only from the chain. Their transfers wait for
// 30 seconds.
const archiveInterval = 2 * time.Second

// runArchiveFetch fetches such payments from aggregators. After a long outage, the validators no longer have them.
func (c *Client) runArchiveFetch(ctx context.Context) error {
	for wake.Sleep(ctx, archiveInterval) == nil {
		if c.replica.Behind() {
			continue // the catch-up may be fetching them
		}
		if err := c.replica.FetchArchived(ctx, c.node, c.orders.AwaitedPayments()); err != nil && ctx.Err() == nil {
			logger.Debugw("fetching archived payments failed", "error", err)
		}
	}
	return ctx.Err()
}
