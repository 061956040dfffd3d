package share

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// lateAfter is how long the last vote must keep missing the wait before payments skip it. A busy validator misses it in
// shorter bursts.
const lateAfter = time.Second

// lateness detects that waiting for the last vote is useless, as it is while a validator is distant or silent. It examines
// one payment at a time.
type lateness struct {
	lastVote   func(fastpay.ID) time.Duration // after the QC
	next       sample                         // its wait is 0 if there is none
	firstMiss  time.Time                      // zero if the last sample had all votes in time
	persistent bool                           // all samples for lateAfter have missed a vote
}

// sample is a payment with the wait that it had, or would have had.
type sample struct {
	id    fastpay.ID
	since time.Time
	wait  time.Duration
}

// offer makes a payment the next sample, unless there is one.
func (l *lateness) offer(s sample) {
	if l.next.wait == 0 {
		l.next = s
	}
}

// update examines the sample once its wait has ended.
func (l *lateness) update(now time.Time) {
	s := l.next
	if s.wait == 0 || now.Sub(s.since) < s.wait {
		return
	}
	l.next = sample{}
	switch {
	case l.lastVote(s.id) <= s.wait:
		l.firstMiss, l.persistent = time.Time{}, false
	case l.firstMiss.IsZero():
		l.firstMiss = s.since
	default:
		l.persistent = s.since.Sub(l.firstMiss) >= lateAfter
	}
}
