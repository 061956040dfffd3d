package archive

import (
	"time"

	"github.com/allegro-p2p/allegro/p2p/replica"
)

// Clock returns a monotonic clock for the aggregator that owns store. It starts at now, or at the last stored time if
// that is later, and ignores later adjustments of the system clock. Its times can be compared and subtracted across
// restarts, although a difference may not reflect the downtime. It is safe for concurrent use if now is.
func Clock(store *replica.Store, now func() time.Time) (func() time.Time, error) {
	state, err := loadState(store)
	if err != nil {
		return nil, err
	}
	began := now()
	start := began
	if last := time.UnixMicro(int64(state.Clock)); start.Before(last) {
		start = start.Add(last.Sub(start))
	}
	return func() time.Time { return start.Add(now().Sub(began)) }, nil
}
