package daemon

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// apiSpec is the OpenAPI file of the HTTP API.
type apiSpec struct {
	text       []byte
	Paths      map[string]map[string]struct{ Security []any }
	Components struct {
		Schemas map[string]struct{ Properties map[string]any }
	}
	*schemaValidator `yaml:"-"`
}

func readSpec(t *testing.T) *apiSpec {
	text, err := os.ReadFile("../../../internal/walletapi/openapi.yaml")
	require.NoError(t, err)
	d := &apiSpec{text: text, schemaValidator: newSchemaValidator(t, text)}
	require.NoError(t, yaml.Unmarshal(text, d))
	return d
}

// caller calls a client's HTTP API, and passes every response to the schema validator.
type caller struct {
	t      *testing.T
	spec   *apiSpec
	url    string
	header http.Header
	method string // empty for GET or POST
}

func (w *world) caller(d *apiSpec, address, token string) caller {
	return caller{w.t, d, address + "/api/v1", http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}, ""}
}

func (w *world) enableAPI(h *home.Home, dailyLimit string) home.Tokens {
	h.Config().API = home.API{Listen: "127.0.0.1:0", DailyLimit: dailyLimit}
	require.NoError(w.t, h.MakeTokens())
	tokens, err := h.Tokens()
	require.NoError(w.t, err)
	return tokens
}

// serveAPI runs a client with its HTTP API, and returns a caller for each token.
func (w *world) serveAPI(h *home.Home, d *apiSpec, dailyLimit string) (invoicer, payer caller, stop func()) {
	tokens := w.enableAPI(h, dailyLimit)
	socket, stop := w.start(h, time.Now)
	stop = sync.OnceFunc(stop)
	w.t.Cleanup(stop)
	address := w.wait(socket, "api").Running.APIURL
	return w.caller(d, address, tokens.Invoice), w.caller(d, address, tokens.Pay), stop
}

func (c caller) with(name, value string) caller {
	c.header = c.header.Clone()
	c.header.Set(name, value)
	return c
}

func (c caller) key(key string) caller { return c.with("Idempotency-Key", key) }

func (c caller) using(method string) caller {
	c.method = method
	return c
}

// send sends a POST with the body, or a GET if the body is empty.
func (c caller) send(path, body string) *http.Response {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(c.t.Context(), cmp.Or(c.method, method), c.url+path, strings.NewReader(body))
	require.NoError(c.t, err)
	req.Header, req.Host = c.header, c.header.Get("Host")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(c.t, err)
	c.t.Cleanup(func() { require.NoError(c.t, resp.Body.Close()) })
	return resp
}

func (c caller) call(path, body string, status int) []byte {
	c.t.Helper()
	resp := c.send(path, body)
	data, err := io.ReadAll(resp.Body)
	require.NoError(c.t, err)
	require.Equal(c.t, status, resp.StatusCode, "%s %s: %s", path, body, data)
	c.spec.check(c.t, *resp, body, data)
	return data
}

func decoded[T any](t *testing.T, data []byte) (doc T) {
	require.NoError(t, json.Unmarshal(data, &doc))
	return doc
}

func (c caller) fails(path, body string, status int, code string) httpkit.Error {
	c.t.Helper()
	failure := decoded[httpkit.Error](c.t, c.call(path, body, status))
	require.Equal(c.t, code, failure.Code, failure.Message)
	return failure
}
