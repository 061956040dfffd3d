package replica

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// maxIncomplete limits the payments that wait for their dependencies to be fetched. If the queue is full, the
	// caller must try again later.
	maxIncomplete = 1_024
	// maxBatch limits the payments whose dependencies are fetched together.
	maxBatch = 256
	// maxBatches limits the batches in progress. With several, a payment does not wait for the round trips of earlier ones.
	maxBatches = 4
	// retryUnavailable is the time after which a dependency that no validator had is requested again.
	retryUnavailable = time.Second
)

// Complete schedules a fetch of a payment's missing dependencies from the validators. It returns immediately; the Board
// changes when they arrive.
func (r *Replica) Complete(id fastpay.ID) {
	select {
	case r.incomplete <- id:
	default: // the caller retries
		r.metrics.uncompleted.Inc()
	}
}

// runCompletions processes the calls of Complete until ctx ends. Payments that arrive while no batch can start share the next
// one.
func (r *Replica) runCompletions(ctx context.Context, network Network) error {
	fetcher := newDependencyFetcher(r, network)
	batches, finished := make(chan []*completion), make(chan []*completion)
	var workers sync.WaitGroup
	defer workers.Wait()
	for range maxBatches {
		workers.Go(func() { fetcher.run(ctx, batches, finished) })
	}
	q := completionQueue{replica: r, active: make(map[fastpay.ID]bool), ended: make(map[fastpay.ID]*completion)}
	for {
		start, batch := batches, slices.Clip(q.waiting[:min(len(q.waiting), maxBatch)])
		if len(batch) == 0 {
			start = nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case id := <-r.incomplete:
			q.add(id)
			for range len(r.incomplete) {
				q.add(<-r.incomplete)
			}
		case start <- batch:
			q.waiting = q.waiting[len(batch):]
		case batch := <-finished:
			q.finish(batch)
		}
	}
}

// completionQueue allows one attempt at a time for each payment. The goroutine of runCompletions owns it.
type completionQueue struct {
	replica *Replica
	waiting []*completion
	active  map[fastpay.ID]bool        // the waiting and running attempts; true if Complete was called again
	ended   map[fastpay.ID]*completion // the last attempts of recent payments
}

// add starts an attempt if a payment needs one. An unavailable dependency is requested again only after retryUnavailable, or
// together with a new one.
func (q *completionQueue) add(id fastpay.ID) {
	if _, active := q.active[id]; active {
		q.active[id] = true
		return
	}
	if len(q.waiting) >= maxIncomplete {
		q.replica.metrics.uncompleted.Inc()
		return
	}
	lack, now := q.replica.lackOf(id), q.replica.cfg.Now()
	if last := q.ended[id]; lack.None() || last != nil && now.Sub(last.began) < retryUnavailable && (lack.Unread || last.tried(lack)) {
		return
	}
	q.active[id] = false
	q.waiting = append(q.waiting, &completion{id: id, began: now})
}

// finish ends attempts, and handles the calls of Complete that arrived during them.
func (q *completionQueue) finish(batch []*completion) {
	if len(q.ended) >= maxIncomplete {
		clear(q.ended)
	}
	for _, c := range batch {
		again := q.active[c.id]
		delete(q.active, c.id)
		q.ended[c.id] = c
		if again {
			q.add(c.id)
		}
	}
}

// maxCredits is the number of payments that [Replica.CompleteCredits] completes.
const maxCredits = 64

// CompleteCredits fetches the missing dependencies of the newest certified payments to an account.
//
// Deprecated: Use planner.Planner.CompleteCredits, which fetches all that the account needs to spend those payments.
func (r *Replica) CompleteCredits(ctx context.Context, network Network, account common.Address) error {
	var batch []*completion
	r.Read(func(b *fastpay.Board) {
		for _, id := range b.Account(account, maxCredits) {
			if tx, _ := b.Tx(id); tx.Recipient() == account && b.Proved(id) {
				batch = append(batch, &completion{id: id})
			}
		}
	})
	return newDependencyFetcher(r, network).fetch(ctx, batch)
}
