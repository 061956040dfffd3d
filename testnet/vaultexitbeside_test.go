//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
)

// One block contains Alice's exit request and a payment of a cent to her. Every peer that tracked her account sees the
// pending exit.
func TestVaultExitConcurrentWithAPayment(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 62, inVault)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		findStage(t, ctx, bob, payCents(t, ctx, alice, bob, 100), fastpay.StageFinalized)

		waitBlocks(t, ctx, bob, 1)
		cent := payCents(t, ctx, bob, alice, 1)
		hand := v.manualPayer(t, "alice")
		v.call(t, ctx, hand, ownKey, 0, v.Committee().Vault(), vault.V2.EncodeRequestExit(testnet.Asset, hand.address))
		findStage(t, ctx, alice, cent, fastpay.StageFinalized)
		waitBlocks(t, ctx, bob, 4)
		account, _, err := bob.Account(ctx, hand.address)
		require.NoError(t, err)
		require.True(t, account.Exiting, "the chain knows")

		_, err = alice.Client.Pay(ctx, orderOf(bob, 1000))
		require.ErrorIs(t, err, fastpay.InsufficientFunds)
	})
}
