package orders

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

// Deliverer delivers order messages to the payee's application.
type Deliverer interface {
	// Deliver acknowledges a message by returning nil, which it must do only once the message is safely processed.
	// After an error the same message is retried later. Calls for different payers may be concurrent. ctx ends when the
	// book stops.
	Deliver(ctx context.Context, id fastpay.ID, m Message) error
}

// ErrGone is wrapped by the error of a [Deliverer] whose receiver refuses all further messages. Delivery then pauses
// until an order is redelivered or the book is opened again. Undelivered messages are kept.
var ErrGone = errors.New("the receiver has stopped delivery")

// BusyError is the error of a [Deliverer] whose receiver has asked for a retry after a delay.
type BusyError struct {
	Err   error
	After time.Duration
}

// Error implements error.
func (e *BusyError) Error() string { return e.Err.Error() }

// Unwrap returns the receiver's error.
func (e *BusyError) Unwrap() error { return e.Err }

// DelivererFunc adapts a function to [Deliverer].
type DelivererFunc func(ctx context.Context, id fastpay.ID, m Message) error

// Deliver implements [Deliverer].
func (f DelivererFunc) Deliver(ctx context.Context, id fastpay.ID, m Message) error {
	return f(ctx, id, m)
}

// Deliver delivers messages until ctx ends or the store fails. Each payer's messages are delivered in order. Only one
// call may run at a time.
func (b *Book) Deliver(ctx context.Context, d Deliverer) error {
	workers, ctx := errgroup.WithContext(ctx)
	workers.Go(func() error { return b.keepAcknowledgements(ctx) })
	for ctx.Err() == nil {
		a, wait := b.outbox.begin(b.cfg.Now())
		if a != nil {
			workers.Go(func() error { return b.deliverFrom(ctx, d, a) })
			continue
		}
		var due <-chan time.Time
		if wait > 0 {
			due = time.After(wait)
		}
		select {
		case <-ctx.Done():
		case <-b.outbox.changed:
		case <-due:
		}
	}
	return errors.Join(workers.Wait(), b.syncAcknowledgements())
}

// deliverFrom makes an attempt, and then further ones for as long as any is due. Errors come from the store.
func (b *Book) deliverFrom(ctx context.Context, d Deliverer, a *attempt) error {
	defer b.outbox.changed.Notify() // Deliver sets the timer for the next one
	for ; a != nil; a, _ = b.outbox.begin(b.cfg.Now()) {
		m, err := b.readMessage(a.queuedMessage)
		if err != nil {
			b.outbox.abandon(a)
			return fmt.Errorf("orders: %w", err)
		}
		switch err := d.Deliver(ctx, a.id, m); {
		case err == nil:
			b.outbox.succeed(a, b.cfg.Now())
		case ctx.Err() != nil:
			b.outbox.abandon(a)
		default:
			b.outbox.fail(a, err, b.cfg.Now(), b.cfg.Jitter)
		}
		if ctx.Err() != nil {
			break
		}
	}
	return nil
}

// readMessage renders a queued message. It needs no lock, because the message is durable and its order is not pruned.
func (b *Book) readMessage(queued queuedMessage) (_ Message, err error) {
	var s *storedOrder
	var qc []byte
	if queued.fresh != nil {
		s, qc = &queued.fresh.storedOrder, queued.fresh.qc
	} else if s, _, err = b.get(queued.id); err != nil {
		return Message{}, err
	}
	m, err := queued.in(s)
	if err != nil {
		return Message{}, err
	}
	return b.render(queued.id, s, m, qc)
}

// in finds a queued message in its order, which is nil if the store lacks it.
func (m queuedMessage) in(s *storedOrder) (*storedMessage, error) {
	for i := 0; s != nil && i < len(s.Messages); i++ {
		if s.Messages[i].Kind == m.kind {
			return &s.Messages[i], nil
		}
	}
	return nil, fmt.Errorf("store is damaged: undelivered message %s is missing", MessageID(m.id, m.kind))
}

// maxAcknowledgementSyncs limits the syncs of acknowledgements per second. They would otherwise double a busy payee's syncs.
const maxAcknowledgementSyncs = 20

// keepAcknowledgements makes acknowledgements durable until ctx ends or the store fails. Deliveries do not wait for it: a
// lost acknowledgement only repeats its message and the later ones, in the same order.
func (b *Book) keepAcknowledgements(ctx context.Context) error {
	syncs := rate.NewLimiter(maxAcknowledgementSyncs, maxAcknowledgementSyncs)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-b.outbox.unrecorded:
		}
		if err := b.syncAcknowledgements(); err != nil {
			return fmt.Errorf("orders: %w", err)
		}
		if err := wake.Sleep(ctx, syncs.Reserve().Delay()); err != nil {
			return err
		}
	}
}

func (b *Book) syncAcknowledgements() error {
	b.mu.Lock()
	written, err := b.writeAcknowledgements(false) // the sync must not hold up the book
	b.mu.Unlock()
	if !written {
		return err
	}
	return b.cfg.Store.Put(nil, true)
}

// writeAcknowledgements marks the acknowledged messages as delivered. The caller holds mu.
func (b *Book) writeAcknowledgements(sync bool) (written bool, err error) {
	acknowledged := b.outbox.takeAcknowledged()
	if len(acknowledged) == 0 {
		return false, nil
	}
	t, changed := b.newBatch(), make(map[fastpay.ID]*storedOrder, len(acknowledged))
	for _, ack := range acknowledged {
		if changed[ack.id] == nil {
			if changed[ack.id], _, err = b.stored(ack.id); err != nil {
				return false, err
			}
		}
		m, err := ack.in(changed[ack.id])
		if err != nil {
			return false, err
		}
		m.Delivered = ack.at.UnixMicro()
		t.write.remove(numberKey(storekey.ClientUndelivered, ack.number, ack.id))
	}
	for id, s := range changed {
		if err := t.put(id, s); err != nil {
			return false, err
		}
	}
	if err := b.write(t.write, sync); err != nil {
		return false, err
	}
	b.metrics.undelivered.Sub(float64(len(acknowledged)))
	return true, nil
}
