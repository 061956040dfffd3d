package window

import (
	"context"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// FullLane paces the payments of an account whose lane has [fastpay.MaxDepth] payments without a QC. The zero value is ready
// for use. It is not safe for concurrent use.
type FullLane struct {
	newest fastpay.ID
	since  time.Time
}

// Pause waits briefly, and reports whether the payment that follows newest should be tried again. That ends with ctx, and
// when the lane has not advanced for three seconds, so later payments do not wait during an outage.
func (l *FullLane) Pause(ctx context.Context, newest fastpay.ID) (again bool) {
	if l.newest != newest {
		l.newest, l.since = newest, time.Now()
	}
	return time.Since(l.since) < maxFlight && wake.Sleep(ctx, checkInterval) == nil
}
