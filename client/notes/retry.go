package notes

import (
	"context"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

const (
	// minBackoff and earlyBackoff bound the delay between repetitions of a request during textWait.
	minBackoff   = 20 * time.Millisecond
	earlyBackoff = 50 * time.Millisecond
	// maxRetryAge is the age after which a request is repeated only once more.
	maxRetryAge = 24 * time.Hour
	// maxRequests limits the concurrent requests of one queue. A keeper allows a wallet 16 in all.
	maxRequests = 6
	// never is longer than any process runs.
	never = 100 * 365 * 24 * time.Hour
)

// backoff returns the delay after which a request of some age is repeated. It stays short while a message may be waiting for
// the text, and then doubles each time.
func backoff(age time.Duration) time.Duration {
	if age < textWait {
		return min(age+minBackoff, earlyBackoff)
	}
	return age
}

// retryQueue holds the payments for which requests are sent to one keeper until they are removed. A payment is in at most
// one request at a time, unless it is added again. It is safe for concurrent use.
type retryQueue[V any] struct {
	limit   int
	dropped prometheus.Counter
	changed wake.Signal
	mu      sync.Mutex
	byID    map[fastpay.ID]*retry[V]
}

type retry[V any] struct {
	value      V
	first, due time.Time // of the first request, which is zero until then, and of the next
	inFlight   bool
}

func newRetryQueue[V any](limit int, dropped prometheus.Counter) *retryQueue[V] {
	return &retryQueue[V]{limit: limit, dropped: dropped, changed: wake.NewSignal(), byID: make(map[fastpay.ID]*retry[V])}
}

// add makes a request due at once. If the queue is full, it leaves the payment to the other keepers.
func (e *retryQueue[V]) add(id fastpay.ID, value V) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byID[id] == nil && len(e.byID) >= e.limit {
		e.dropped.Inc()
		return
	}
	e.byID[id] = &retry[V]{value: value}
	e.changed.Notify()
}

func (e *retryQueue[V]) remove(id fastpay.ID) (present bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_, present = e.byID[id]
	delete(e.byID, id)
	return present
}

// serve calls request with the entries that are due, until ctx ends or a call fails. The calls are concurrent, so that a new
// entry does not wait for the round trip of earlier ones. The entries of a call are taken last, after all waiting.
func (e *retryQueue[V]) serve(ctx context.Context, limiter *rate.Limiter, request func(context.Context, map[fastpay.ID]V) error) error {
	calls, ctx := errgroup.WithContext(ctx)
	running := make(chan struct{}, maxRequests)
	for running <- (struct{}{}); limiter.Wait(ctx) == nil; running <- struct{}{} {
		taken := e.next(ctx)
		if taken == nil {
			break
		}
		calls.Go(func() error {
			defer func() { <-running }()
			defer e.release(taken)
			due := make(map[fastpay.ID]V, len(taken))
			for id, one := range taken {
				due[id] = one.value
			}
			return request(ctx, due)
		})
	}
	return calls.Wait()
}

// next waits until some entries are due and returns as many as fit into one request. It returns nil once ctx has ended.
func (e *retryQueue[V]) next(ctx context.Context) map[fastpay.ID]*retry[V] {
	for ctx.Err() == nil {
		taken, wait := e.take(time.Now())
		if len(taken) > 0 {
			return taken
		}
		if wake.Wait(ctx, e.changed, wait) != nil {
			break
		}
	}
	return nil
}

// take returns the entries that are due and reschedules them. If none is due, wait is the time until one is.
func (e *retryQueue[V]) take(now time.Time) (taken map[fastpay.ID]*retry[V], wait time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken, wait = make(map[fastpay.ID]*retry[V]), never
	for id, one := range e.byID {
		if one.inFlight {
			continue
		}
		if one.due.After(now) {
			wait = min(wait, one.due.Sub(now))
			continue
		}
		if one.first.IsZero() {
			one.first = now
		}
		age := now.Sub(one.first)
		if age > maxRetryAge {
			delete(e.byID, id)
		}
		taken[id], one.due, one.inFlight = one, now.Add(backoff(age)), true
		if len(taken) == p2p.MaxNoteItems {
			break
		}
	}
	return taken, wait
}

// release lets entries be taken again after their request has ended.
func (e *retryQueue[V]) release(taken map[fastpay.ID]*retry[V]) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, one := range taken {
		one.inFlight = false
	}
	e.changed.Notify()
}
