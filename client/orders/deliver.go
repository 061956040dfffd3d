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
	maxTelling = 16
	// firstPause and lastPause bound how long a message waits after it was not taken: it
	// doubles each time. Chance makes it up to half as long again, so that many messages do
	// not come back together.
	firstPause = time.Second
	lastPause  = 5 * time.Minute
	// longestBusy bounds how long a receiver can ask for quiet.
	longestBusy = time.Hour
	// suspicious is the number of failures in a row, and of lines whose messages fail,
	// after which one message at a time finds out whether anybody takes any.
	suspicious = 8
)

// result is what came of one message.
type result struct {
	line  line
	m     untold
	err   error // of the Deliverer
	fault error // of the store
}

// pause is how long messages wait.
type pause struct {
	failures int
	first    time.Time // of them
	until    time.Time
}

// Deliver tells the messages, those of one payer in order, until ctx ends or the store
// fails. One call at a time.
func (b *Book) Deliver(ctx context.Context, d Deliverer) (err error) {
	t := &teller{book: b, to: d, results: make(chan result, maxTelling), busy: make(map[line]bool), pauses: make(map[line]*pause)}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		for range len(t.busy) { // whoever is at it ends with ctx
			if r := <-t.results; r.err == nil && r.fault == nil {
				t.taken = append(t.taken, r)
			}
		}
		err = errors.Join(err, b.acknowledge(t.taken))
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
			if err := t.takeAll(ctx, r); err != nil {
				return fmt.Errorf("orders: %w", err)
			}
		}
	}
}

// takeAll notes what came of a message and of all others that have come back meanwhile. Those that were taken are
// acknowledged with one sync: an exchange has thousands of payers.
func (t *teller) takeAll(ctx context.Context, first result) error {
	err := t.took(ctx, first)
	for more := true; more && err == nil; {
		select {
		case r := <-t.results:
			err = t.took(ctx, r)
		default:
			more = false
		}
	}
	if err != nil {
		return err // what was taken is acknowledged by who ends this
	}
	err = t.book.acknowledge(t.taken)
	t.taken = t.taken[:0]
	return err
}

// teller is one run of Deliver. Its goroutine owns it.
type teller struct {
	book    *Book
	to      Deliverer
	results chan result
	taken   []result // messages that are not acknowledged yet
	busy    map[line]bool
	pauses  map[line]*pause // lines whose first message was not taken
	all     pause           // of all of them, once so many are suspicious
	// inARow counts failures since a message was taken, the first of which was then.
	inARow int
	then   time.Time
	quiet  time.Time // until then the receiver has asked for no message
}

// start begins to tell what is due, and returns in how long more may be; 0: nothing is
// waited for but news.
func (t *teller) start(ctx context.Context) (next time.Duration) {
	for _, line := range t.book.takeHurried() {
		delete(t.pauses, line)
		t.quiet = time.Time{}
	}
	now := t.book.cfg.Now()
	if t.book.Gone() != nil {
		return 0
	}
	if wait := t.quiet.Sub(now); wait > 0 {
		return wait
	}
	room, wait := maxTelling, time.Duration(0)
	if t.all.failures > 0 {
		room, wait = 1, t.all.until.Sub(now)
	}
	for _, due := range t.book.due(now, t.busy, t.pauses, &next) {
		if len(t.busy) >= room {
			break // a result starts the others
		}
		if wait > 0 && t.pauses[due.line] != nil { // who has not failed is tried at once
			if next == 0 || wait < next {
				next = wait
			}
			break
		}
		t.busy[due.line] = true
		go func() { t.results <- t.book.deliver(ctx, t.to, due) }()
	}
	return next
}

// takeHurried returns the lines whose messages wait no longer.
func (b *Book) takeHurried() []line {
	b.mu.Lock()
	defer b.mu.Unlock()
	lines := slices.Collect(maps.Keys(b.hurried))
	clear(b.hurried)
	if len(lines) > 0 {
		b.gone = nil
	}
	return lines
}

// due returns each line's first message, unless it is told just now or has to wait: those
// with the fewest failures first, so that what nobody ever takes is in nobody's way, and of
// them the oldest. next becomes the shortest wait.
func (b *Book) due(now time.Time, busy map[line]bool, pauses map[line]*pause, next *time.Duration) []result {
	b.mu.Lock()
	defer b.mu.Unlock()
	var out []result
	for line, queue := range b.untold {
		if busy[line] {
			continue
		}
		if p := pauses[line]; p != nil {
			if wait := p.until.Sub(now); wait > 0 {
				if *next == 0 || wait < *next {
					*next = wait
				}
				continue
			}
		}
		out = append(out, result{line: line, m: queue[0]})
	}
	failures := func(r result) int {
		if p := pauses[r.line]; p != nil {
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
		r.fault = err
	case !known || at < 0:
		r.fault = fmt.Errorf("store is damaged: undelivered message %s is missing", MessageID(r.m.id, r.m.kind))
	default:
		r.err = to.Deliver(ctx, r.m.id, o.Messages[at])
	}
	return r
}

// took notes what came of a message. The error is the store's, or that of ctx.
func (t *teller) took(ctx context.Context, r result) error {
	delete(t.busy, r.line)
	b := t.book
	switch {
	case r.fault != nil:
		return r.fault
	case r.err == nil:
		delete(t.pauses, r.line)
		for _, p := range t.pauses {
			// Whoever takes them may have been away: what has failed only since is tried at
			// once, what failed before too goes on to wait.
			if t.all.failures > 0 && !p.first.Before(t.then) {
				p.until = time.Time{}
			}
		}
		t.inARow, t.all = 0, pause{}
		b.metrics.told.WithLabelValues("ok").Inc()
		t.taken = append(t.taken, r)
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	}
	b.metrics.told.WithLabelValues("error").Inc()
	now := b.cfg.Now()
	// One message finds out whether the receiver takes any again.
	if busy := new(BusyError); errors.As(r.err, &busy) && busy.After > 0 {
		t.quiet = now.Add(min(busy.After, longestBusy))
		t.all.failures = max(t.all.failures, 1)
	}
	if errors.Is(r.err, ErrGone) {
		b.end(r.err)
		t.all.failures = max(t.all.failures, 1)
	}
	p := t.pauses[r.line]
	if p == nil {
		p = new(pause)
		t.pauses[r.line] = p
	}
	p.failed(now, b.cfg.Jitter())
	if t.inARow++; t.inARow == 1 {
		t.then = now
	}
	if t.inARow >= suspicious && len(t.pauses) >= suspicious {
		t.all.failed(now, b.cfg.Jitter())
	}
	attempts := b.noteFailure(r.m, r.err)
	if attempts == 1 || attempts%10 == 0 {
		logger.Warnw("order message not acknowledged; will retry", "tx", r.m.id, "kind", r.m.kind, "attempts", attempts, "error", r.err)
	}
	return nil
}

// failed lengthens a pause. chance is in [0,1).
func (p *pause) failed(now time.Time, chance float64) {
	if p.failures == 0 {
		p.first = now
	}
	length := min(firstPause<<min(p.failures, 16), lastPause)
	p.until = now.Add(length + time.Duration(chance*float64(length)/2))
	p.failures++
}

// end notes that the receiver wants no message any more.
func (b *Book) end(reason error) {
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
func (b *Book) noteFailure(m untold, problem error) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	attempts := b.tries[m.told].attempts + 1
	b.tries[m.told] = try{attempts, problem.Error()}
	return attempts
}

// acknowledge makes durable that messages were taken, of each line one at most.
func (b *Book) acknowledge(taken []result) error {
	if len(taken) == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	w := make(changes)
	for _, r := range taken {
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
	for _, r := range taken {
		b.untold[r.line] = b.untold[r.line][1:]
		if len(b.untold[r.line]) == 0 {
			delete(b.untold, r.line)
		}
		delete(b.tries, r.m.told)
		b.metrics.untold.Dec()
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
