//go:build e2e

package httpapi_test

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// Every client receives the events, one beyond the limit is refused, and all streams end with the server.
func TestAThousandIdleReaders(t *testing.T) {
	const readers = 1_000
	inBubble(t, func(f *fakes) { f.config.Limits.Streams, f.config.Limits.Burst = readers, 2*readers }, func(t *testing.T, f *fakes, v *served) {
		streams := make([]*reader, readers)
		var g errgroup.Group
		var alive, delivered atomic.Int64
		for i := range streams {
			r := v.stream("/api/v1/events?types=payment", nil)
			r.begin()
			streams[i] = r
			g.Go(func() error {
				for lines := r.block(); lines != nil; lines = r.block() {
					if lines[0] == ": alive" {
						alive.Add(1)
					} else {
						delivered.Add(1)
					}
				}
				return nil
			})
		}
		synctest.Wait()
		require.Equal(t, float64(readers), f.counter(t, "allegro_sse_clients", ""))
		a := v.get("/api/v1/events")
		requireError(t, a, http.StatusServiceUnavailable, httpapi.Busy)
		require.Equal(t, "1", a.Header.Get("Retry-After"))
		require.Equal(t, http.StatusOK, v.get("/healthz").StatusCode, "other requests are still served")
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Equal(t, int64(4*readers), alive.Load())
		f.pay(alice, bob)
		synctest.Wait()
		require.Equal(t, int64(readers), delivered.Load())

		streams[0].close()
		synctest.Wait()
		require.Equal(t, float64(readers-1), f.counter(t, "allegro_sse_clients", ""))
		last := v.stream("/api/v1/events", nil)
		last.begin()
		last.close()
		require.NoError(t, v.stop())
		require.NoError(t, g.Wait(), "all streams end with the server")
	})
}
