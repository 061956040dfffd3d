//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// forLanes runs a test in both kinds of network.
func forLanes(t *testing.T, run func(t *testing.T, ctx context.Context, lane netfile.Lane)) {
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { run(t, ctx, lane) })
		})
	}
}

// A shop returns from an outage and reaches no validator, as if they had all forgotten its payment. It reports that its
// books are behind, then books the payment from the chain, and matches it once a validator has sent the note.
func TestBooksCatchUpFromTheChainAlone(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startReady(t, ctx, 5, func(cfg *testnet.Config) { cfg.Lane, cfg.Aggregators = lane, 0 })
		defer v.close(t)
		alice, shop := v.Peer("alice"), v.Peer("bob").Client
		require.NoError(t, shop.CatchUp(ctx))
		r := shop.NewRequest(testnet.Asset, *uint256.NewInt(3), "INV-1", uint64(time.Now().Unix())+60)
		require.NoError(t, shop.Requests().Add(r, time.Now()))
		disk := v.crash(t, "bob")
		order, err := alice.Client.OrderOf(&r)
		require.NoError(t, err)
		id, err := alice.Client.Pay(ctx, order)
		require.NoError(t, err)
		waitStage(t, ctx, alice, id, fastpay.StageFinalized)
		waitBlocks(t, ctx, alice, 20)

		v.cutOff("bob")
		v.restart(t, "bob", disk)
		shop = v.Peer("bob").Client
		brief, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		var behind *client.BehindError
		require.ErrorAs(t, shop.CatchUp(brief), &behind)
		require.Equal(t, 1, behind.Payments, behind)
		require.NoError(t, shop.CatchUp(ctx))
		list, err := shop.Orders().List("", 10)
		require.NoError(t, err)
		require.Len(t, list, 1)
		require.Equal(t, "3", list[0].Amount.Dec())

		v.net.Heal()
		require.NoError(t, shop.WaitReady(ctx))
		waitStage(t, ctx, v.Peer("bob"), id, fastpay.StageFinalized)
		require.NoError(t, shop.CatchUp(ctx))
		inv, err := shop.Invoice("INV-1", time.Time{})
		require.NoError(t, err)
		require.Equal(t, client.InvoicePaid, inv.State)
		require.False(t, inv.Orders[0].Match.Late)
		list, err = shop.Orders().List("", 10)
		require.NoError(t, err)
		require.Len(t, list, 1)
	})
}
