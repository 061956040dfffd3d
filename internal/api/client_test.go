//go:build e2e

package api_test

import (
	"io"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// serve serves a handler on a socket and returns a client for it.
func serve(t *testing.T, handler http.HandlerFunc) *api.Client {
	path := filepath.Join(t.TempDir(), "api")
	listener, err := net.Listen("unix", path)
	require.NoError(t, err)
	server := &http.Server{Handler: handler}
	done := make(chan error)
	go func() { done <- server.Serve(listener) }()
	c := api.Dial(path)
	t.Cleanup(func() {
		c.Close()
		assert.NoError(t, server.Close())
		assert.ErrorIs(t, <-done, http.ErrServerClosed)
	})
	return c
}

// A command may send a payment to another peer only if the first has not read it.
func TestARequestIsNotSentUntilThePeerHasReadIt(t *testing.T) {
	hangUp := func(w http.ResponseWriter) {
		conn, _, err := http.NewResponseController(w).Hijack()
		assert.NoError(t, err)
		assert.NoError(t, conn.Close())
	}
	unread := serve(t, func(w http.ResponseWriter, _ *http.Request) { hangUp(w) })
	err := unread.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: "bob"}, new(api.Self))
	require.ErrorIs(t, err, api.ErrNotSent)

	read := serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		assert.Contains(t, string(body), "bob")
		hangUp(w)
	})
	err = read.Post(t.Context(), api.RoutePayments, "", api.PayRequest{To: "bob"}, new(api.Self))
	require.ErrorIs(t, err, api.ErrUnreachable)
	require.NotErrorIs(t, err, api.ErrNotSent)
}
