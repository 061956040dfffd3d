package httpapi_test

import (
	"io"
	"net/http"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
)

// at returns the server as another address sees it.
func (v *served) at(address string) *served {
	other := *v
	other.client = v.listener.Client(address + ":4000")
	return &other
}

func TestOneAddressHoldsOnlyItsShareOfStreams(t *testing.T) {
	inBubble(t, func(f *fakes) { f.config.Limits.Streams, f.config.Limits.StreamShare = 4, 2 }, func(t *testing.T, _ *fakes, v *served) {
		for _, client := range []*served{v.at("192.0.2.1"), v.at("192.0.2.2")} {
			for range 2 {
				defer client.stream("/api/v1/events", nil).close()
			}
			requireError(t, client.get("/api/v1/events"), http.StatusServiceUnavailable, httpapi.Busy)
		}
	})
}

func TestOneAddressHoldsOnlyItsShareOfConnections(t *testing.T) {
	inBubble(t, func(f *fakes) { f.config.Limits.Streams, f.config.Limits.StreamShare = 4, 2 }, func(t *testing.T, f *fakes, v *served) {
		for range 50 {
			conn, err := v.listener.Dial(t.Context(), "192.0.2.1:4000")
			require.NoError(t, err)
			go io.Copy(io.Discard, conn) // until the server closes it
		}
		synctest.Wait()
		require.Equal(t, 50.0-36, f.counter(t, "allegro_http_refused_total", httpapi.Busy))
		require.Equal(t, http.StatusOK, v.at("192.0.2.2").get("/healthz").StatusCode)
		time.Sleep(6 * time.Second) // silent connections time out
		require.Equal(t, http.StatusOK, v.at("192.0.2.1").get("/healthz").StatusCode)
	})
}

func TestOnlyTrustedProxiesNameTheClient(t *testing.T) {
	inBubble(t, func(f *fakes) {
		f.config.Limits.Burst, f.config.Proxies = 1, []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	}, func(t *testing.T, _ *fakes, v *served) {
		for _, c := range []struct {
			caller, forwarded string
			limited           bool
		}{
			{"10.0.0.1", "192.0.2.1", false},
			{"10.0.0.1", "192.0.2.2", false},
			{"10.0.0.1", "192.0.2.3, 192.0.2.1", true},     // the client has forged the first entry
			{"10.0.0.1", "192.0.2.2:4711, 10.0.0.2", true}, // two proxies
			{"192.0.2.1", "192.0.2.4", true},
			{"10.0.0.1", "", false},
			{"10.0.0.1", "192.0.2.5, unknown", true},
		} {
			a := v.at(c.caller).do(http.MethodGet, "/healthz", "", header("X-Forwarded-For", c.forwarded))
			require.Equal(t, c.limited, a.StatusCode == http.StatusTooManyRequests, "%+v", c)
		}
	})
}

func TestLargeResponseCountsAsSeveralRequests(t *testing.T) {
	inBubble(t, func(f *fakes) { f.config.Limits.Burst = 2 }, func(t *testing.T, _ *fakes, v *served) {
		large := v.do(http.MethodGet, "/api/v1/openapi.yaml", "", header("Accept-Encoding", "identity"))
		require.Equal(t, http.StatusOK, large.StatusCode)
		synctest.Wait()
		require.Equal(t, http.StatusTooManyRequests, v.get("/healthz").StatusCode)
	})
}
