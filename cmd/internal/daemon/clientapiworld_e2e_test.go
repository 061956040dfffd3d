//go:build e2e

package daemon

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/pb33f/libopenapi-validator/paths"
	"github.com/pb33f/libopenapi-validator/schema_validation"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"
	"github.com/stretchr/testify/require"
)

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
