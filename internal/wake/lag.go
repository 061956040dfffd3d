package wake

import "time"

const (
	// timerSlack is how late a timer can be on an idle machine.
	timerSlack = time.Millisecond
	// lagStep is the average lag that lengthens a delay by its own duration.
	lagStep = 500 * time.Microsecond
	// maxLag limits the effect of a single stall.
	maxLag = 8 * time.Millisecond
	// maxStretch is the largest factor of [Lag.Stretch].
	maxStretch = 3
	// lagSamples is the approximate number of timers in the average.
	lagSamples = 8
)

// Lag measures how late a goroutine runs after its timers, which shows whether the CPUs are saturated. Each batch has a
// fixed cost, so a saturated machine responds sooner with fewer batches, and an idle one with shorter delays. The zero
// value is ready for use by one goroutine.
type Lag struct{ average time.Duration }

// Observe records that the goroutine has just woken for a timer that was due at a time.
func (l *Lag) Observe(due time.Time) {
	sample := min(max(time.Since(due)-timerSlack, 0), maxLag)
	l.average += (sample - l.average) / lagSamples
}

// Stretch lengthens a delay in proportion to the lag, up to three times.
func (l *Lag) Stretch(d time.Duration) time.Duration {
	return time.Duration(float64(d) * min(1+float64(l.average)/float64(lagStep), maxStretch))
}

// Saturated reports whether the lag at least doubles a delay.
func (l *Lag) Saturated() bool { return l.average >= lagStep }
