package wake

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLagStretchesDelaysOnlyWhileTimersAreLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 10 * time.Millisecond
		var lag Lag
		after := func(timers int, late time.Duration) time.Duration {
			for range timers {
				lag.Observe(time.Now().Add(-late))
			}
			return lag.Stretch(delay).Round(time.Millisecond)
		}
		require.Equal(t, delay, after(100, timerSlack), "an idle machine")
		require.Equal(t, 2*delay, after(100, timerSlack+lagStep))
		require.Equal(t, 3*delay, after(100, time.Hour))
		require.Equal(t, delay, after(50, 0), "the load has ended")
	})
}
