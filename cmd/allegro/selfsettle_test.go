//go:build e2e

package main

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet/processes"
	"github.com/stretchr/testify/require"
)

// newMutingProxy returns an HTTP proxy of a chain node. While muted is set, the node rejects the transactions sent through it.
func newMutingProxy(node string, muted *atomic.Bool) (*httptest.Server, error) {
	target, err := url.Parse(node)
	if err != nil {
		return nil, err
	}
	forward := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, err.Error(), http.StatusBadGateway)
		},
	}
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || r.Method != http.MethodPost { // a WebSocket would bypass the filter
			http.Error(w, "only JSON-RPC over HTTP is forwarded", http.StatusBadRequest)
			return
		}
		if muted.Load() { // an unknown method of the same length
			body = bytes.ReplaceAll(body, []byte("eth_sendRawTransaction"), []byte("eth_dropRawTransaction"))
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		forward.ServeHTTP(w, r)
	})), nil
}

// A shop accepts a payment, and all validators are killed before they submit it. From then on the test only reads.
func TestShopGetsItsMoneyWithoutValidators(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			l := newLab(t, 2, func(s *processes.Spec) { s.Lane, s.Clients = lane, s.Clients[:2] })
			var muted atomic.Bool
			proxy, err := newMutingProxy(l.ChainURL(), &muted)
			require.NoError(t, err)
			t.Cleanup(proxy.Close)
			validators := []string{"dave", "edgar"}
			for _, name := range validators {
				l.command(0, name, "config", "set", "chain.rpc", proxy.URL)
			}
			if lane == netfile.PaymentLane {
				dir, err := l.Home("bob")
				require.NoError(t, err)
				path := filepath.Join(dir, "config.toml")
				config, err := os.ReadFile(path)
				require.NoError(t, err)
				require.NoError(t, os.WriteFile(path, append(config, "\n[[accept]]\nat = 'certified'\n"...), 0o600))
			}
			l.up()
			if lane == netfile.VaultLane {
				report, _ := l.Command(l.ctx, "bob", "doctor") // the exit code depends on the machine
				require.Contains(t, string(report), "has 0.00 of the fee token outside the vault")
				l.command(0, "bob", "vault", "withdraw", "all")
			}

			muted.Store(true)
			paid := l.pay("alice", "bob", "10", "certified")
			l.reach("bob", paid.TxID, "certified")
			var order api.Order
			require.Eventually(t, func() bool {
				l.read("bob", &order, "orders", "show", paid.TxID)
				return order.State == orders.Accepted
			}, patience, 100*time.Millisecond)
			require.EqualValues(t, "CERTIFIED", order.Stage)
			for _, name := range append(validators, "alice") {
				l.kill(name)
			}

			require.EqualValues(t, "FINALIZED", *l.reach("bob", paid.TxID, "finalized").Stage)
			var balance document.Balance
			l.read("bob", &balance, "balance")
			units, err := strconv.ParseUint(balance.Confirmed, 10, 64)
			require.NoError(t, err)
			if lane == netfile.VaultLane {
				require.EqualValues(t, 10_000_000, units)
			} else {
				require.Less(t, units, uint64(15_000_000), "the shop paid the chain's fee")
				require.Greater(t, units, uint64(14_980_000))
			}
		})
	}
}
