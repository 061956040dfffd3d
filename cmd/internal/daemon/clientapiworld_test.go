//go:build e2e

package daemon

import (
	"bufio"
	"bytes"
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
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/pb33f/libopenapi-validator/paths"
	"github.com/pb33f/libopenapi-validator/schema_validation"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"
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

// schemaValidator validates requests and responses against an OpenAPI file.
type schemaValidator struct {
	model     *v3.Document
	validator validator.Validator
	left      map[string]bool // operations that have not succeeded yet
}

func newSchemaValidator(t *testing.T, text []byte) *schemaValidator {
	file, err := libopenapi.NewDocument(text)
	require.NoError(t, err)
	v, errs := validator.NewValidator(file)
	require.Empty(t, errs)
	valid, faults := v.ValidateDocument()
	require.True(t, valid, "%v", faults)
	model, err := file.BuildV3Model()
	require.NoError(t, err)
	d := &schemaValidator{&model.Model, v, make(map[string]bool)}
	for path, item := range d.model.Paths.PathItems.FromOldest() {
		for method := range item.GetOperations().FromOldest() {
			d.left[strings.ToUpper(method)+" "+path] = true
		}
	}
	return d
}

// check validates a response. If the request succeeded, it validates the request too.
func (d *schemaValidator) check(t *testing.T, resp http.Response, requestBody string, responseBody []byte) {
	t.Helper()
	req := resp.Request.Clone(t.Context())
	req.Body, resp.Body = io.NopCloser(strings.NewReader(requestBody)), io.NopCloser(bytes.NewReader(responseBody))
	validate := d.validator.ValidateHttpResponse
	if resp.StatusCode == http.StatusOK {
		validate = d.validator.ValidateHttpRequestResponse
		_, _, path := paths.FindPath(req, d.model, nil)
		delete(d.left, req.Method+" "+path)
	}
	valid, faults := validate(req, &resp)
	require.True(t, valid, "%s %s returned %s: %v", req.Method, req.URL, responseBody, faults)
}

func (d *schemaValidator) fits(schema, data string) bool {
	valid, _ := schema_validation.NewSchemaValidator().ValidateSchemaString(d.model.Components.Schemas.GetOrZero(schema).Schema(), data)
	return valid
}

// importAccount gives a home one of the accounts that every development chain funds.
func importAccount(t *testing.T, h *home.Home, digits string) netfile.Address {
	key, err := crypto.HexToECDSA(digits)
	require.NoError(t, err)
	account, err := h.ImportAccount(key, "secret", home.RandomKDF)
	require.NoError(t, err)
	return netfile.Address(account)
}

func responseOf[T any](c caller, path, body string) T {
	c.t.Helper()
	return decoded[T](c.t, c.call(path, body, http.StatusOK))
}

// sentEvent is a server-sent event.
type sentEvent struct{ id, data string }

// events opens a stream, and returns a function that reads the next event and asserts its type.
func (c caller) events(query string) func(kind string) sentEvent {
	resp := c.send("/events"+query, "")
	require.Equal(c.t, http.StatusOK, resp.StatusCode)
	c.spec.check(c.t, *resp, "", nil)
	lines := bufio.NewScanner(resp.Body)
	return func(kind string) sentEvent {
		c.t.Helper()
		fields := make(map[string]string)
		for fields["data"] == "" {
			require.True(c.t, lines.Scan(), "the stream has ended: %v", lines.Err())
			name, value, _ := strings.Cut(lines.Text(), ": ")
			fields[name] = value
		}
		require.Equal(c.t, kind, fields["event"])
		if schema := map[string]string{"order": "Message", "invoice": "Invoice"}[kind]; schema != "" {
			require.True(c.t, c.spec.fits(schema, fields["data"]), fields["data"])
			require.False(c.t, c.spec.fits(schema, `{"more":1,`+fields["data"][1:]))
		}
		return sentEvent{fields["id"], fields["data"]}
	}
}
