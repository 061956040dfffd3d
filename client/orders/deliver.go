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

// Deliverer tells messages to the payee's programs.
type Deliverer interface {
	// Deliver returns nil once the message has been taken for good: it acknowledges it.
	// After an error the same message comes again, later. Calls for different payers may
	// be concurrent; ctx ends with the book.
	Deliver(ctx context.Context, id fastpay.ID, m Message) error
}

// ErrGone is wrapped by the error of a [Deliverer] whose receiver wants no message any more. None is
// told then until somebody asks for an order to be told again, or the book is opened anew: what
// nobody has taken waits.
var ErrGone = errors.New("the receiver has stopped delivery")

// BusyError is the error of a [Deliverer] whose receiver says when it takes messages again.
type BusyError struct {
	Err   error
	After time.Duration
}

// Error implements error.
func (e *BusyError) Error() string { return e.Err.Error() }

// Unwrap returns what the receiver says.
func (e *BusyError) Unwrap() error { return e.Err }

// DelivererFunc is a function that tells messages.
type DelivererFunc func(ctx context.Context, id fastpay.ID, m Message) error

// Deliver implements [Deliverer].
func (f DelivererFunc) Deliver(ctx context.Context, id fastpay.ID, m Message) error {
	return f(ctx, id, m)
}

const (
	// maxTelling is the number of lines that are told of at once.
	maxConcurrent = 16
	// firstPause and lastPause bound how long a message waits after it was not taken: it
	// doubles each time. Chance makes it up to half as long again, so that many messages do
	// not come back together.
	minBackoff = time.Second
	maxBackoff = 5 * time.Minute
	// longestBusy bounds how long a receiver can ask for quiet.
	maxRetryAfter = time.Hour
	// suspicious is the number of failures in a row, and of lines whose messages fail,
	// after which one message at a time finds out whether anybody takes any.
	outageThreshold = 8
)

// result is what came of one message.
type result struct {
	queue    queueKey
	m        undelivered
	err      error // of the Deliverer
	storeErr error // of the store
}

// pause is how long messages wait.
type backoff struct {
	failures int
	first    time.Time // of them
	until    time.Time
}

// Deliver tells the messages, those of one payer in order, until ctx ends or the store
// fails. One call at a time.
func (b *Book) Deliver(ctx context.Context, d Deliverer) (err error) {
	t := &dispatcher{book: b, deliverer: d, results: make(chan result, maxConcurrent), busy: make(map[queueKey]bool), backoffs: make(map[queueKey]*backoff)}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		for range len(t.busy) { // whoever is at it ends with ctx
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

// takeAll notes what came of a message and of all others that have come back meanwhile. Those that were taken are
// acknowledged with one sync: an exchange has thousands of payers.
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
		return err // what was taken is acknowledged by who ends this
	}
	err = t.book.acknowledge(t.acked)
	t.acked = t.acked[:0]
	return err
}

// teller is one run of Deliver. Its goroutine owns it.
type dispatcher struct {
	book      *Book
	deliverer Deliverer
	results   chan result
	acked     []result // messages that are not acknowledged yet
	busy      map[queueKey]bool
	backoffs  map[queueKey]*backoff // lines whose first message was not taken
	all       backoff               // of all of them, once so many are suspicious
	// inARow counts failures since a message was taken, the first of which was then.
	inARow       int
	failingSince time.Time
	retryAfter   time.Time // until then the receiver has asked for no message
}

// start begins to tell what is due, and returns in how long more may be; 0: nothing is
// waited for but news.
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
	for _, due := range t.book.due(now, t.busy, t.backoffs, &next) {
		if len(t.busy) >= limit {
			break // a result starts the others
		}
		if wait > 0 && t.backoffs[due.queue] != nil { // who has not failed is tried at once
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

// takeHurried returns the lines whose messages wait no longer.
func (b *Book) takeRetryNow() []queueKey {
	b.mu.Lock()
	defer b.mu.Unlock()
	lines := slices.Collect(maps.Keys(b.retryNow))
	clear(b.retryNow)
	if len(lines) > 0 {
		b.gone = nil
	}
	return lines
}

// due returns each line's first message, unless it is told just now or has to wait: those
// with the fewest failures first, so that what nobody ever takes is in nobody's way, and of
// them the oldest. next becomes the shortest wait.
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

// deliver tells one message, and returns r with what came of it.
func (b *Book) deliver(ctx context.Context, to Deliverer, r result) result {
	o, known, err := b.Show(r.m.id)
	at := slices.IndexFunc(o.Messages, func(x Message) bool { return x.Kind == r.m.kind })
	switch {
	case err != nil:
		r.storeErr = err
	case !known || at < 0:
		r.storeErr = fmt.Errorf("store is damaged: undelivered message %s is missing", MessageID(r.m.id, r.m.kind))
	default:
		r.err = to.Deliver(ctx, r.m.id, o.Messages[at])
	}
	return r
}

// took notes what came of a message. The error is the store's, or that of ctx.
func (t *dispatcher) handleResult(ctx context.Context, r result) error {
	delete(t.busy, r.queue)
	b := t.book
	switch {
	case r.storeErr != nil:
		return r.storeErr
	case r.err == nil:
		delete(t.backoffs, r.queue)
		for _, p := range t.backoffs {
			// Whoever takes them may have been away: what has failed only since is tried at
			// once, what failed before too goes on to wait.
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
	// One message finds out whether the receiver takes any again.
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

// failed lengthens a pause. chance is in [0,1).
func (p *backoff) failed(now time.Time, jitter float64) {
	if p.failures == 0 {
		p.first = now
	}
	length := min(minBackoff<<min(p.failures, 16), maxBackoff)
	p.until = now.Add(length + time.Duration(jitter*float64(length)/2))
	p.failures++
}

// end notes that the receiver wants no message any more.
func (b *Book) stopDelivery(reason error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.gone == nil {
		logger.Errorw("order delivery stopped at the receiver's request", "error", reason)
	}
	b.gone = reason
}

// Gone returns why no message is told any more, or nil. It wraps [ErrGone].
func (b *Book) Gone() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.gone
}

// noteFailure remembers a failed attempt and returns how many there were.
func (b *Book) recordFailure(m undelivered, problem error) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	attempts := b.failures[m.messageKey].attempts + 1
	b.failures[m.messageKey] = deliveryFailure{attempts, problem.Error()}
	return attempts
}

// acknowledge makes durable that messages were taken, of each line one at most.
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

// stored is the one copy of an order: what is open is changed in memory first. The
// caller holds mu.
func (b *Book) stored(id fastpay.ID) (*storedOrder, bool, error) {
	if o := b.open[id]; o != nil {
		return o.storedOrder, true, nil
	}
	return b.get(id)
}
