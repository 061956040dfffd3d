package daemon

import (
	"bytes"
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
	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/pb33f/libopenapi-validator/paths"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"
	"github.com/stretchr/testify/require"
)

// description is the OpenAPI file of a client, with the operations that have not succeeded yet.
type description struct {
	text      []byte
	model     *v3.Document
	validator validator.Validator
	left      map[string]bool
}

func readDescription(t *testing.T) *description {
	text, err := os.ReadFile("../../../internal/walletapi/openapi.yaml")
	require.NoError(t, err)
	file, err := libopenapi.NewDocument(text)
	require.NoError(t, err)
	v, errs := validator.NewValidator(file)
	require.Empty(t, errs)
	valid, faults := v.ValidateDocument()
	require.True(t, valid, "%v", faults)
	model, err := file.BuildV3Model()
	require.NoError(t, err)
	d := &description{text, &model.Model, v, make(map[string]bool)}
	for path, item := range d.model.Paths.PathItems.FromOldest() {
		for method := range item.GetOperations().FromOldest() {
			d.left[strings.ToUpper(method)+" "+path] = true
		}
	}
	return d
}

// check holds an answer against the description, and its request too if that has succeeded.
func (d *description) check(t *testing.T, resp http.Response, asked string, answered []byte) {
	t.Helper()
	req := resp.Request.Clone(t.Context())
	req.Body, resp.Body = io.NopCloser(strings.NewReader(asked)), io.NopCloser(bytes.NewReader(answered))
	validate := d.validator.ValidateHttpResponse
	if resp.StatusCode == http.StatusOK {
		validate = d.validator.ValidateHttpRequestResponse
		_, _, path := paths.FindPath(req, d.model, nil)
		delete(d.left, req.Method+" "+path)
	}
	valid, faults := validate(req, &resp)
	require.True(t, valid, "%s %s answered %s: %v", req.Method, req.URL, answered, faults)
}

// caller uses a client's HTTP API, and holds every answer against the description.
type caller struct {
	t         *testing.T
	described *description
	url       string
	header    http.Header
}

func (w *world) caller(d *description, address, token string) caller {
	return caller{w.t, d, address + "/api/v1", http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}}
}

func (w *world) switchOnAPI(h *home.Home, dailyLimit string) home.Tokens {
	h.Config().API = home.API{Listen: "127.0.0.1:0", DailyLimit: dailyLimit}
	require.NoError(w.t, h.MakeTokens())
	tokens, err := h.Tokens()
	require.NoError(w.t, err)
	return tokens
}

// serveAPI runs a client with its HTTP API, and returns a caller for each token.
func (w *world) serveAPI(h *home.Home, d *description, dailyLimit string) (invoicer, payer caller, stop func()) {
	tokens := w.switchOnAPI(h, dailyLimit)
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

// send posts a body, or gets if there is none.
func (c caller) send(path, body string) *http.Response {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(c.t.Context(), method, c.url+path, strings.NewReader(body))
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
	c.described.check(c.t, *resp, body, data)
	return data
}

func decoded[T any](t *testing.T, data []byte) (doc T) {
	require.NoError(t, json.Unmarshal(data, &doc))
	return doc
}

func (c caller) refused(path, body string, status int, code string) httpkit.Error {
	c.t.Helper()
	told := decoded[httpkit.Error](c.t, c.call(path, body, status))
	require.Equal(c.t, code, told.Code, told.Message)
	return told
}
