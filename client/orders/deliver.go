package orders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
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

const (
	// maxConcurrent is the number of queues that are delivered concurrently.
	maxConcurrent = 16
	// minBackoff and maxBackoff bound the delay after a failed attempt, which doubles each time. Jitter adds up to half
	// of it, so that retries do not synchronize.
	minBackoff = time.Second
	maxBackoff = 5 * time.Minute
	// maxRetryAfter bounds the delay that a receiver can request.
	maxRetryAfter = time.Hour
	// outageThreshold is the number of consecutive failures, and of failing queues, at which the receiver is assumed to
	// be down. It is then probed with one message at a time.
	outageThreshold = 8
)

// result is the outcome of one delivery attempt.
type result struct {
	queue    queueKey
	m        undelivered
	err      error // returned by the Deliverer
	storeErr error
}

// backoff is the retry state of one queue, or of all.
type backoff struct {
	failures int
	first    time.Time // time of the first failure
	until    time.Time
}

// Deliver delivers messages until ctx ends or the store fails. Each payer's messages are delivered in order. Only one
// call may run at a time.
func (b *Book) Deliver(ctx context.Context, d Deliverer) (err error) {
	t := &dispatcher{book: b, deliverer: d, results: make(chan result, maxConcurrent), busy: make(map[queueKey]bool), backoffs: make(map[queueKey]*backoff)}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		for range len(t.busy) { // running attempts end with ctx
			if r := <-t.results; r.err == nil && r.storeErr == nil {
				t.acked = append(t.acked, r)
			}
		}
		err = errors.Join(err, b.acknowledge(t.acked))
	}()
	for {
		next := t.start(ctx)
		var timer <-chan time.Time
		if next > 0 {
			timer = time.After(next)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-b.queued:
		case <-timer:
		case r := <-t.results:
			if err := t.handleResults(ctx, r); err != nil {
				return fmt.Errorf("orders: %w", err)
			}
		}
	}
}

// handleResults handles a result and all others that are ready. It records their acknowledgements with a single sync,
// because an exchange has thousands of payers.
func (t *dispatcher) handleResults(ctx context.Context, first result) error {
	err := t.handleResult(ctx, first)
	for more := true; more && err == nil; {
		select {
		case r := <-t.results:
			err = t.handleResult(ctx, r)
		default:
			more = false
		}
	}
	if err != nil {
		return err // Deliver records the acknowledgements on return
	}
	err = t.book.acknowledge(t.acked)
	t.acked = t.acked[:0]
	return err
}

// dispatcher is the state of one call of Deliver. That call's goroutine owns it.
type dispatcher struct {
	book      *Book
	deliverer Deliverer
	results   chan result
	acked     []result // acknowledgements that are not stored yet
	busy      map[queueKey]bool
	backoffs  map[queueKey]*backoff // queues whose first message has failed
	all       backoff               // applies to all failing queues during an outage
	// inARow counts the failures since the last success. failingSince is the time of the first of them.
	inARow       int
	failingSince time.Time
	retryAfter   time.Time // the receiver has asked for no messages before this time
}

// start launches the attempts that are due. It returns the time until the next one, or 0 if only an event can make one
// due.
func (t *dispatcher) start(ctx context.Context) (next time.Duration) {
	for _, key := range t.book.takeRetryNow() {
		delete(t.backoffs, key)
		t.retryAfter = time.Time{}
	}
	now := t.book.cfg.Now()
	if t.book.Gone() != nil {
		return 0
	}
	if wait := t.retryAfter.Sub(now); wait > 0 {
		return wait
	}
	limit, wait := maxConcurrent, time.Duration(0)
	if t.all.failures > 0 {
		limit, wait = 1, t.all.until.Sub(now)
	}
	if len(t.busy) >= limit {
		return 0 // without sorting the queues
	}
	for _, due := range t.book.due(now, t.busy, t.backoffs, &next) {
		if len(t.busy) >= limit {
			break // the next result frees a slot
		}
		if wait > 0 && t.backoffs[due.queue] != nil { // a queue that has not failed is tried at once
			if next == 0 || wait < next {
				next = wait
			}
			break
		}
		t.busy[due.queue] = true
		go func() { t.results <- t.book.deliver(ctx, t.deliverer, due) }()
	}
	return next
}

// takeRetryNow returns and clears the queues whose backoff was canceled.
func (b *Book) takeRetryNow() []queueKey {
	b.mu.Lock()
	defer b.mu.Unlock()
	lines := slices.Collect(maps.Keys(b.retryNow))
	clear(b.retryNow)
	if len(lines) > 0 {
		b.stopped = nil
	}
	return lines
}

// due returns the first message of each queue that is neither busy nor backing off, and lowers next to the shortest
// remaining backoff. It sorts by fewest failures and then by age, so that messages that always fail do not block
// others.
func (b *Book) due(now time.Time, busy map[queueKey]bool, backoffs map[queueKey]*backoff, next *time.Duration) []result {
	b.mu.Lock()
	defer b.mu.Unlock()
	var out []result
	for key, queue := range b.undelivered {
		if busy[key] {
			continue
		}
		if p := backoffs[key]; p != nil {
			if wait := p.until.Sub(now); wait > 0 {
				if *next == 0 || wait < *next {
					*next = wait
				}
				continue
			}
		}
		out = append(out, result{queue: key, m: queue[0]})
	}
	failures := func(r result) int {
		if p := backoffs[r.queue]; p != nil {
			return p.failures
		}
		return 0
	}
	slices.SortFunc(out, func(x, y result) int {
		return cmp.Or(cmp.Compare(failures(x), failures(y)), cmp.Compare(x.m.number, y.m.number))
	})
	return out
}

// deliver attempts one message and returns r with the outcome.
func (b *Book) deliver(ctx context.Context, to Deliverer, r result) result {
	var m Message
	if m, r.storeErr = b.queuedMessage(r.m.messageKey); r.storeErr == nil {
		r.err = to.Deliver(ctx, r.m.id, m)
	}
	return r
}

// queuedMessage returns a copy of an undelivered message.
func (b *Book) queuedMessage(key messageKey) (Message, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s, _, err := b.stored(key.id)
	if err != nil {
		return Message{}, err
	}
	if s != nil {
		for _, m := range b.view(key.id, s).Messages {
			if tried := b.failures[key]; m.Kind == key.kind {
				m.Body, m.Attempts, m.Problem = slices.Clone(m.Body), tried.attempts, tried.problem
				return m, nil
			}
		}
	}
	return Message{}, fmt.Errorf("store is damaged: undelivered message %s is missing", MessageID(key.id, key.kind))
}

// handleResult records the outcome of an attempt. Errors come from the store or from ctx.
func (t *dispatcher) handleResult(ctx context.Context, r result) error {
	delete(t.busy, r.queue)
	b := t.book
	switch {
	case r.storeErr != nil:
		return r.storeErr
	case r.err == nil:
		delete(t.backoffs, r.queue)
		for _, p := range t.backoffs {
			// The outage is over. Retry the queues that began to fail during it; those that failed earlier keep their
			// backoff.
			if t.all.failures > 0 && !p.first.Before(t.failingSince) {
				p.until = time.Time{}
			}
		}
		t.inARow, t.all = 0, backoff{}
		b.metrics.attempts.WithLabelValues("ok").Inc()
		t.acked = append(t.acked, r)
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	}
	b.metrics.attempts.WithLabelValues("error").Inc()
	now := b.cfg.Now()
	// After a requested pause, probe the receiver with a single message.
	if busy := new(BusyError); errors.As(r.err, &busy) && busy.After > 0 {
		t.retryAfter = now.Add(min(busy.After, maxRetryAfter))
		t.all.failures = max(t.all.failures, 1)
	}
	if errors.Is(r.err, ErrGone) {
		b.stopDelivery(r.err)
		t.all.failures = max(t.all.failures, 1)
	}
	p := t.backoffs[r.queue]
	if p == nil {
		p = new(backoff)
		t.backoffs[r.queue] = p
	}
	p.failed(now, b.cfg.Jitter())
	if t.inARow++; t.inARow == 1 {
		t.failingSince = now
	}
	if t.inARow >= outageThreshold && len(t.backoffs) >= outageThreshold {
		t.all.failed(now, b.cfg.Jitter())
	}
	attempts := b.recordFailure(r.m, r.err)
	if attempts == 1 || attempts%10 == 0 {
		logger.Warnw("order message not acknowledged; will retry", "tx", r.m.id, "kind", r.m.kind, "attempts", attempts, "error", r.err)
	}
	return nil
}

// failed extends the backoff. jitter is in [0,1).
func (p *backoff) failed(now time.Time, jitter float64) {
	if p.failures == 0 {
		p.first = now
	}
	length := min(minBackoff<<min(p.failures, 16), maxBackoff)
	p.until = now.Add(length + time.Duration(jitter*float64(length)/2))
	p.failures++
}

// stopDelivery records that the receiver refuses all further messages.
func (b *Book) stopDelivery(reason error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stopped == nil {
		logger.Errorw("no message of an order is told any more: the receiver wants none", "error", reason)
	}
	b.stopped = reason
}

// Gone returns the error that stopped delivery, or nil. It wraps [ErrGone].
func (b *Book) Gone() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stopped
}

// recordFailure records a failed attempt and returns the message's number of attempts.
func (b *Book) recordFailure(m undelivered, problem error) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	attempts := b.failures[m.messageKey].attempts + 1
	b.failures[m.messageKey] = deliveryFailure{attempts, problem.Error()}
	return attempts
}

// acknowledge durably marks messages as delivered. It accepts at most one per queue.
func (b *Book) acknowledge(acked []result) error {
	if len(acked) == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	w := make(changes)
	for _, r := range acked {
		m := r.m
		s, known, err := b.stored(m.id)
		if err != nil {
			return err
		}
		if !known || s == nil {
			return fmt.Errorf("store is damaged: order %s has an acknowledged message but is missing", m.id)
		}
		for i := range s.Messages {
			if s.Messages[i].Kind == m.kind {
				s.Messages[i].Delivered = b.cfg.Now().UnixMicro()
			}
		}
		w.remove(numberKey(storekey.ClientUndelivered, m.number, m.id))
		if err := w.put(m.id, s); err != nil {
			return err
		}
	}
	if err := b.cfg.Store.Put(w, true); err != nil {
		return err
	}
	for _, r := range acked {
		b.undelivered[r.queue] = b.undelivered[r.queue][1:]
		if len(b.undelivered[r.queue]) == 0 {
			delete(b.undelivered, r.queue)
		}
		delete(b.failures, r.m.messageKey)
		b.metrics.undelivered.Dec()
	}
	return nil
}

// stored returns the authoritative copy of an order, which is the one in memory while it is open. The caller holds mu.
func (b *Book) stored(id fastpay.ID) (*storedOrder, bool, error) {
	if o := b.open[id]; o != nil {
		return o.storedOrder, true, nil
	}
	return b.get(id)
}
