package share

import (
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// The remaining votes make it unnecessary to send a QC. A payee waits for them as long as the quorum took, within these
// bounds. With a fixed delay, payees would add the most work when the validators are busiest.
const minVoteDelay, maxVoteDelay = 10 * time.Millisecond, time.Second

// voteWait holds certified payments while their remaining votes may arrive. It releases them at most every minVoteDelay, so
// that their QCs share requests. It is safe for concurrent use.
type voteWait struct {
	quorumTime func(fastpay.ID) time.Duration
	due        wake.Signal // requests may be overdue

	mu        sync.Mutex // guards the fields below
	requested map[fastpay.ID]request
	skip      bool      // a validator is unreachable or cannot vote
	check     time.Time // of the scheduled check, or of the last one
	lag       wake.Lag  // a busy payee may have the votes in its own queue
	lateness  lateness
}

// request is a payment that waits for its remaining votes.
type request struct {
	since time.Time
	delay time.Duration // how long it waits while the CPUs are not saturated; 0 until the first check
}

func newVoteWait(quorumTime, lastVote func(fastpay.ID) time.Duration) *voteWait {
	return &voteWait{quorumTime: quorumTime, due: wake.NewSignal(), requested: make(map[fastpay.ID]request), lateness: lateness{lastVote: lastVote}}
}

// add starts the wait for a payment, unless it is already waiting.
func (w *voteWait) add(id fastpay.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.requested) == 0 {
		w.scheduleCheck()
	}
	if _, known := w.requested[id]; !known {
		w.requested[id] = request{since: time.Now()}
	}
}

// setSkip sets whether payments are released without a wait for votes.
func (w *voteWait) setSkip(skip bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.skip = skip
}

// useless reports whether payments are released at once. On saturated CPUs a late vote may be in the payee's own queue, and
// further QCs would add to the load. The caller holds mu.
func (w *voteWait) useless() bool { return w.skip || w.lateness.persistent && !w.lag.Saturated() }

// scheduleCheck sets the timer for the next search for overdue requests. The caller holds mu.
func (w *voteWait) scheduleCheck() {
	delay := minVoteDelay
	if w.useless() {
		delay -= min(time.Since(w.check), delay)
	}
	w.check = time.Now().Add(delay)
	time.AfterFunc(delay, w.due.Notify)
}

// overdue removes and returns the payments whose remaining votes should have arrived.
func (w *voteWait) overdue() (ids []fastpay.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lag.Observe(w.check)
	now := time.Now()
	for id, r := range w.requested {
		if r.delay == 0 && !w.skip {
			r.delay = max(w.quorumTime(id), minVoteDelay)
			w.requested[id] = r
		}
		wait := min(w.lag.Stretch(r.delay), maxVoteDelay)
		if w.useless() || now.Sub(r.since) >= wait {
			ids = append(ids, id)
			delete(w.requested, id)
			w.lateness.offer(sample{id, r.since, wait})
		}
	}
	w.lateness.update(now)
	if len(w.requested) > 0 {
		w.scheduleCheck()
	}
	return ids
}
