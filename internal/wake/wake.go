// Package wake lets goroutines wait for an event, a timeout or the end of a context.
package wake

import (
	"context"
	"sync"
	"time"
)

// Signal wakes one goroutine. Notifications that arrive before it receives are merged into one.
type Signal chan struct{}

// NewSignal returns a Signal without a pending notification.
func NewSignal() Signal { return make(Signal, 1) }

// Notify wakes the receiver. It never blocks.
func (s Signal) Notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// Broadcast wakes any number of goroutines. The zero value is ready to use, and it is safe for concurrent use.
type Broadcast struct {
	mu   sync.Mutex
	next chan struct{} // nil while nobody waits
}

// Next returns a channel that the next call of Notify closes. To miss no change, call it before reading the state, or
// under the lock that guards the state.
func (b *Broadcast) Next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

// Notify wakes all goroutines that have called Next.
func (b *Broadcast) Notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}

// Wait blocks until event is ready, the timeout has passed or ctx has ended. It returns ctx.Err().
func Wait(ctx context.Context, event <-chan struct{}, timeout time.Duration) error {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-event:
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// Sleep blocks until d has passed or ctx has ended. It returns ctx.Err().
func Sleep(ctx context.Context, d time.Duration) error { return Wait(ctx, nil, d) }
