//go:build e2e

package bench

import (
	"runtime"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMeasurementDoesNotInheritTheHeapGoal(t *testing.T) {
	const earlierHeap = 1 << 30 // never written, so it takes no physical memory
	goal := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/heap/goal:bytes"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	raiseGoal := func() {
		earlier := make([]byte, earlierHeap)
		runtime.GC()
		runtime.KeepAlive(earlier)
		require.Greater(t, goal(), uint64(earlierHeap))
	}
	cfg := DefaultConfig()
	cfg.Validators, cfg.Clients, cfg.Accounts, cfg.Dir = 1, 2, 2, t.TempDir()

	raiseGoal()
	_, err := cfg.floor(t.Context(), time.Millisecond)
	require.NoError(t, err)
	require.Less(t, goal(), uint64(earlierHeap), "the floor")

	raiseGoal()
	require.NoError(t, withNetwork(t.Context(), cfg, func(*Network) error {
		require.Less(t, goal(), uint64(earlierHeap), "a network")
		return nil
	}))
}
