package httpapi_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/stretchr/testify/require"
)

// serveFakes runs a server of fakes until the test ends.
func serveFakes(t *testing.T, f *fakes) *served {
	t.Helper()
	v := serve(t, f.server(t))
	t.Cleanup(func() { require.NoError(t, v.stop()) })
	return v
}

// Unknown host names are refused on every route, which prevents DNS rebinding.
func TestOnlyKnownHostsAreAnswered(t *testing.T) {
	f := newFakes(t)
	f.config.Hosts = []string{"Wallet.example.org"}
	v := serveFakes(t, f)
	for _, host := range []string{"localhost", "localhost:8080", "LOCALHOST:8080", "127.0.0.1:8080", "192.168.1.7:8080", "[::1]:8080", "[::1]", "wallet.example.org:443"} {
		require.Equal(t, http.StatusOK, v.do(http.MethodGet, "/version", "", func(r *http.Request) { r.Host = host }).StatusCode, host)
	}
	for _, host := range []string{"evil.example.org", "evil.example.org:8080", "localhost.evil.example.org", "127.0.0.1.evil.example.org"} {
		for _, path := range []string{"/version", "/api/v1/payments", "/", "/metrics"} {
			requireError(t, v.do(http.MethodGet, path, "", func(r *http.Request) { r.Host = host }), http.StatusMisdirectedRequest, httpapi.WrongHost)
		}
	}
	require.Equal(t, 16.0, f.counter(t, "allegro_http_refused_total", httpapi.WrongHost))
}

// Load balancers use HTTP/1.0 without a Host header, which no browser omits.
func TestRequestWithoutAHostIsAnswered(t *testing.T) {
	v := serveFakes(t, newFakes(t))
	for path, status := range map[string]int{"/healthz": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
		conn, err := v.listener.Dial(t.Context(), "127.0.0.1:4000")
		require.NoError(t, err)
		_, err = io.WriteString(conn, "GET "+path+" HTTP/1.0\r\n\r\n")
		require.NoError(t, err)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		require.Equal(t, status, resp.StatusCode, path)
		require.NoError(t, conn.Close())
	}
}

// CORS headers name only a listed origin, never *, and pages of other origins cannot write.
func TestOnlyListedOriginsReadAndWrite(t *testing.T) {
	f := newFakes(t)
	f.config.Origins = []string{"https://wallet.example.org"}
	v := serveFakes(t, f)
	listed, other := header("Origin", "https://wallet.example.org"), header("Origin", "https://evil.example.org")

	a := v.do(http.MethodGet, "/version", "", listed)
	require.Equal(t, "https://wallet.example.org", a.Header.Get("Access-Control-Allow-Origin"))
	require.Contains(t, a.Header.Values("Vary"), "Origin")
	a = v.do(http.MethodGet, "/version", "", other)
	require.Equal(t, http.StatusOK, a.StatusCode, "programs can send any origin")
	require.Empty(t, a.Header.Get("Access-Control-Allow-Origin"))
	require.Contains(t, a.Header.Values("Vary"), "Origin")

	a = v.do(http.MethodOptions, "/api/v1/submit-raw-tx", "", func(r *http.Request) {
		listed(r)
		r.Header.Set("Access-Control-Request-Method", http.MethodPost)
	})
	require.Equal(t, http.StatusNoContent, a.StatusCode)
	require.Contains(t, a.Header.Get("Access-Control-Allow-Methods"), http.MethodPost)
	require.Contains(t, a.Header.Get("Access-Control-Allow-Headers"), "Content-Type")
	require.Contains(t, a.Header.Get("Access-Control-Allow-Headers"), "Idempotency-Key")
	a = v.do(http.MethodOptions, "/api/v1/submit-raw-tx", "", func(r *http.Request) {
		other(r)
		r.Header.Set("Access-Control-Request-Method", http.MethodPost)
	})
	require.Empty(t, a.Header.Get("Access-Control-Allow-Methods"))

	for _, path := range []string{"/api/v1/submit-raw-tx", "/api/v1/demo/chained-flow"} {
		doc := requireError(t, v.do(http.MethodPost, path, "{}", other), http.StatusForbidden, httpapi.WrongOrigin)
		require.Contains(t, doc["hint"], "list the origin in aggregator.cors")
		doc = requireError(t, v.do(http.MethodPost, path, "{}", header("Origin", "null")), http.StatusForbidden, httpapi.WrongOrigin)
		require.Contains(t, doc["hint"], "serve it from a web server", "null cannot be listed")
		require.NotEqual(t, http.StatusForbidden, v.do(http.MethodPost, path, "{}", listed).StatusCode)
		require.NotEqual(t, http.StatusForbidden, v.do(http.MethodPost, path, "{}", header("Origin", "http://localhost:8080")).StatusCode)
		require.NotEqual(t, http.StatusForbidden, v.do(http.MethodPost, path, "{}", nil).StatusCode)
	}
}

// Browsers omit a scheme's default port, so a listed origin matches with or without it.
func TestAnOriginIsListedInAnySpelling(t *testing.T) {
	f := newFakes(t)
	f.config.Origins = []string{"https://wallet.example.org:443", "http://Shop.example.org:80", "https://example.org:8443"}
	v := serveFakes(t, f)
	for _, origin := range []string{"https://wallet.example.org", "http://shop.example.org", "https://example.org:8443"} {
		a := v.do(http.MethodPost, "/api/v1/submit-raw-tx", "{}", header("Origin", origin))
		requireError(t, a, http.StatusBadRequest, "INVALID_FORMAT")
		require.Equal(t, origin, a.Header.Get("Access-Control-Allow-Origin"))
	}
	a := v.do(http.MethodPost, "/api/v1/submit-raw-tx", "{}", header("Origin", "https://example.org"))
	requireError(t, a, http.StatusForbidden, httpapi.WrongOrigin)
}

// An allowed origin can also read refusals and Retry-After. Its preflight does not count as a request.
func TestRefusalIsReadableAcrossOrigins(t *testing.T) {
	f := newFakes(t)
	f.config.Origins = []string{"https://wallet.example.org"}
	f.config.Limits.Requests, f.config.Limits.Burst = 1e-6, 1
	v := serveFakes(t, f)
	page := header("Origin", "https://wallet.example.org")
	require.Equal(t, http.StatusOK, v.do(http.MethodGet, "/version", "", page).StatusCode)
	a := v.do(http.MethodGet, "/version", "", page)
	requireError(t, a, http.StatusTooManyRequests, httpapi.RateLimited)
	require.Equal(t, "https://wallet.example.org", a.Header.Get("Access-Control-Allow-Origin"))
	require.Contains(t, a.Header.Get("Access-Control-Expose-Headers"), "Retry-After")
	require.Equal(t, "1", a.Header.Get("Retry-After"))
	a = v.do(http.MethodOptions, "/version", "", func(r *http.Request) {
		page(r)
		r.Header.Set("Access-Control-Request-Method", http.MethodGet)
	})
	require.Equal(t, http.StatusNoContent, a.StatusCode)
}

// Every response has the headers that stop a browser from executing, framing or sniffing it.
func TestResponsesHaveSecurityHeaders(t *testing.T) {
	v := serveFakes(t, newFakes(t))
	for _, path := range []string{"/version", "/nothing", "/api/v1/payments", "/openapi.yaml", "/metrics"} {
		a := v.get(path)
		require.Equal(t, "default-src 'none'; frame-ancestors 'none'", a.Header.Get("Content-Security-Policy"), path)
		require.Equal(t, "nosniff", a.Header.Get("X-Content-Type-Options"), path)
		require.Equal(t, "DENY", a.Header.Get("X-Frame-Options"), path)
		require.Equal(t, "no-referrer", a.Header.Get("Referrer-Policy"), path)
	}
}

// The rate limit applies per address, and reads do not use up the limit for writes.
func TestAnAddressHasARate(t *testing.T) {
	f := newFakes(t)
	f.config.Limits.Requests, f.config.Limits.Burst = 1e-6, 3
	f.config.Limits.Writes, f.config.Limits.WriteBurst = 1e-6, 1
	v := serveFakes(t, f)
	for range 3 {
		require.Equal(t, http.StatusOK, v.get("/version").StatusCode)
	}
	a := v.get("/version")
	requireError(t, a, http.StatusTooManyRequests, httpapi.RateLimited)
	require.Equal(t, "1", a.Header.Get("Retry-After"))
	requireError(t, v.do(http.MethodPost, "/api/v1/submit-raw-tx", "{}", nil), http.StatusBadRequest, "INVALID_FORMAT")
	requireError(t, v.do(http.MethodPost, "/api/v1/submit-raw-tx", "{}", nil), http.StatusTooManyRequests, httpapi.RateLimited)
	require.Equal(t, 2.0, f.counter(t, "allegro_http_refused_total", httpapi.RateLimited))

	for _, from := range []string{"10.0.0.2:1", "[2001:db8:0:1::1]:1", "[2001:db8:0:2::1]:1"} {
		v.client = v.listener.Client(from)
		require.Equal(t, http.StatusOK, v.get("/version").StatusCode, from)
		v.client.CloseIdleConnections()
	}
	v.client = v.listener.Client("[2001:db8:0:1:ffff::9]:1")
	for range 2 {
		require.Equal(t, http.StatusOK, v.get("/version").StatusCode)
	}
	requireError(t, v.get("/version"), http.StatusTooManyRequests, httpapi.RateLimited)
}

// A body is refused if it is too large, has another media type, is not JSON or has an unknown field.
func TestBodiesAreRefused(t *testing.T) {
	v := serveFakes(t, newFakes(t))
	const submit, prepare = "/api/v1/submit-raw-tx", "/api/v1/payments/prepare"
	large := `{"signed_tx":"0x` + strings.Repeat("00", 64<<10) + `"}`
	for _, path := range []string{submit, prepare} {
		requireError(t, v.do(http.MethodPost, path, large, nil), http.StatusRequestEntityTooLarge, httpapi.BodyTooLarge)
		requireError(t, v.do(http.MethodPost, path, `{}`, header("Content-Type", "text/plain")), http.StatusUnsupportedMediaType, httpapi.WrongMediaType)
		requireError(t, v.do(http.MethodPost, path, `{`, nil), http.StatusBadRequest, httpapi.BadRequest)
		requireError(t, v.do(http.MethodPost, path, `{} {}`, nil), http.StatusBadRequest, httpapi.BadRequest)
		doc := requireError(t, v.do(http.MethodPost, path, `{"signed_txx":"0x00"}`, nil), http.StatusBadRequest, httpapi.BadRequest)
		require.Contains(t, doc["error"], "signed_txx")
		doc = requireError(t, v.do(http.MethodPost, path, "{\"\xff\":1}", nil), http.StatusBadRequest, httpapi.BadRequest)
		require.Contains(t, doc["error"], "is not saved as UTF-8")
	}
	// A byte-order mark is tolerated.
	requireError(t, v.do(http.MethodPost, submit, "\ufeff{}", nil), http.StatusBadRequest, "INVALID_FORMAT")
}

// A request with Expect: 100-continue is refused before it sends its body.
func TestRefusalsDoNotWaitForTheBody(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, _ *fakes, v *served) {
		conn, err := v.listener.Dial(t.Context(), "127.0.0.1:4000")
		require.NoError(t, err)
		defer conn.Close()
		asked := time.Now()
		_, err = io.WriteString(conn, "POST /api/v1/submit-raw-tx HTTP/1.1\r\nHost: localhost:8080\r\nContent-Type: text/plain\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n")
		require.NoError(t, err)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		require.Equal(t, http.StatusUnsupportedMediaType, resp.StatusCode)
		require.NoError(t, resp.Body.Close())
		require.Zero(t, time.Since(asked))
	})
}

// An unknown path and a wrong method have different JSON errors.
func TestUnknownRoutesAndMethods(t *testing.T) {
	v := serveFakes(t, newFakes(t))
	requireError(t, v.get("/api/v1/nothing"), http.StatusNotFound, httpapi.NotFound)
	requireError(t, v.get("/api/v2/payments"), http.StatusNotFound, httpapi.NotFound)
	requireError(t, v.get("/"), http.StatusNotFound, httpapi.NotFound)
	a := v.get("/api/v1/submit-raw-tx")
	requireError(t, a, http.StatusMethodNotAllowed, httpapi.MethodNotAllowed)
	require.Equal(t, "POST", a.Header.Get("Allow"))
	for _, path := range []string{"/api/v1/payments", "/healthz"} {
		a = v.do(http.MethodPost, path, "{}", nil)
		requireError(t, a, http.StatusMethodNotAllowed, httpapi.MethodNotAllowed)
		require.Equal(t, "GET", a.Header.Get("Allow"))
	}
}

// The page serves all paths outside the API, with its own content security policy.
func TestThePageIsBehindTheAPI(t *testing.T) {
	f := newFakes(t)
	f.config.Page = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "default-src 'self'")
		_, _ = io.WriteString(w, "page "+r.URL.Path)
	})
	v := serveFakes(t, f)
	for _, path := range []string{"/", "/assets/x.js"} {
		a := v.get(path)
		require.Equal(t, "page "+path, string(a.body))
		require.Equal(t, "default-src 'self'", a.Header.Get("Content-Security-Policy"))
	}
	requireError(t, v.get("/api/nothing"), http.StatusNotFound, httpapi.NotFound)
	requireError(t, v.do(http.MethodPost, "/", "{}", nil), http.StatusNotFound, httpapi.NotFound)
	requireError(t, v.do(http.MethodPost, "/healthz", "{}", nil), http.StatusMethodNotAllowed, httpapi.MethodNotAllowed)
}

// Metrics are labeled by route pattern, so that clients cannot create series.
func TestRequestsAreCounted(t *testing.T) {
	f := newFakes(t)
	v := serveFakes(t, f)
	v.get("/api/v1/payments/0x01")
	v.get("/api/v1/payments/0x02")
	v.get("/nothing/1")
	v.get("/nothing/2")
	require.Equal(t, 2.0, f.counter(t, "allegro_http_requests_total", "GET /api/v1/payments/{id}"))
	require.Equal(t, 2.0, f.counter(t, "allegro_http_requests_total", "/"))
	require.Contains(t, string(v.get("/metrics").body), "allegro_http_request_seconds_bucket")
}

// New fails if a field is missing, or if a host or origin could never match.
func TestConfigNamesMissingFields(t *testing.T) {
	for _, tc := range []struct {
		want string
		edit func(*httpapi.Config)
	}{
		{"File and Rules are required", func(c *httpapi.Config) { c.File = nil }},
		{"File and Rules are required", func(c *httpapi.Config) { c.Rules = nil }},
		{"Relay and Describer are required", func(c *httpapi.Config) { c.Archive = nil }},
		{"Relay and Describer are required", func(c *httpapi.Config) { c.Chain = nil }},
		{"Relay and Describer are required", func(c *httpapi.Config) { c.Node = nil }},
		{"Relay and Describer are required", func(c *httpapi.Config) { c.Relay = nil }},
		{"Relay and Describer are required", func(c *httpapi.Config) { c.Describer = nil }},
		{"Now is required", func(c *httpapi.Config) { c.Now = nil }},
		{"Gatherer is required", func(c *httpapi.Config) { c.Gatherer = nil }},
		{"limits Body, Streams", func(c *httpapi.Config) { c.Limits.Streams = 0 }},
		{"limits Requests, Burst", func(c *httpapi.Config) { c.Limits.Writes = 0 }},
		{"limits Slow and Request", func(c *httpapi.Config) { c.Limits.Slow = 0 }},
		{`host "*"`, func(c *httpapi.Config) { c.Hosts = []string{"*"} }},
		{`host "a:80"`, func(c *httpapi.Config) { c.Hosts = []string{"a:80"} }},
		{`origin "*"`, func(c *httpapi.Config) { c.Origins = []string{"*"} }},
		{`origin "https://a/b"`, func(c *httpapi.Config) { c.Origins = []string{"https://a/b"} }},
	} {
		f := newFakes(t)
		tc.edit(&f.config)
		_, err := httpapi.New(f.config)
		require.ErrorContains(t, err, tc.want)
	}
}

// A failed disk requires a restart. A late block or an unreachable validator is reported with its cause.
func TestHealthAndReadinessGiveReasons(t *testing.T) {
	f := newFakes(t)
	v := serveFakes(t, f)
	for _, at := range []string{"", "/api/v1"} {
		require.Equal(t, http.StatusOK, v.get(at+"/healthz").StatusCode)
		a := v.get(at + "/readyz")
		require.Equal(t, http.StatusServiceUnavailable, a.StatusCode)
		require.Contains(t, string(a.body), "the chain node has not reported a block yet")
		require.Contains(t, string(a.body), "validator 1 (edgar): not connected")
	}
	requireError(t, v.get("/api/v1/chain/head"), http.StatusServiceUnavailable, httpapi.NotReady)
	f.block(1)
	require.NotContains(t, string(v.get("/readyz").body), "no block yet")
	require.Equal(t, http.StatusOK, v.get("/api/v1/chain/head").StatusCode)

	f.mu.Lock()
	f.failed = errors.New("store failed: check the disk, then start again")
	f.mu.Unlock()
	for _, path := range []string{"/healthz", "/readyz"} {
		a := v.get(path)
		require.Equal(t, http.StatusServiceUnavailable, a.StatusCode)
		require.Contains(t, string(a.body), "check the disk")
	}
	requireError(t, v.get("/api/v1/payments"), http.StatusInternalServerError, httpapi.Internal)
}

// A request to an unresponsive node times out with its own error.
func TestUnresponsiveNodeTimesOut(t *testing.T) {
	f := newFakes(t)
	f.config.Limits.Request = 1 // times out at once
	f.funds = func(ctx context.Context) error {
		<-ctx.Done()
		return ctx.Err()
	}
	v := serveFakes(t, f)
	requireError(t, v.get("/api/v1/accounts/0x00000000000000000000000000000000000a11ce"), http.StatusGatewayTimeout, httpapi.Deadline)
}
