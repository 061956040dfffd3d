package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/time/rate"
)

const (
	// maxRequestLanes limits the lanes that a batch requests at once, in parallel with its ids.
	maxRequestLanes = maxParallel - 1
	// completionRounds limits the fetches for one payment. Each response can reveal more missing dependencies.
	completionRounds = 8
	// requestRate limits the requests per second and connected validator, to half of what a validator accepts.
	requestRate, requestBurst = 25, 50
	// readWait limits each wait for the chain node to report which slots are used.
	readWait = 20 * time.Millisecond
)

// completion is an attempt to fetch a payment's dependencies.
type completion struct {
	id    fastpay.ID
	began time.Time
	// lack is the missing evidence. After the attempt it is the evidence that no validator had.
	lack   fastpay.Lack
	rounds int  // waits for the chain node, and changes of lack other than a shrinking gap
	waits  bool // it needs the chain node, or did not fit into the last request
}

// update stores the missing evidence, and reports whether the attempt continues.
func (c *completion) update(lack fastpay.Lack) bool {
	changed := c.lack.Unread || !slices.Equal(lack.IDs, c.lack.IDs) || !maps.Equal(lack.Lanes, c.lack.Lanes)
	if changed && !lack.Unread {
		c.rounds++
	}
	if lack.None() || c.rounds > completionRounds {
		c.lack = fastpay.Lack{}
		return false
	}
	c.lack = lack
	return true
}

// tried reports whether a finished attempt has requested all of the missing evidence in vain.
func (c *completion) tried(lack fastpay.Lack) bool {
	return covers(c.lack, lack) && maps.Equal(c.lack.Gaps, lack.Gaps)
}

// lackOf returns a payment's missing dependencies. It lists no more lanes than fit into a request, because the payment would
// otherwise wait for room forever.
func (r *Replica) lackOf(id fastpay.ID) (lack fastpay.Lack) {
	r.Read(func(b *fastpay.Board) { lack = b.Lack(id) })
	if len(lack.Lanes) > maxRequestLanes {
		for _, lane := range slices.SortedFunc(maps.Keys(lack.Lanes), common.Hash.Cmp)[maxRequestLanes:] {
			if gap, known := lack.Gaps[lane]; known {
				lack.IDs = append(lack.IDs, gap.Last)
			}
			delete(lack.Lanes, lane)
			delete(lack.Gaps, lane)
		}
	}
	return lack
}

// dependencyFetcher fetches the dependencies of batches of payments from the validators. It is safe for concurrent use.
type dependencyFetcher struct {
	replica *Replica
	network Network
	// requests is overdrawn by batches in progress, which delays the next batch and makes it larger.
	requests *rate.Limiter
}

func newDependencyFetcher(r *Replica, network Network) *dependencyFetcher {
	return &dependencyFetcher{r, network, rate.NewLimiter(requestRate, requestBurst)}
}

// run fetches one batch after another until ctx ends.
func (f *dependencyFetcher) run(ctx context.Context, batches <-chan []*completion, finished chan<- []*completion) {
	for f.awaitRequests(ctx) == nil {
		var batch []*completion
		select {
		case batch = <-batches:
		case <-ctx.Done():
			return
		}
		if err := f.fetch(ctx, slices.Clone(batch)); err != nil && ctx.Err() == nil {
			logger.Debugw("fetching payments' dependencies", "error", err)
		}
		select {
		case finished <- batch:
		case <-ctx.Done():
			return
		}
	}
}

// awaitRequests waits until the rate limit covers all requests so far.
func (f *dependencyFetcher) awaitRequests(ctx context.Context) error {
	f.requests.SetLimit(rate.Limit(requestRate * max(len(greetedValidators(f.network)), 1)))
	return f.requests.WaitN(ctx, 0)
}

// fetch fetches the dependencies of payments until their rounds run out, or no validator has the rest. It modifies batch.
func (f *dependencyFetcher) fetch(ctx context.Context, batch []*completion) (err error) {
	for ctx.Err() == nil {
		lanes := make(map[common.Hash]bool)
		err = errors.Join(err, f.replica.FetchLacking(ctx, f.network, func() fastpay.Lack {
			batch = slices.DeleteFunc(batch, func(c *completion) bool { return !c.update(f.replica.lackOf(c.id)) })
			return f.request(batch, lanes)
		}))
		if batch = slices.DeleteFunc(batch, func(c *completion) bool { return !c.waits }); len(batch) == 0 {
			break
		}
		f.awaitRead(ctx, batch)
		if limited := f.awaitRequests(ctx); limited != nil {
			return errors.Join(err, limited)
		}
	}
	return err
}

// request returns the next request of a batch, and charges it to the rate limit. lanes collects those that were requested as a
// whole since the batch last waited for that limit.
func (f *dependencyFetcher) request(batch []*completion, lanes map[common.Hash]bool) fastpay.Lack {
	request := fastpay.Lack{Lanes: make(map[common.Hash]uint64)}
	short, perRequest := f.shortGap(batch), f.replica.idsPerRequest()
	for _, c := range batch {
		// Until the lanes are read, the list may include payments that the chain executed long ago.
		if c.waits = c.lack.Unread || len(request.IDs) >= perRequest; c.waits {
			continue
		}
		request.IDs = append(request.IDs, c.lack.IDs...)
		for lane, from := range c.lack.Lanes {
			switch gap, known := c.lack.Gaps[lane]; {
			case known && gap.Slots <= short && !lanes[lane]:
				request.IDs = append(request.IDs, gap.Last)
			case lanes[lane] || len(lanes) < maxRequestLanes:
				lanes[lane] = true
				if first, listed := request.Lanes[lane]; !listed || from < first {
					request.Lanes[lane] = from
				}
			default:
				c.waits = true
			}
		}
	}
	slices.SortFunc(request.IDs, fastpay.ID.Cmp)
	request.IDs = slices.Compact(request.IDs)
	f.requests.ReserveN(time.Now(), (len(request.IDs)+perRequest-1)/perRequest+len(request.Lanes))
	return request
}

// shortGap returns the longest gap to fetch by id. That takes a round trip for each slot, but all gaps share the requests,
// whereas each lane takes its own. While requests are plentiful, the round trips matter more.
func (f *dependencyFetcher) shortGap(batch []*completion) uint64 {
	lanes := make(map[common.Hash]bool)
	for _, c := range batch {
		for lane, gap := range c.lack.Gaps {
			if gap.Slots > 1 {
				lanes[lane] = true
			}
		}
	}
	if f.requests.Tokens()-float64(len(lanes)) >= requestBurst/2 {
		return 1
	}
	return uint64(max(len(lanes), 1))
}

// awaitRead has the lanes of a batch read from the chain node, and waits briefly until its first payment can proceed.
func (f *dependencyFetcher) awaitRead(ctx context.Context, batch []*completion) {
	for _, c := range batch {
		if c.lack.Unread {
			c.rounds++
			f.replica.AskNode()
		}
	}
	ctx, cancel := context.WithTimeout(ctx, readWait)
	defer cancel()
	_ = f.replica.Wait(ctx, func(b *fastpay.Board) bool { return !b.Lack(batch[0].id).Unread }) // a timeout only ends the round
}
