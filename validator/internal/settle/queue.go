package settle

import (
	"cmp"
	"iter"
	"math"
	"time"

	"github.com/RaduBerinde/btreemap"
	"github.com/allegro-p2p/allegro/fastpay"
)

const (
	// maxBackoff is the longest time between two attempts at a payment that cannot be settled.
	maxBackoff = 16 * time.Second
	// waiveAfter is the backoff at which such a payment stops holding a reservation.
	waiveAfter = 4 * time.Second
)

// schedule queues a payment if this validator should submit it now, and always sets its timer.
func (s *Settler) schedule(u *unsettled) {
	now, slack := s.cfg.Now(), s.slack(u)
	if s.sendable(u) {
		s.enqueue(u, slack <= 0)
	}
	next := now.Add(s.turnLength())
	switch resend, _ := s.strategy.inFlight(u); {
	case u.retry.After(now):
		next = u.retry
	case !resend.IsZero():
		next = resend
	case u.turn.time.Before(now):
		next = u.turn.time.Add(s.turnLength())
	}
	if slack > 0 && now.Add(slack).Before(next) {
		next = now.Add(slack)
	}
	s.setTimer(u, next)
}

// setTimer sets a payment's timer, at least one second ahead.
func (s *Settler) setTimer(u *unsettled, at time.Time) {
	if second := max(at.Unix(), s.cfg.Now().Add(settleInterval).Unix()); second != u.timer {
		u.timer = second
		s.timers[second] = append(s.timers[second], u)
	}
}

// due returns the payments whose timers have expired.
func (s *Settler) due() (due []fastpay.ID) {
	now := s.cfg.Now().Unix()
	for second, payments := range s.timers {
		if second > now {
			continue
		}
		for _, u := range payments {
			if u.timer == second && s.open[u.tx.ID()] == u {
				u.timer, due = 0, append(due, u.tx.ID())
			}
		}
		delete(s.timers, second)
	}
	return due
}

// sendable reports whether this validator should submit a payment now.
func (s *Settler) sendable(u *unsettled) bool {
	return s.isTurn(u) && !s.isInFlight(u) && !u.retry.After(s.cfg.Now())
}

func (s *Settler) isInFlight(u *unsettled) bool {
	_, ok := s.strategy.inFlight(u)
	return ok
}

func (s *Settler) isInFlightID(id fastpay.ID) bool {
	u := s.open[id]
	return u != nil && s.isInFlight(u)
}

// place is a payment's position in the queue. Urgent payments come first, ordered by deadline. The others are ordered by
// rank, so a payment that is taken over does not wait behind the whole backlog again.
type place struct {
	deadline uint64 // math.MaxUint64 unless the payment is urgent
	rank     uint64
}

func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.deadline, other.deadline), cmp.Compare(p.rank, other.rank))
}

func newQueue() *btreemap.BTreeMap[place, *unsettled] {
	const degree = 16
	return btreemap.New[place, *unsettled](degree, place.compare)
}

func (s *Settler) enqueue(u *unsettled, urgent bool) {
	at := place{math.MaxUint64, u.rank}
	if urgent {
		at.deadline = u.deadline
	}
	if u.place != at {
		s.dequeue(u)
		u.place = at
		s.queue.ReplaceOrInsert(at, u)
	}
}

func (s *Settler) dequeue(u *unsettled) {
	if u.place != (place{}) {
		s.queue.Delete(u.place)
		u.place = place{}
	}
}

// demote ranks a payment behind all open ones, so that repeated attempts at it cannot starve them.
func (s *Settler) demote(u *unsettled) {
	s.count++
	u.rank = s.count
}

// ready yields the queued payments that are still to be submitted, in order, and dequeues the others. The caller may
// change the queue.
func (s *Settler) ready() iter.Seq[*unsettled] {
	return func(yield func(*unsettled) bool) {
		for at, u, ok := s.queue.Min(); ok; at, u, ok = s.behind(at) {
			if !s.sendable(u) {
				s.dequeue(u)
			} else if !yield(u) {
				return
			}
		}
	}
}

// behind returns the first queued payment after a place.
func (s *Settler) behind(p place) (at place, u *unsettled, ok bool) {
	for at, u := range s.queue.Ascend(btreemap.GT(p), btreemap.Max[place]()) {
		return at, u, true
	}
	return place{}, nil, false
}

// take dequeues and demotes up to limit payments that are ready.
func (s *Settler) take(limit int) (payments []*unsettled) {
	for u := range s.ready() {
		s.dequeue(u)
		s.demote(u)
		if payments = append(payments, u); len(payments) == limit {
			break
		}
	}
	return payments
}

// front returns the first payment that is ready, or nil.
func (s *Settler) front() *unsettled {
	for u := range s.ready() {
		return u
	}
	return nil
}

// closure returns the part of a payment's pending closure that is not taken, in the order of execution. If the payment
// cannot be submitted, closure postpones it and returns nil. The walk ends at a payment that is postponed, so a lane of
// stuck payments costs one step for each of them.
func (s *Settler) closure(b *fastpay.Board, u *unsettled, taken func(fastpay.ID) bool) []*fastpay.Tx {
	now := s.cfg.Now()
	var blocker *unsettled
	order, complete := b.PendingClosureBut(u.tx.ID(), math.MaxInt, func(id fastpay.ID) bool {
		if blocker != nil || taken(id) {
			return true
		}
		// Under congestion a payment may wait long in another validator's queue, and both validators would send it.
		if other := s.open[id]; other != nil && other != u && (other.retry.After(now) || s.load.congested() && s.slack(u) > 0 && !s.isTurn(other)) {
			blocker = other
		}
		return blocker != nil
	})
	for _, tx := range order {
		complete = complete && tx.Envelope().ValidBefore > s.head.Time
	}
	switch {
	case blocker != nil:
		s.waitFor(u, blocker)
	case !complete:
		s.backOff(u, nil)
		s.awaitRead(b, u, u.tx.ID())
		s.cfg.Replica.Complete(u.tx.ID())
	default:
		return order
	}
	return nil
}

// backOff demotes a payment that cannot be settled, and postpones it for twice as long as the last time. failure is the
// failed attempt, or nil if the closure is incomplete.
func (s *Settler) backOff(u *unsettled, failure *attempt) {
	s.demote(u)
	u.backoff = min(max(2*u.backoff, settleInterval), maxBackoff)
	wait := u.backoff
	if left := s.timeLeft(u); left > 0 {
		wait = min(wait, max(left/4, settleInterval))
	}
	s.postpone(u, s.cfg.Now().Add(wait), failure)
}

// awaitReceipt postpones a payment that may need a pending credit. The next block that executes any payment ends the wait
// early.
func (s *Settler) awaitReceipt(u *unsettled, until time.Time) {
	s.postpone(u, until, nil)
	s.uncredited[u] = true
}

// resumeUncredited ends the postponement of the payments that wait for a receipt, and returns them.
func (s *Settler) resumeUncredited() (resumed []fastpay.ID) {
	for u := range s.uncredited {
		u.retry, resumed = time.Time{}, append(resumed, u.tx.ID())
	}
	clear(s.uncredited)
	return resumed
}

// waitFor postpones a payment until the next attempt at blocker, a dependency, and reports the same failure.
func (s *Settler) waitFor(u, blocker *unsettled) {
	now := s.cfg.Now()
	if !blocker.retry.After(now) {
		s.postpone(u, now.Add(s.cfg.BlockTime), nil)
		return
	}
	if s.uncredited[blocker] {
		s.awaitReceipt(u, blocker.retry)
		return
	}
	u.backoff = max(u.backoff, blocker.backoff)
	s.postpone(u, blocker.retry, blocker.failure)
	if o := blocker.failure; o != nil {
		s.submissions.record(u.tx.ID(), now, o.result, o.err)
	}
}

func (s *Settler) postpone(u *unsettled, until time.Time, failure *attempt) {
	u.retry, u.failure = until, failure
	delete(s.uncredited, u)
	if u.backoff >= waiveAfter {
		s.admission.waive(u.tx.ID())
	}
	s.setTimer(u, until)
}

// pauseFor stops all submissions for a time.
func (s *Settler) pauseFor(d time.Duration) { s.resumeAt = s.cfg.Now().Add(d) }

func (s *Settler) paused() bool { return s.cfg.Now().Before(s.resumeAt) }
