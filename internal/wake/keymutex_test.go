package wake_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/stretchr/testify/require"
)

func TestKeyMutexExcludesOnlyEqualKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			mu      wake.KeyMutex[int]
			holders sync.WaitGroup
			began   = time.Now()
		)
		for i := range 6 {
			holders.Go(func() {
				mu.Lock(i % 2)
				defer mu.Unlock(i % 2)
				time.Sleep(time.Second)
			})
		}
		synctest.Wait()
		mu.AwaitHolders()
		require.Equal(t, time.Second, time.Since(began), "later holders are not awaited")
		holders.Wait()
		require.Equal(t, 3*time.Second, time.Since(began))
		require.Panics(t, func() { mu.Unlock(0) })
	})
}

func TestKeyMutexWaitEndsWithItsContext(t *testing.T) {
	var mu wake.KeyMutex[int]
	ctx, cancel := context.WithCancel(t.Context())
	require.NoError(t, mu.LockContext(ctx, 1))
	cancel()
	require.ErrorIs(t, mu.LockContext(ctx, 1), context.Canceled)
	mu.Unlock(1)
	require.NoError(t, mu.LockContext(t.Context(), 1))
}
