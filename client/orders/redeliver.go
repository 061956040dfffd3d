package orders

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// ErrUnknown means that there is no such order, or that its details were let go.
var ErrUnknown = errors.New("there is no such order")

// ErrNobody means that the book has no [Deliverer].
var ErrNobody = errors.New("order delivery is not configured: set delivery.webhook or delivery.command and restart")

// Redeliver tells all messages of an order again, behind the payer's others; those that
// nobody has taken yet keep their place. None of its payer waits any longer after failures, and a
// receiver that wanted no more messages is tried once more.
// The error wraps [ErrUnknown] if there is no such order, or is [ErrNobody].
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

// Redelivery selects messages for [Book.RedeliverAll]. The zero value is all that were missed: those that
// a receiver has refused, and those from a time without one.
type Redelivery struct {
	// Since and Until bound when a message was made, the second from above; zero: no bound.
	Since, Until time.Time
	// Taken adds the messages that were acknowledged, for a receiver that has lost them.
	Taken bool
}

func (r *Redelivery) selects(m *storedMessage) bool {
	at := time.UnixMicro(m.At)
	return (r.Taken || m.Delivered == 0) && !at.Before(r.Since) && (r.Until.IsZero() || at.Before(r.Until))
}

// RedeliverAll is [Book.Redeliver] for the selected messages of all orders, the oldest order first. It
// returns how many are on their way. The error is [ErrNobody], the store's or that of ctx.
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

// redeliver sends the selected messages of some orders on their way, and counts them. The caller holds mu.
func (b *Book) redeliver(ids []fastpay.ID, r Redelivery) (messages int, err error) {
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
	b.queued.Notify()
	return messages, nil
}

// retell adds the selected messages of an order to a turn, and counts them.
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
		// A receiver that heard "accepted", and no "reversed" behind it, would hand over goods for nothing.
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
	b.retryNow[s.queue()] = true
	return messages, t.write.put(id, s)
}
