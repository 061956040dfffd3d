//go:build e2e

package dev

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The benchmark skips the check of a payment whose QC the peer lacks. Any other error must fail the check.
func TestPeerWalletDistinguishesAMissingQC(t *testing.T) {
	errorFor := func(status int) error {
		socket := filepath.Join(t.TempDir(), "s")
		listener, err := net.Listen("unix", socket)
		require.NoError(t, err)
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			assert.NoError(t, json.NewEncoder(w).Encode(map[string]api.Error{"error": {Code: api.CodeNotFound}}))
		})}}
		server.Start()
		defer server.Close()
		_, err = (&peerWallet{peer: api.Dial(socket)}).QC(fastpay.ID{1})
		return err
	}
	require.ErrorIs(t, errorFor(http.StatusConflict), client.ErrNoQC)

	unknown := errorFor(http.StatusNotFound)
	require.ErrorAs(t, unknown, new(*api.Error))
	require.NotErrorIs(t, unknown, client.ErrNoQC)
}
