//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// The lanes of dependent payments have different home validators. A block orders sub-blocks arbitrarily, so a payment
// waits for the receipt of a parent with another home, and no child executes before its parents (I8).
func TestParentsAtOtherHomes(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 60, func(cfg *testnet.Config) {
			four(cfg)
			inSubBlocks(cfg)
			cfg.Clients, cfg.Aggregators = testnet.SceneAccounts(8), 0
		})
		defer v.close(t)
		clients := v.Clients()
		waitBlocks(t, ctx, clients[0], 1)
		var ids []fastpay.ID
		var homes []*testnet.Peer
		for i := range len(clients) - 1 {
			homes = append(homes, v.home(t, v.manualPayer(t, clients[i].Name), 0))
			ids = append(ids, payCents(t, ctx, clients[i], clients[i+1], 1000))
		}
		last := clients[len(clients)-1]
		crossed, kept := 0, 0
		for i, id := range ids {
			findStage(t, ctx, last, id, fastpay.StageFinalized)
			if i == 0 {
				continue
			}
			parent, child := outcome(t, last, ids[i-1]), outcome(t, last, id)
			if homes[i] == homes[i-1] {
				kept++
				require.Equal(t, parent, child, "payment %d and its parent have one home", i)
			} else {
				crossed++
				require.Greater(t, child, parent, "payment %d has another home than its parent", i)
			}
		}
		require.Positive(t, crossed, "one validator is the home of all lanes: choose another salt")
		require.Positive(t, kept, "no payment has its parent's home: choose another salt")
		v.requireBalances(t, ctx, last, map[string]uint64{clients[0].Name: 5 * testnet.Dollar, last.Name: 15 * testnet.Dollar})
		v.requireSound(t)
	})
}

// A payment's home validator loses power. The payment stays certified, because no other validator's node can include
// it, and settles when the home validator returns.
func TestHomeIsDown(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 61, func(cfg *testnet.Config) {
			four(cfg)
			inSubBlocks(cfg)
			cfg.Clients, cfg.Aggregators = cfg.Clients[:2], 0
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		home := v.home(t, v.manualPayer(t, "alice"), 0).Name
		disk := v.crash(t, home)
		id := payCents(t, ctx, alice, bob, 100)
		requireStage(t, ctx, bob, id, fastpay.StageCertified)
		waitBlocks(t, ctx, bob, 12)
		require.Equal(t, fastpay.StageCertified, stage(bob, id))
		for _, p := range v.validators() {
			require.Zero(t, submissions(t, p), p.Name)
		}
		v.restart(t, home, disk)
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		require.Positive(t, submissions(t, v.Peer(home)))
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 14 * testnet.Dollar, "bob": 6 * testnet.Dollar})
		v.requireSound(t)
	})
}
