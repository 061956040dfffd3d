package bench

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
)

// listener stands in for a payee's application, and records when it is notified of each payment.
type listener struct {
	mu       sync.Mutex // guards received
	received []notification
}

type notification struct {
	id fastpay.ID
	at time.Time
}

// Deliver implements [orders.Deliverer].
func (e *listener) Deliver(_ context.Context, id fastpay.ID, m orders.Message) error {
	if m.Kind == orders.KindAccepted {
		now := time.Now()
		e.mu.Lock()
		e.received = append(e.received, notification{id, now})
		e.mu.Unlock()
	}
	return nil
}

// take returns the notifications since the last call.
func (e *listener) take() []notification {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := slices.Clone(e.received)
	e.received = e.received[:0]
	return out
}
