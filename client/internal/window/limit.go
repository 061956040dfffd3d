package window

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

const (
	// minSize is the smallest limit. A single lane reaches its own limit first: see [FullLane].
	minSize = fastpay.MaxDepth + 1
	// queueDelay is the time that the target delay allows for the validators' queues. It exceeds their batching delay,
	// because smaller batches cost throughput.
	queueDelay = 40 * time.Millisecond
	// maxDelay bounds the target delay. Peers request a vote again if it has not arrived after a second. If the vote was
	// only waiting in a queue, those requests make the queue longer.
	maxDelay = 400 * time.Millisecond
	// period is the interval at which the shortest time to a QC is measured again, because the validators or the routes
	// to them can change.
	period = 10 * time.Second
)

// limit computes the size of a window, in the manner of FAST TCP. Each round trip multiplies the size by the target delay
// divided by the actual one and adds minSize, but at most doubles it. In the steady state, a QC therefore takes the target
// delay plus the time in which the validators certify minSize of the wallet's payments.
type limit struct {
	extra  float64   // the size beyond minSize
	period time.Time // the start of the current period
	// These are times to a QC, of payments that were made in the current period.
	shortest, latest time.Duration
}

// size returns the number of payments that may be in flight.
func (l *limit) size(now time.Time) int {
	if start := now.Truncate(period); !start.Equal(l.period) {
		*l = limit{extra: l.withoutQueue(), period: start, shortest: maxDelay}
	}
	return minSize + int(l.extra)
}

// withoutQueue returns the extra size at which the validators' queues drain. Each period starts with it. Otherwise the queue
// that the wallet keeps filled would count towards the shortest time, and grow with each period. The periods follow the clock,
// so that all wallets drain a shared queue together.
func (l *limit) withoutQueue() float64 {
	if l.latest == 0 {
		return 0
	}
	return max(l.extra*l.shortest.Seconds()/l.latest.Seconds()-minSize, 0)
}

// addQC records the QC of a payment that entered the window at since.
func (l *limit) addQC(since, now time.Time) {
	if since.Before(l.period) {
		return
	}
	l.latest = now.Sub(since)
	l.shortest = min(l.shortest, l.latest)
	target := min(l.shortest+l.shortest/4+queueDelay, maxDelay) // jitter grows with the distance
	step := target.Seconds()/l.latest.Seconds() - 1 + minSize/(minSize+l.extra)
	l.extra = max(l.extra+min(step, 1), 0)
}
