//go:build !e2e

package daemon

import (
	"net/http"
	"testing"
)

// schemaValidator checks nothing in the default suite, because the OpenAPI library takes too long to compile. With the
// tag e2e, the same tests also validate every response.
type schemaValidator struct{}

func newSchemaValidator(*testing.T, []byte) *schemaValidator { return nil }

func (*schemaValidator) check(*testing.T, http.Response, string, []byte) {}
