package bench

import (
	"math"
	"slices"
	"time"
)

// Latencies holds the durations of payments in ascending order.
type Latencies []time.Duration

func newLatencies(took []time.Duration) Latencies {
	slices.Sort(took)
	return took
}

// At returns a quantile, such as the median for 0.5. It returns 0 if there are no payments.
func (l Latencies) At(share float64) time.Duration {
	if len(l) == 0 {
		return 0
	}
	return l[min(max(int(math.Ceil(share*float64(len(l))))-1, 0), len(l)-1)]
}
