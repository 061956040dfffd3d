//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
)

// Alice pays out to a dozen empty accounts at once, which is the most expensive kind of payout. No other payment is
// affected.
func TestVaultManyPayouts(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 63, func(cfg *testnet.Config) {
			inVault(cfg)
			cfg.Clients = testnet.SceneAccounts(12)
			cfg.EditFile = func(f *netfile.File) { testnet.SetMaxLife(f, 5*time.Minute) }
		})
		defer v.close(t)
		all := v.Clients()
		waitBlocks(t, ctx, all[0], 1)
		for _, payee := range all[1:] {
			order := orderOf(payee, 100)
			order.Payout = true
			_, err := all[0].Client.Pay(ctx, order)
			require.NoError(t, err)
		}
		bystander := payCents(t, ctx, all[1], all[2], 100)
		stage, err := all[2].Client.Wait(ctx, bystander, fastpay.StageFinalized)
		require.NoError(t, err)
		require.Equal(t, fastpay.StageFinalized, stage)
	})
}
