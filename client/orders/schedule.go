package orders

import (
	"cmp"
	"errors"
	"time"
)

// DefaultConcurrency and MaxConcurrency are the default and the largest value of [Config.Concurrency].
const (
	DefaultConcurrency = 16
	MaxConcurrency     = 256
)

const (
	// maxUnrecorded is the number of acknowledgements that may wait for the disk before delivery pauses. It bounds the
	// messages that are repeated after a crash.
	maxUnrecorded = 1_024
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

// backoff is the retry state of one queue, or of all.
type backoff struct {
	failures int
	first    time.Time // time of the first failure
	until    time.Time
}

// extend counts a failure. jitter is in [0,1).
func (p *backoff) extend(now time.Time, jitter float64) {
	if p.failures == 0 {
		p.first = now
	}
	length := min(minBackoff<<min(p.failures, 16), maxBackoff)
	p.until = now.Add(length + time.Duration(jitter*float64(length)/2))
	p.failures++
}

// receiverState is the part of the retry state that concerns all queues.
type receiverState struct {
	outage backoff // applies to all failing queues
	// inARow counts the failures since the last success. failingSince is the time of the first of them.
	inARow       int
	failingSince time.Time
	retryAfter   time.Time // the receiver has asked for no messages before this time
	gone         error     // why delivery has stopped
}

// attempt is one delivery of a queue's first message. It must end with succeed, fail or abandon.
type attempt struct {
	queuedMessage
	queue *queue
}

// acknowledgement is a message that the receiver has acknowledged.
type acknowledgement struct {
	queuedMessage
	at time.Time
}

// begin starts the next attempt. If none is due, it returns nil and the time until one is, or 0 if that takes an event.
// Queues that have not failed come first, so that messages that always fail do not block others.
func (o *outbox) begin(now time.Time) (a *attempt, wait time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	r, limit := &o.receiver, o.concurrency
	if r.outage.failures > 0 {
		limit = 1
	}
	var q *queue
	switch {
	case r.gone != nil, o.busy >= limit, len(o.acknowledged) >= maxUnrecorded:
	case now.Before(r.retryAfter):
		wait = r.retryAfter.Sub(now)
	case o.urgent.Len()+o.routine.Len() > 0:
		q = o.nextInLine()
	default:
		q, wait = o.nextRetry(now)
	}
	if q == nil {
		return nil, wait
	}
	q.busy = true
	o.busy++
	return &attempt{q.messages[0], q}, 0
}

// lineUp puts a queue into the line for its messages, unless it is busy or failing. The caller holds mu.
func (o *outbox) lineUp(q *queue) {
	line := &o.routine
	if q.urgent > 0 {
		line = &o.urgent
	}
	if q.busy || q.attempts > 0 || q.line == line {
		return
	}
	if q.line != nil {
		q.line.Remove(q.place)
	}
	q.line, q.place = line, line.PushBack(q)
}

// nextInLine removes and returns the queue whose turn it is. The caller holds mu, and a queue must be waiting.
func (o *outbox) nextInLine() *queue {
	o.urgentWasLast = o.urgent.Len() > 0 && (!o.urgentWasLast || o.routine.Len() == 0)
	line := &o.routine
	if o.urgentWasLast {
		line = &o.urgent
	}
	q := line.Remove(line.Front()).(*queue)
	q.line, q.place = nil, nil
	return q
}

// nextRetry returns the failing queue that is due and has the fewest failures, or else the time until one is due. The
// caller holds mu.
func (o *outbox) nextRetry(now time.Time) (next *queue, wait time.Duration) {
	for q := range o.failing {
		switch left := max(q.backoff.until.Sub(now), o.receiver.outage.until.Sub(now)); {
		case q.busy:
		case q.backoff.failures > 0 && left > 0:
			wait = min(left, cmp.Or(wait, left))
		case next == nil || cmp.Or(q.backoff.failures-next.backoff.failures, cmp.Compare(q.messages[0].number, next.messages[0].number)) < 0:
			next = q
		}
	}
	return next, wait
}

// succeed ends an attempt whose message was acknowledged.
func (o *outbox) succeed(a *attempt, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q, r := a.queue, &o.receiver
	q.messages[0].fresh = nil
	o.length--
	if a.urgent() {
		q.urgent--
	}
	*q = queue{key: q.key, messages: q.messages[1:], urgent: q.urgent}
	delete(o.failing, q)
	o.release(q)
	if r.outage.failures > 0 {
		// Retry the queues that began to fail during the outage. Those that failed earlier keep their backoff.
		for other := range o.failing {
			if !other.backoff.first.Before(r.failingSince) {
				other.backoff.until = time.Time{}
			}
		}
		o.changed.Notify()
	}
	r.inARow, r.outage = 0, backoff{}
	o.metrics.attempts.WithLabelValues("ok").Inc()
	o.acknowledged = append(o.acknowledged, acknowledgement{a.queuedMessage, now})
	o.unrecorded.Notify()
}

// fail ends an attempt for which the [Deliverer] has returned an error.
func (o *outbox) fail(a *attempt, err error, now time.Time, jitter func() float64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	q, r := a.queue, &o.receiver
	q.attempts, q.problem = q.attempts+1, err.Error()
	q.backoff.extend(now, jitter())
	o.failing[q] = struct{}{}
	o.release(q)
	r.noteFailure(err, now)
	if r.inARow >= outageThreshold && len(o.failing) >= outageThreshold {
		r.outage.extend(now, jitter())
	}
	o.changed.Notify()
	o.metrics.attempts.WithLabelValues("error").Inc()
	if q.attempts == 1 || q.attempts%10 == 0 {
		logger.Warnw("order message not acknowledged; will retry", "tx", a.id, "kind", a.kind, "attempts", q.attempts, "error", err)
	}
}

// noteFailure counts a failure and applies a pause that the receiver has requested. After a pause, the receiver is
// probed with a single message.
func (r *receiverState) noteFailure(err error, now time.Time) {
	if r.inARow++; r.inARow == 1 {
		r.failingSince = now
	}
	if busy := new(BusyError); errors.As(err, &busy) && busy.After > 0 {
		r.retryAfter, r.outage.failures = now.Add(min(busy.After, maxRetryAfter)), max(r.outage.failures, 1)
	}
	if errors.Is(err, ErrGone) {
		if r.gone == nil {
			// Alerts match this text: docs/operators.md lists it as stable.
			logger.Errorw("no message of an order is told any more: the receiver wants none", "error", err)
		}
		r.gone, r.outage.failures = err, max(r.outage.failures, 1)
	}
}

// abandon ends an attempt without a result.
func (o *outbox) abandon(a *attempt) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.release(a.queue)
}

// release makes a queue available for its next attempt. The caller holds mu.
func (o *outbox) release(q *queue) {
	q.busy = false
	o.busy--
	if len(q.messages) == 0 {
		delete(o.queues, q.key)
	} else {
		o.lineUp(q)
	}
}

// resume cancels a queue's backoff and any pause that the receiver has requested.
func (o *outbox) resume(key queueKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if q := o.queues[key]; q != nil {
		q.backoff = backoff{}
	}
	o.receiver.gone, o.receiver.retryAfter = nil, time.Time{}
	o.changed.Notify()
}
