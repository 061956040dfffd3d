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
	// maxBatch limits the payments whose dependencies are fetched together.
	maxBatch = 256
	// maxBatchLanes limits the lanes that are fetched for them, because each takes a request of its own.
	maxBatchLanes = maxParallel
	// completionRounds limits the fetches for one payment. Each response can reveal more missing dependencies.
	completionRounds = 8
	// completionRate limits the batches plus their lanes per second, to the rate of requests that a validator accepts.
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

// completion is an attempt to fetch a payment's dependencies.
type completion struct {
	id    fastpay.ID
	began time.Time
	// lack is the missing evidence. After the attempt it is the evidence that no validator had.
	lack   fastpay.Lack
	rounds int  // pauses for the chain node, and changes of lack
	waits  bool // for the next batch, because it is new, needs the chain node, or did not fit
}

// runCompletions processes the calls of Complete until ctx ends. Payments that arrive during a fetch share the next one.
func (r *Replica) runCompletions(ctx context.Context, network Network) error {
	limit := rate.NewLimiter(completionRate, completionBurst)
	last := make(map[fastpay.ID]*completion)
	var batch []*completion
	for {
		for len(batch) == 0 || len(batch) < maxBatch && len(r.incomplete) > 0 {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case id := <-r.incomplete:
				switch c := last[id]; {
				case !r.due(c):
				case c != nil && c.waits:
					c.rounds = 0 // it is still in the batch
				default:
					if len(last) >= maxIncomplete {
						clear(last)
					}
					last[id] = &completion{id: id, began: r.cfg.Now(), waits: true}
					batch = append(batch, last[id])
				}
			}
		}
		var lanes int
		var err error
		if batch, lanes, err = r.fetchBatch(ctx, network, batch); err != nil && ctx.Err() == nil {
			logger.Debugw("fetching payments' dependencies", "error", err)
		}
		if err := limit.WaitN(ctx, 1+lanes); err != nil {
			return err
		}
	}
}

// due reports whether a payment needs another attempt after the given one, which may be nil. An unavailable dependency is
// requested again only after a second, or together with a new one.
func (r *Replica) due(last *completion) bool {
	if last == nil || !last.waits && r.cfg.Now().Sub(last.began) >= time.Second {
		return true
	}
	lack := r.lackOf(last.id)
	return !lack.Unread && (last.waits || !covers(last.lack, lack))
}

// lackOf returns a payment's missing dependencies, by id where possible. It lists no more lanes than fit into a batch,
// because the payment would otherwise wait for room forever.
func (r *Replica) lackOf(id fastpay.ID) (lack fastpay.Lack) {
	r.Read(func(b *fastpay.Board) { lack = b.Lack(id) })
	for _, lane := range slices.SortedFunc(maps.Keys(lack.Single), common.Hash.Cmp) {
		lack.IDs = append(lack.IDs, lack.Single[lane])
		delete(lack.Lanes, lane)
	}
	if len(lack.Lanes) > maxBatchLanes {
		for _, lane := range slices.SortedFunc(maps.Keys(lack.Lanes), common.Hash.Cmp)[maxBatchLanes:] {
			delete(lack.Lanes, lane)
		}
	}
	return lack
}

// fetchBatch fetches the dependencies of payments until their rounds run out, or no validator has the rest. It returns the
// number of lanes that it requested, and after a pause the payments that have to wait for another call.
func (r *Replica) fetchBatch(ctx context.Context, network Network, batch []*completion) (waiting []*completion, lanes int, err error) {
	requested := make(map[common.Hash]bool)
	err = r.FetchLacking(ctx, network, func() fastpay.Lack {
		request := fastpay.Lack{Lanes: make(map[common.Hash]uint64)}
		batch = slices.DeleteFunc(batch, func(c *completion) bool { return !c.update(r.lackOf(c.id)) })
		for _, c := range batch {
			// Until the lanes are read, the list may include payments that the chain executed long ago.
			c.waits = c.lack.Unread || !addToRequest(&request, c.lack, requested)
		}
		return request
	})
	for _, c := range batch {
		if c.lack.Unread {
			c.rounds++
			r.AskNode()
		}
		if c.waits {
			waiting = append(waiting, c)
		}
	}
	if len(waiting) > 0 {
		err = errors.Join(err, wake.Sleep(ctx, completionPause))
	}
	return waiting, len(requested), err
}

// update stores the missing evidence, and reports whether the attempt continues.
func (c *completion) update(lack fastpay.Lack) bool {
	changed := c.lack.Unread || !slices.Equal(lack.IDs, c.lack.IDs) || !maps.Equal(lack.Lanes, c.lack.Lanes)
	if changed && !lack.Unread {
		c.rounds++
	}
	if lack.None() || c.rounds > completionRounds {
		c.lack, c.waits = fastpay.Lack{}, false
		return false
	}
	c.lack = lack
	return true
}

// addToRequest adds missing evidence to a request if that has room, and reports whether it did. requested collects the
// lanes of all requests of the batch.
func addToRequest(request *fastpay.Lack, lack fastpay.Lack, requested map[common.Hash]bool) bool {
	if len(request.IDs) >= p2p.MaxSyncItems {
		return false
	}
	all := true
	for lane, from := range lack.Lanes {
		if !requested[lane] && len(requested) == maxBatchLanes {
			all = false
			continue
		}
		requested[lane] = true
		if first, listed := request.Lanes[lane]; !listed || from < first {
			request.Lanes[lane] = from
		}
	}
	for _, id := range lack.IDs {
		if !slices.Contains(request.IDs, id) {
			request.IDs = append(request.IDs, id)
		}
	}
	return all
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
	var errs []error
	for len(batch) > 0 && ctx.Err() == nil {
		var err error
		batch, _, err = r.fetchBatch(ctx, network, batch)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
