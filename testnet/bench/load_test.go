//go:build e2e

package bench

import (
	"context"
	"crypto/rand"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// instantWallet is a wallet whose payments are certified immediately.
type instantWallet struct{ paid atomic.Int64 }

func (w *instantWallet) Pay(_ context.Context, o client.Order) (id fastpay.ID, err error) {
	w.paid.Add(1)
	_, err = rand.Read(id[:])
	return id, err
}

func (w *instantWallet) Wait(context.Context, fastpay.ID, fastpay.Stage) (fastpay.Stage, error) {
	return fastpay.StageCertified, nil
}

func (w *instantWallet) QC(fastpay.ID) (*fastpay.QC, error) { return nil, nil }

// instantNetwork returns a network that consists only of wallets.
func instantNetwork(accounts int) (*Network, *instantWallet) {
	w := new(instantWallet)
	n := new(Network)
	for i := range accounts {
		n.payers = append(n.payers, &payer{wallet: w, address: common.Address{byte(i)}})
	}
	for i, p := range n.payers {
		p.payee = n.payers[(i+1)%accounts]
	}
	return n, w
}

// Concurrent payers never exceed Load.Most.
func TestNeverMoreThanAsked(t *testing.T) {
	for _, load := range []Load{
		{InFlight: 50, For: time.Minute, Most: 1000},
		{InFlight: 3, For: time.Minute, Most: 1000, Depth: 2},
		{Rate: 1e6, For: time.Millisecond, Most: 100},
	} {
		n, w := instantNetwork(8)
		r, err := n.Run(t.Context(), load)
		require.NoError(t, err)
		require.EqualValues(t, load.Most, w.paid.Load())
		require.Equal(t, load.Most, r.Paid)
		require.Zero(t, r.Lost)
	}
}

// The payers reach the payee's limit long before the run would end, and even before its ramp-up would.
func TestRunBetweenBlocksEndsAtThePayeesLimit(t *testing.T) {
	for name, load := range map[string]Load{
		"in flight": {InFlight: 4, For: time.Hour},
		"at a rate": {Rate: 2_000, For: time.Hour},
		"dependent": {InFlight: 1, Depth: 1, For: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := DefaultConfig()
			cfg.Validators, cfg.Clients, cfg.Accounts, cfg.Dir = 1, 2, 2, t.TempDir()
			all, err := measure(t.Context(), cfg, load)
			require.NoError(t, err)
			require.GreaterOrEqual(t, all[0].Paid, maxUnsettled)
			require.Zero(t, all[0].Unnotified+all[0].Lost+all[0].Refused)
			require.Positive(t, all[0].perSecond())
		})
	}
}

func TestPayeesTakeTurns(t *testing.T) {
	n, _ := instantNetwork(5)
	n.payers[0].payees = 3
	_, err := n.Run(t.Context(), Load{InFlight: 1, Payers: 1, For: time.Minute, Most: 7})
	require.NoError(t, err)
	for i, want := range []uint64{0, 2, 3, 2, 0} {
		require.Equal(t, want, n.payers[i].received.Load(), "account %d", i)
	}
}

// BenchmarkLoad measures the benchmark's own overhead per payment.
func BenchmarkLoad(b *testing.B) {
	for name, load := range map[string]Load{"in flight": {InFlight: 2, For: time.Hour}, "at a rate": {Rate: 1e9, For: time.Hour}} {
		b.Run(name, func(b *testing.B) {
			n, _ := instantNetwork(512)
			load.Most = b.N
			b.ReportAllocs()
			if _, err := n.Run(b.Context(), load); err != nil {
				b.Fatal(err)
			}
		})
	}
}
