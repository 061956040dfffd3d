package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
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
	at          time.Time
	unavailable fastpay.Lack // see [Replica.complete]
}

// runCompletions processes the calls of Complete until ctx ends. It asks for an unavailable dependency again only after a
// second, or together with a new one.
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
		if last := done[id]; now.Sub(last.at) < time.Second && !r.canFetch(id, last.unavailable) {
			continue
		}
		if len(done) >= maxIncomplete {
			clear(done)
		}
		if err := limit.Wait(ctx); err != nil {
			return err
		}
		unavailable, err := r.complete(ctx, network, id)
		if err != nil && ctx.Err() == nil {
			logger.Debugw("fetching a payment's dependencies", "tx", id, "error", err)
		}
		done[id] = completion{now, unavailable}
	}
}

// canFetch reports whether a payment lacks more than the unavailable dependencies, and their list does not wait for the
// chain node.
func (r *Replica) canFetch(id fastpay.ID, unavailable fastpay.Lack) bool {
	var lack fastpay.Lack
	r.Read(func(b *fastpay.Board) { lack = b.Lack(id) })
	return !lack.Unread && !covers(unavailable, lack)
}

// complete fetches a payment's dependencies until its rounds run out, or until no validator has the rest, which it then
// returns. A round is a pause for the chain node or a change in the missing evidence.
func (r *Replica) complete(ctx context.Context, network Network, id fastpay.ID) (unavailable fastpay.Lack, _ error) {
	var lack fastpay.Lack
	rounds := 0
	next := func() fastpay.Lack {
		last := lack
		r.Read(func(b *fastpay.Board) { lack = b.Lack(id) })
		if lack.Unread || !slices.Equal(lack.IDs, last.IDs) || !maps.Equal(lack.Lanes, last.Lanes) {
			rounds++
		}
		// Until the lanes are read, the list may include payments that the chain executed long ago.
		if lack.Unread || rounds > completionRounds {
			return fastpay.Lack{}
		}
		return lack
	}
	for {
		err := r.FetchLacking(ctx, network, next)
		if rounds > completionRounds {
			return fastpay.Lack{}, err
		}
		if !lack.Unread {
			return lack, err
		}
		r.AskNode()
		if err := wake.Sleep(ctx, completionPause); err != nil {
			return fastpay.Lack{}, err
		}
	}
}

// maxCredits is the number of payments that [Replica.CompleteCredits] completes.
const maxCredits = 64

// CompleteCredits fetches the missing dependencies of the newest certified payments to an account.
//
// Deprecated: Use planner.Planner.CompleteCredits, which fetches all that the account needs to spend those payments.
func (r *Replica) CompleteCredits(ctx context.Context, network Network, account common.Address) error {
	var ids []fastpay.ID
	r.Read(func(b *fastpay.Board) {
		for _, id := range b.Account(account, maxCredits) {
			if tx, _ := b.Tx(id); tx.Recipient() == account && b.Proved(id) && !b.Lack(id).None() {
				ids = append(ids, id)
			}
		}
	})
	return errors.Join(parallel(len(ids), func(i int) error {
		_, err := r.complete(ctx, network, ids[i])
		return err
	})...)
}
