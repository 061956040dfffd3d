package tempo

import "time"

// backoff computes exponential retry delays with jitter. The delay doubles with each consecutive failure up to max, and
// between half and all of it is used, so that peers do not all retry at once when a node recovers. It is not safe for
// concurrent use.
type backoff struct {
	min, max time.Duration
	jitter   func() float64 // in [0, 1)
	failures int
}

// next records a failure and returns the delay before the next attempt.
func (b *backoff) next() time.Duration {
	wait := b.max
	// After 30 doublings any realistic minimum exceeds max.
	if b.failures < 30 {
		wait = min(b.max, b.min<<b.failures)
	}
	b.failures++
	return wait/2 + time.Duration(b.jitter()*float64(wait/2))
}

func (b *backoff) reset() { b.failures = 0 }
