package orders

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRecheckPauseGrowsWithItsCost(t *testing.T) {
	const ms = time.Millisecond
	now := time.Unix(1_000, 0)
	require.Negative(t, recheck{}.wait(now, 1_000), "the first check")
	require.Equal(t, ms, recheck{began: now.Add(-ms)}.wait(now, 10))
	require.Equal(t, 30*ms, recheck{now, 3 * ms}.wait(now, 10))
	require.Equal(t, 50*ms, recheck{now, time.Second}.wait(now, 10_000))
}
