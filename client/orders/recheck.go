package orders

import "time"

// The time between two checks of the waiting payments grows with their cost, up to recheckInterval. It is at least
// recheckPace for each payment, and recheckFactor times the duration of the last check, which depends on their closures.
const (
	recheckPace     = 200 * time.Microsecond
	recheckFactor   = 10
	recheckInterval = 50 * time.Millisecond
)

// recheck is the last check of the payments that wait for a limit or for evidence.
type recheck struct {
	began time.Time
	took  time.Duration
}

// wait returns the time until the next check of a number of payments. It is not positive if that is due.
func (r recheck) wait(now time.Time, payments int) time.Duration {
	return min(max(time.Duration(payments)*recheckPace, recheckFactor*r.took), recheckInterval) - now.Sub(r.began)
}
