//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
)

// Bob refuses all transfers to his ordinary account. That blocks no one: Alice's payments, including her payout to him,
// are credited in the vault, and her later payments settle.
func TestVaultPayeeThatRefuses(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 61, inVault)
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		v.refuses(t, ctx, v.manualPayer(t, "bob"), 0, common.Address{})
		waitBlocks(t, ctx, bob, 4)

		out := orderOf(bob, 400)
		out.Payout = true
		first, err := alice.Client.Pay(ctx, out)
		require.NoError(t, err)
		for _, id := range []fastpay.ID{first, payCents(t, ctx, alice, bob, 200), payCents(t, ctx, alice, carol, 100)} {
			findStage(t, ctx, carol, id, fastpay.StageFinalized)
		}
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 8 * testnet.Dollar, "bob": 11 * testnet.Dollar, "carol": 6 * testnet.Dollar})
		findStage(t, ctx, carol, payCents(t, ctx, bob, carol, 1100), fastpay.StageFinalized)
		v.requireSound(t)
	})
}
