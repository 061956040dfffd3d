//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// An account pays again after every node has pruned its last payment and every validator has restarted. The validators
// find that payment in their own stores, and all vote.
func TestPayersGoOnWhereNodesPruneReceipts(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const kept = 4
		v := startReady(t, ctx, 61, func(cfg *testnet.Config) {
			cfg.EditChain = func(c *devchain.Config) { c.KeepReceipts = kept }
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitStage(t, ctx, bob, payCents(t, ctx, alice, bob, 100), fastpay.StageFinalized)
		waitBlocks(t, ctx, bob, 3*kept)
		for _, p := range v.validators() {
			require.NoError(t, p.Stop())
			v.restart(t, p.Name, v.disks[p.Name])
		}
		require.NoError(t, v.WaitReady(ctx))
		again := payCents(t, ctx, alice, bob, 100)
		waitStage(t, ctx, bob, again, fastpay.StageFinalized)
		waitBoard(t, ctx, bob, "the vote of every validator", func(b *fastpay.Board) bool {
			return len(b.Certificates(again)) == v.Committee().Len()
		})
		require.Equal(t, health.Degraded, conditionOf(t, v.Peer("dave"), "history").Severity, "the peer reports the pruned receipts")
	})
}
