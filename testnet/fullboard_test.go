//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// startFull starts a network in which Bob's wallet and the aggregator hold as many final payments as they may, like any peer
// that has run for some time. They have evicted an older one.
func startFull(t *testing.T, ctx context.Context, lane netfile.Lane) *virtual {
	limits := fastpay.DefaultBoardLimits()
	limits.Settled = 2
	v := startReady(t, ctx, 5, func(cfg *testnet.Config) {
		cfg.Lane, cfg.Aggregators = lane, 1
		cfg.EditClient = func(_ string, c *client.Config) { c.Board = limits }
		cfg.EditAggregator = func(_ string, c *aggregator.Config) { c.Limits = limits }
	})
	for range limits.Settled + 1 {
		waitStage(t, ctx, v.Peer("bob"), payCents(t, ctx, v.Peer("alice"), v.Peer("bob"), 1), fastpay.StageFinalized)
	}
	waitBlocks(t, ctx, v.Peer("bob"), 2)
	return v
}

func TestEstablishedShopFetchesThePaymentsOfAnOutage(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startFull(t, ctx, lane)
		defer v.close(t)
		alice, shop := v.Peer("alice"), v.Peer("bob").Client
		r := shop.NewRequest(testnet.Asset, *uint256.NewInt(3), "INV-1", uint64(time.Now().Unix())+600)
		require.NoError(t, shop.Requests().Add(r, time.Now()))
		disk := v.crash(t, "bob")
		order, err := alice.Client.OrderOf(&r)
		require.NoError(t, err)
		id, err := alice.Client.Pay(ctx, order)
		require.NoError(t, err)
		waitStage(t, ctx, alice, id, fastpay.StageFinalized)
		waitBlocks(t, ctx, alice, 2)

		v.restart(t, "bob", disk)
		shop = v.Peer("bob").Client
		require.NoError(t, shop.CatchUp(ctx))
		inv, err := shop.Invoice("INV-1", time.Time{})
		require.NoError(t, err)
		require.Equal(t, client.InvoicePaid, inv.State)
		require.Equal(t, id, inv.Orders[0].ID)
	})
}

func TestEstablishedAggregatorArchivesThePaymentsOfAnOutage(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startFull(t, ctx, lane)
		defer v.close(t)
		alice := v.Peer("alice")
		disk := v.crash(t, "olivia")
		id := payCents(t, ctx, alice, v.Peer("bob"), 1)
		waitStage(t, ctx, alice, id, fastpay.StageFinalized)
		waitBlocks(t, ctx, alice, 2)

		v.restart(t, "olivia", disk)
		waitArchived(t, ctx, v.Peer("olivia"), id, fastpay.StageFinalized)
	})
}
