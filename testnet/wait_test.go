package testnet_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// A program waits for more payments than a validator would answer requests, before the network has any of them. Bob is their
// payee. Carol receives no updates for them, and must look them up again.
func TestWaitsShareTheirLookups(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, nil)
		defer v.close(t)
		require.NoError(t, v.Peer("alice").Stop())
		alice, bob, carol := v.manualPayer(t, "alice"), v.Peer("bob"), v.Peer("carol")
		payments := make([]fastpay.Payment, 120)
		env := alice.envelope(bob.Client.Address(), 0)
		var waiting errgroup.Group
		start := time.Now()
		for i := range payments {
			env.Amount = *uint256.NewInt(1)
			tx := alice.sign(t, env)
			payments[i].Tx, env = tx, alice.after(tx, env.Recipient, 0)
			for _, name := range []string{"bob", "carol"} {
				waiting.Go(func() error {
					stage, err := v.Peer(name).Client.Wait(ctx, tx.ID(), fastpay.StageCertified)
					if err == nil && stage.BadEnd() {
						return fmt.Errorf("%s: payment %d is %s", name, i, stage)
					}
					return err
				})
			}
			time.Sleep(time.Millisecond) // the calls start at a rate of 1,000 a second
		}

		courier := v.stranger(t, ctx, "courier", nil)
		for some := range slices.Chunk(payments, 20) {
			for _, p := range v.validators() {
				_, err := courier.Submit(ctx, p.Node.ID(), some)
				require.NoError(t, err)
			}
		}
		require.NoError(t, waiting.Wait())
		most := float64(len(v.validators())) * (1 + 10*time.Since(start).Seconds())
		lookups := prometheus.Labels{"kind": "ids"}
		require.LessOrEqual(t, metric(t, bob, "allegro_sync_requests_total", lookups), most)
		require.LessOrEqual(t, metric(t, carol, "allegro_sync_requests_total", lookups), most)
	})
}
