package wake_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/stretchr/testify/require"
)

func TestMutexLetsVirtualTimePass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			mu      wake.Mutex
			holders sync.WaitGroup
			began   = time.Now()
		)
		for range 3 {
			holders.Go(func() {
				mu.Lock()
				defer mu.Unlock()
				time.Sleep(time.Second)
			})
		}
		holders.Wait()
		require.Equal(t, 3*time.Second, time.Since(began))
		require.Panics(t, mu.Unlock)
	})
}
