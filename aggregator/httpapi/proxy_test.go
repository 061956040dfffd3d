package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"testing"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/stretchr/testify/require"
)

// A proxy may serve all routes under a path prefix that it strips, with or without the trailing slash. The served
// OpenAPI document still leads to them.
func TestBehindAPathOfAProxy(t *testing.T) {
	v := serveFakes(t, newFakes(t))
	proxy := &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: "127.0.0.1:8080"}) },
		Transport: v.client.Transport,
	}
	slashed := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/" + r.URL.Path
		proxy.ServeHTTP(w, r)
	})
	for name, front := range map[string]http.Handler{"one slash": proxy, "two slashes": slashed} {
		front = http.StripPrefix("/allegro", front)
		get := func(at string) *httptest.ResponseRecorder {
			w := httptest.NewRecorder()
			front.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, at, nil))
			return w
		}
		for _, at := range []string{"/openapi.yaml", "/api/v1/openapi.yaml"} {
			document, err := url.Parse("https://example.org/allegro" + at)
			require.NoError(t, err)
			answer := get(document.String())
			require.Equal(t, http.StatusOK, answer.Code, name)
			server := regexp.MustCompile(`(?m)^servers:\n  - url: (\S+)$`).FindStringSubmatch(answer.Body.String())
			require.NotNil(t, server)
			root, err := document.Parse(server[1])
			require.NoError(t, err)
			require.Equal(t, "https://example.org/allegro/", root.String())
			require.Equal(t, http.StatusOK, get(root.JoinPath("/api/v1/payments").String()).Code, name)
		}
	}
	require.Contains(t, string(httpapi.OpenAPI), "\n  - url: /\n", "the embedded file names a server without a path")
}
