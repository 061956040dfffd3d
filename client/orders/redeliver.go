package orders

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// ErrUnknown means that an order does not exist or was pruned.
var ErrUnknown = errors.New("there is no such order")

// ErrNobody means that the book has no [Deliverer].
var ErrNobody = errors.New("order delivery is not configured: set delivery.webhook or delivery.command and restart")

// Redeliver queues all messages of an order again, after the payer's other messages. Messages that are still queued
// keep their position. It cancels the payer's backoff, and resumes delivery if the receiver had stopped it. The error
// wraps [ErrUnknown] if there is no such order, or is [ErrNobody].
func (b *Book) Redeliver(id fastpay.ID) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	s, known, err := b.stored(id)
	if err != nil {
		return err
	}
	if !known || s == nil {
		return fmt.Errorf("%w: %s", ErrUnknown, id)
	}
	if !b.cfg.Told {
		return ErrNobody
	}
	_, err = b.redeliver([]fastpay.ID{id}, Redelivery{Taken: true})
	return err
}

// Redelivery selects messages for [Book.RedeliverAll]. The zero value selects all unacknowledged messages: those that
// the receiver refused, and those created while there was no receiver.
type Redelivery struct {
	// Since (inclusive) and Until (exclusive) bound a message's creation time. Zero means no bound.
	Since, Until time.Time
	// Taken also selects acknowledged messages, for a receiver that has lost them.
	Taken bool
}

func (r *Redelivery) selects(m *storedMessage) bool {
	at := time.UnixMicro(m.At)
	return (r.Taken || m.Delivered == 0) && !at.Before(r.Since) && (r.Until.IsZero() || at.Before(r.Until))
}

// RedeliverAll is like [Book.Redeliver] for the selected messages of all orders, oldest order first. It returns the
// number of messages that are now queued. The error is [ErrNobody], or comes from the store or from ctx.
func (b *Book) RedeliverAll(ctx context.Context, r Redelivery) (messages int, err error) {
	if !b.cfg.Told {
		return 0, ErrNobody
	}
	end, err := b.acceptedBefore(r.Until)
	if err != nil {
		return 0, err
	}
	err = b.inBatches(0, end, func(ids []fastpay.ID) error { // an old order can have a new message
		if err := ctx.Err(); err != nil {
			return err
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		n, err := b.redeliver(ids, r)
		messages += n
		return err
	})
	return messages, err
}

// redeliver queues the selected messages of some orders and returns their number. The caller holds mu.
func (b *Book) redeliver(ids []fastpay.ID, r Redelivery) (messages int, err error) {
	if _, err := b.writeAcknowledgements(true); err != nil { // their messages would appear to be queued
		return 0, err
	}
	t := b.newBatch()
	for _, id := range ids {
		n, err := t.requeue(id, r)
		if err != nil {
			return 0, err
		}
		messages += n
	}
	if err := t.commit(); err != nil {
		return 0, err
	}
	return messages, nil
}

// requeue adds the selected messages of an order to the batch and returns their number.
func (t *batch) requeue(id fastpay.ID, r Redelivery) (messages int, err error) {
	b := t.book
	s, _, err := b.stored(id)
	if err != nil || s == nil {
		return 0, err
	}
	waits := make([]bool, len(s.Messages))
	for i, m := range s.Messages {
		kind, err := b.cfg.Store.Get(numberKey(storekey.ClientUndelivered, m.Number, id))
		if err != nil {
			return 0, err
		}
		waits[i] = Kind(kind) == m.Kind
	}
	last := len(s.Messages) - 1
	endFollows := r.selects(&s.Messages[last]) && (r.Taken || !waits[last])
	for i := range s.Messages {
		m := &s.Messages[i]
		// A receiver that got "accepted" without the later "reversed" would hand over goods unpaid.
		misleads := !endFollows && !waits[i] && (s.State == Reversed || m.Kind == KindReversed)
		if !r.selects(m) || misleads {
			continue
		}
		messages++
		if !waits[i] {
			m.Delivered = 0
			t.enqueue(s.queue(), id, m)
		}
	}
	if messages == 0 {
		return 0, nil
	}
	b.outbox.resume(s.queue())
	return messages, t.put(id, s)
}
