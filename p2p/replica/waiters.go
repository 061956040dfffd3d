package replica

import (
	"context"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
)

// waiter waits for one payment. There can be thousands, so a change wakes only the waiters of the changed payment.
type waiter struct {
	done  func(fastpay.Stage) bool
	stage chan fastpay.Stage // capacity 1
}

// Await blocks until done accepts a payment's stage or ctx ends, and returns the stage.
func (r *Replica) Await(ctx context.Context, id fastpay.ID, done func(fastpay.Stage) bool) (fastpay.Stage, error) {
	w := &waiter{done, make(chan fastpay.Stage, 1)}
	r.mu.Lock()
	at := r.board.Stage(id)
	if done(at) {
		r.mu.Unlock()
		return at, nil
	}
	r.waiters[id] = append(r.waiters[id], w)
	r.mu.Unlock()
	select {
	case at = <-w.stage:
		return at, nil
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	left := slices.DeleteFunc(r.waiters[id], func(other *waiter) bool { return other == w })
	if r.waiters[id] = left; len(left) == 0 {
		delete(r.waiters, id)
	}
	return r.board.Stage(id), ctx.Err()
}

// notifyWaiters wakes the waiters that accept a payment's new stage. The caller holds mu.
func (r *Replica) notifyWaiters(id fastpay.ID, stage fastpay.Stage) {
	left := slices.DeleteFunc(r.waiters[id], func(w *waiter) bool {
		if !w.done(stage) {
			return false
		}
		w.stage <- stage
		return true
	})
	if r.waiters[id] = left; len(left) == 0 {
		delete(r.waiters, id)
	}
}
