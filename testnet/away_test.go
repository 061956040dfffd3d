//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// A shop is paid while it is offline, and again as it starts. It accepts the payments in the order of their lane.
func TestShopReadsAMissedLaneInOrder(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 21, four)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitStage(t, ctx, bob, payCents(t, ctx, alice, bob, 1), fastpay.StageFinalized)
		v.cutOff("bob")
		var last fastpay.ID
		for range 10 {
			last = payNow(t, ctx, alice, bob, 1)
		}
		waitStage(t, ctx, alice, last, fastpay.StageFinalized)
		v.net.Heal()
		time.Sleep(time.Second)
		for range 5 {
			last = payNow(t, ctx, alice, bob, 1)
		}
		waitStage(t, ctx, bob, last, fastpay.StageFinalized)
		var list []orders.Order
		for len(list) < 16 {
			require.NoError(t, ctx.Err(), "bob has taken %d payments", len(list))
			time.Sleep(time.Second)
			var err error
			list, err = bob.Client.Orders().List("", 100)
			require.NoError(t, err)
		}
		for i, o := range list {
			rec, known := bob.Replica.Record(o.ID)
			require.True(t, known)
			require.EqualValues(t, len(list)-1-i, rec.Tx.Seq())
		}
	})
}
