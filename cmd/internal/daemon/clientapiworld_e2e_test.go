//go:build e2e

package daemon

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/pb33f/libopenapi-validator/schema_validation"
	"github.com/stretchr/testify/require"
)

func (d *description) fits(schema, data string) bool {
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

func answerOf[T any](c caller, path, body string) T {
	c.t.Helper()
	return decoded[T](c.t, c.call(path, body, http.StatusOK))
}

// sentEvent is a server-sent event.
type sentEvent struct{ id, data string }

// events opens a stream, and returns a function that requires the type of its next event.
func (c caller) events(query string) func(kind string) sentEvent {
	resp := c.send("/events"+query, "")
	require.Equal(c.t, http.StatusOK, resp.StatusCode)
	c.described.check(c.t, *resp, "", nil)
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
			require.True(c.t, c.described.fits(schema, fields["data"]), fields["data"])
			require.False(c.t, c.described.fits(schema, `{"more":1,`+fields["data"][1:]))
		}
		return sentEvent{fields["id"], fields["data"]}
	}
}
