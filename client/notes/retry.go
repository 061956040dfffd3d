package notes

import (
	"context"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	// A request is repeated after a delay that starts at minBackoff and doubles. It is abandoned once the delay exceeds
	// maxBackoff.
	minBackoff = 20 * time.Millisecond
	maxBackoff = 24 * time.Hour
	// never is longer than any process runs.
	never = 100 * 365 * 24 * time.Hour
)

// retryQueue holds the payments for which requests are sent to one keeper until they are removed. It is safe for
// concurrent use.
type retryQueue[V any] struct {
	limit   int
	dropped prometheus.Counter
	added   wake.Signal
	mu      sync.Mutex
	byID    map[fastpay.ID]*retry[V]
}

type retry[V any] struct {
	value   V
	due     time.Time
	backoff time.Duration
}

func newRetryQueue[V any](limit int, dropped prometheus.Counter) *retryQueue[V] {
	return &retryQueue[V]{limit: limit, dropped: dropped, added: wake.NewSignal(), byID: make(map[fastpay.ID]*retry[V])}
}

// add makes a request due at once. If the queue is full, it leaves the payment to the other keepers.
func (e *retryQueue[V]) add(id fastpay.ID, value V) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byID[id] == nil && len(e.byID) >= e.limit {
		e.dropped.Inc()
		return
	}
	e.byID[id] = &retry[V]{value, time.Now(), minBackoff}
	e.added.Notify()
}

func (e *retryQueue[V]) remove(id fastpay.ID) (present bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_, present = e.byID[id]
	delete(e.byID, id)
	return present
}

// next waits until some entries are due and returns as many as fit into one request. It returns nil once ctx has ended.
func (e *retryQueue[V]) next(ctx context.Context) map[fastpay.ID]V {
	for ctx.Err() == nil {
		due, wait := e.take(time.Now())
		if len(due) > 0 {
			return due
		}
		if wake.Wait(ctx, e.added, wait) != nil {
			break
		}
	}
	return nil
}

// take returns the entries that are due and reschedules them. If none is due, wait is the time until one is.
func (e *retryQueue[V]) take(now time.Time) (due map[fastpay.ID]V, wait time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	due, wait = make(map[fastpay.ID]V), never
	for id, one := range e.byID {
		if one.due.After(now) {
			wait = min(wait, one.due.Sub(now))
			continue
		}
		if one.backoff > maxBackoff {
			delete(e.byID, id)
		}
		due[id], one.due, one.backoff = one.value, now.Add(one.backoff), 2*one.backoff
		if len(due) == p2p.MaxNoteItems {
			break
		}
	}
	return due, wait
}
