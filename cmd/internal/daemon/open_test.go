//go:build e2e

package daemon

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// A program that calls client.Open serves the same control socket, HTTP API and metrics as allegro client run.
func TestOpenServesTheSameEndpointsAsTheCommand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.home(p2p.RoleValidator, "dave")
	h := w.home(p2p.RoleClient, "alice")
	tokens := w.enableAPI(h, "0")
	h.Config().Metrics.Listen, h.Config().Keystore.PasswordFile = "127.0.0.1:0", "password"
	require.NoError(t, errors.Join(os.WriteFile(h.PasswordPath(), []byte("secret"), 0o600), h.SaveNetwork(w.file), h.SaveConfig()))
	c, err := client.Open(t.Context(), h.Dir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })

	running, err := h.Running()
	require.NoError(t, err)
	socket := api.Dial(running.API)
	defer socket.Close()
	self := w.wait(socket, "api")
	require.Equal(t, c.Node().ID().String(), self.PeerID)
	require.NoError(t, socket.Get(t.Context(), api.RouteWhy, common.Hash{1}.Hex(), nil, new(document.Why)))

	// The program, the HTTP API and the socket share one wallet.
	shop := w.caller(readSpec(t), self.Running.APIURL, tokens.Invoice)
	shop.call("/invoices", `{"number":"7","amount":"5"}`, http.StatusOK)
	require.Len(t, c.Requests().List(), 1)
	require.NoError(t, socket.Get(t.Context(), api.RouteInvoice, "", url.Values{"number": {"7"}}, new(api.Invoice)))

	metrics, err := io.ReadAll(caller{t: t, url: running.Metrics, header: http.Header{}}.send("", "").Body)
	require.NoError(t, err)
	require.Contains(t, string(metrics), "allegro_client_payments_total 0")
	_, route := http.DefaultServeMux.Handler(httptest.NewRequest("GET", "/debug/pprof/heap", nil))
	require.Empty(t, route, "importing package client must not publish profiles")

	require.NoError(t, c.Close())
	_, err = h.Running()
	require.ErrorIs(t, err, home.ErrNotRunning)

	// A port that is in use makes Open fail and release the home.
	h.Config().API.Listen = strings.TrimPrefix(w.url, "http://")
	require.NoError(t, h.SaveConfig())
	_, err = client.Open(t.Context(), h.Dir())
	require.ErrorContains(t, err, "choose another address with api.listen")
	_, locked, err := h.Holder()
	require.NoError(t, err)
	require.False(t, locked)
}
