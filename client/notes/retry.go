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
	// An errand is repeated after a pause that doubles from firstPause, until the pause exceeds lastPause.
	minBackoff = 20 * time.Millisecond
	maxBackoff = 24 * time.Hour
	// never is longer than any process runs.
	never = 100 * 365 * 24 * time.Hour
)

// errands are the payments that one keeper is asked about until they are removed. Safe for concurrent use.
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

// add makes an errand due at once. A keeper that is too far behind leaves it to the others.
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

// next waits for errands that are due, and returns as many as fit a request; nil once ctx has ended.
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

// take returns errands that are due and sets their next time. Without any it says how long to wait.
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
