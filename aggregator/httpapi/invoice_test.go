package httpapi_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

type invoiceStatus struct {
	State, Paid, Refunded, Open, Due string
	Complete                         bool
}

// invoice returns the status of bob's invoice INV-7 of 100 units.
func (w *world) invoice() invoiceStatus {
	w.t.Helper()
	return into[invoiceStatus](w.t, w.get("/api/v1/accounts/"+w.address("bob").Hex()+"/invoice?asset=pathUSD&amount=100&note=INV-7&since=1970-01-01"))
}

func TestOnlyAFundedPaymentIsOnItsWay(t *testing.T) {
	inNetwork(t, func(t *testing.T, ctx context.Context, w *world) {
		order := w.order("alice", "bob", 1)
		order["note"] = "INV-7"
		_, funded := w.prepared(w.post("/api/v1/payments/prepare", order))
		unfunded := funded
		unfunded.Amount = *uint256.NewInt(1_000 * testnet.Dollar)
		requireError(t, w.submit("alice", unfunded), http.StatusPaymentRequired, string(fastpay.InsufficientFunds))
		require.Equal(t, invoiceStatus{"open", "0", "0", "100", "100", true}, w.invoice())

		require.NoError(t, w.network.Peer("edgar").Stop())
		require.Equal(t, http.StatusOK, w.submit("alice", funded).StatusCode)
		require.Equal(t, invoiceStatus{"open", "0", "0", "100", "0", true}, w.invoice())
	})
}

// An aggregator's timestamps stay ahead after a run with a wrong clock.
func TestInvoiceExpiresByTheMachinesClock(t *testing.T) {
	inNetwork(t, func(t *testing.T, _ context.Context, w *world) {
		state := func(expires time.Time) string {
			query := "?asset=pathUSD&amount=100&note=INV-7&since=1970-01-01&expires=" + expires.UTC().Format(time.RFC3339)
			return into[invoiceStatus](t, w.get("/api/v1/accounts/"+w.address("bob").Hex()+"/invoice"+query)).State
		}
		require.Equal(t, "open", state(time.Now().Add(time.Hour)))
		require.Equal(t, "expired", state(time.Now().Add(-time.Second)))
	}, func(cfg *testnet.Config) {
		cfg.EditPeer = func(name string, c *peer.Config) {
			if name == "olivia" {
				c.Clock = func(_ *replica.Store, now func() time.Time) (func() time.Time, error) {
					return func() time.Time { return now().Add(2 * time.Hour) }, nil
				}
			}
		}
	})
}
