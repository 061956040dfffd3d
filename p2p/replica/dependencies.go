package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/time/rate"
)

const (
	// maxIncomplete limits the payments that wait for their dependencies to be fetched. If the queue is full, the
	// caller must try again later.
	maxIncomplete = 1_024
	// completionRounds limits the fetches for one payment. Each response can reveal more missing dependencies.
	completionRounds = 8
	// completionRate limits the payments completed per second. A wallet that is paid by busy payers can proceed without
	// all dependencies.
	completionRate, completionBurst = 50, 200
	// completionPause gives the chain node time to report which slots are used.
	completionPause = 20 * time.Millisecond
)

// Complete schedules a fetch of a payment's missing dependencies from the validators. It returns immediately; the Board
// changes when they arrive.
func (r *Replica) Complete(id fastpay.ID) {
	select {
	case r.incomplete <- id:
	default: // the caller retries
	}
}

// completion is the last attempt to fetch a payment's dependencies.
type completion struct {
	at         time.Time
	unfinished bool // see [Replica.complete]
}

// runCompletions processes the calls of Complete until ctx ends. It repeats an attempt only after a second, but continues
// an unfinished one as soon as it no longer waits for the chain node.
func (r *Replica) runCompletions(ctx context.Context, network Network) error {
	limit := rate.NewLimiter(completionRate, completionBurst)
	done := make(map[fastpay.ID]completion)
	for {
		var id fastpay.ID
		select {
		case <-ctx.Done():
			return ctx.Err()
		case id = <-r.incomplete:
		}
		now := r.cfg.Now()
		if last := done[id]; now.Sub(last.at) < time.Second && (!last.unfinished || r.waitsForNode(id)) {
			continue
		}
		if len(done) >= maxIncomplete {
			clear(done)
		}
		if err := limit.Wait(ctx); err != nil {
			return err
		}
		unfinished, err := r.complete(ctx, network, id, (*fastpay.Board).Lack)
		if err != nil && ctx.Err() == nil {
			logger.Debugw("fetching a payment's dependencies", "tx", id, "error", err)
		}
		done[id] = completion{now, unfinished}
	}
}

// waitsForNode reports whether a payment's dependencies cannot be fetched until the chain node has answered.
func (r *Replica) waitsForNode(id fastpay.ID) (waits bool) {
	r.Read(func(b *fastpay.Board) { waits = b.Lack(id).Unread })
	return waits
}

// complete fetches the evidence that lackOf lists for a payment, until nothing is missing or no validator has the rest.
// unfinished reports that its rounds ran out first, as they do if the chain node is slow.
func (r *Replica) complete(ctx context.Context, network Network, id fastpay.ID, lackOf func(*fastpay.Board, fastpay.ID) fastpay.Lack) (unfinished bool, _ error) {
	var fetched fastpay.Lack
	for range completionRounds {
		var lack fastpay.Lack
		r.Read(func(b *fastpay.Board) { lack = lackOf(b, id) })
		if lack.Unread {
			r.AskNode()
			if err := wake.Sleep(ctx, completionPause); err != nil {
				return false, err
			}
			continue
		}
		if lack.None() || slices.Equal(lack.IDs, fetched.IDs) && maps.Equal(lack.Lanes, fetched.Lanes) {
			return false, nil
		}
		fetched = lack
		var errs []error
		for lane, from := range lack.Lanes {
			errs = append(errs, r.FetchLane(ctx, network, lane, from))
		}
		if len(lack.IDs) > 0 {
			errs = append(errs, r.Refresh(ctx, network, lack.IDs[:min(len(lack.IDs), p2p.MaxSyncItems)]))
		}
		if err := errors.Join(errs...); err != nil {
			return false, err
		}
	}
	return true, nil
}

// maxCredits is the number of payments that [Replica.CompleteCredits] completes.
const maxCredits = 64

// CompleteCredits fetches the missing dependencies of the newest certified payments to an account. The account cannot
// spend those payments until their dependencies are known.
func (r *Replica) CompleteCredits(ctx context.Context, network Network, account common.Address) error {
	var ids []fastpay.ID
	r.Read(func(b *fastpay.Board) {
		for _, id := range b.Account(account, maxCredits) {
			if tx, _ := b.Tx(id); tx.Recipient() == account && b.Proved(id) && !b.CreditLack(id).None() {
				ids = append(ids, id)
			}
		}
	})
	return errors.Join(parallel(len(ids), func(i int) error {
		_, err := r.complete(ctx, network, ids[i], (*fastpay.Board).CreditLack)
		return err
	})...)
}
