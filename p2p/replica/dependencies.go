package replica

import (
	"context"
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

const (
	// maxLacks bounds the payments that wait for what they stand on to be asked for. Who
	// needs one that does not fit says so again.
	maxIncomplete = 1_024
	// lackRounds is how often it is asked for one payment: each answer can show that more
	// is lacking.
	completionRounds = 8
	// lackRate bounds the searches: a wallet that is paid by busy payers gets on without
	// knowing all that their payments stand on.
	completionRate, completionBurst = 50, 200
	// lackPause is how long the node is given to say which slots are used.
	completionPause = 20 * time.Millisecond
)

// Complete has the members asked for all that a payment stands on and that is not known
// here. It returns at once: the Board changes when something has come.
func (r *Replica) Complete(id fastpay.ID) {
	select {
	case r.incomplete <- id:
	default: // it is asked for again
	}
}

// runLacking completes payments until ctx ends.
func (r *Replica) runCompletions(ctx context.Context, network Network) error {
	limit := rate.NewLimiter(completionRate, completionBurst)
	done := make(map[fastpay.ID]time.Time) // lately
	for {
		var id fastpay.ID
		select {
		case <-ctx.Done():
			return ctx.Err()
		case id = <-r.incomplete:
		}
		now := r.cfg.Now()
		if at, recent := done[id]; recent && now.Sub(at) < time.Second {
			continue
		}
		if len(done) >= maxIncomplete {
			clear(done)
		}
		done[id] = now
		if err := limit.Wait(ctx); err != nil {
			return err
		}
		if err := r.complete(ctx, network, id); err != nil && ctx.Err() == nil {
			logger.Debugw("fetching a payment's dependencies", "tx", id, "error", err)
		}
	}
}

func (r *Replica) complete(ctx context.Context, network Network, id fastpay.ID) error {
	for range completionRounds {
		var lack fastpay.Lack
		r.Read(func(b *fastpay.Board) { lack = b.Lack(id) })
		if lack.Unread {
			r.AskNode()
			if err := wake.Sleep(ctx, completionPause); err != nil {
				return err
			}
			continue
		}
		var errs []error
		for lane, from := range lack.Lanes {
			errs = append(errs, r.FetchLane(ctx, network, lane, from))
		}
		if len(lack.IDs) > 0 {
			errs = append(errs, r.Refresh(ctx, network, lack.IDs[:min(len(lack.IDs), p2p.MaxSyncItems)]))
		}
		if err := errors.Join(errs...); err != nil || lack.None() {
			return err
		}
	}
	return nil
}

// maxCredits is the number of payments that [Replica.CompleteCredits] completes.
const maxCredits = 64

// CompleteCredits asks for what the newest certified payments to an account stand on, as far
// as it is not known here: until then they fund nothing.
func (r *Replica) CompleteCredits(ctx context.Context, network Network, account common.Address) error {
	var ids []fastpay.ID
	r.Read(func(b *fastpay.Board) {
		for _, id := range b.Account(account, maxCredits) {
			tx, _ := b.Tx(id)
			if tx.Recipient() != account || !b.Proved(id) {
				continue
			}
			if _, whole := b.PendingClosure(id); !whole {
				ids = append(ids, id)
			}
		}
	})
	errs := make([]error, len(ids))
	var g errgroup.Group
	g.SetLimit(maxParallel)
	for i, id := range ids {
		g.Go(func() error {
			errs[i] = r.complete(ctx, network, id)
			return nil
		})
	}
	_ = g.Wait() // the errors are in errs
	return errors.Join(errs...)
}
