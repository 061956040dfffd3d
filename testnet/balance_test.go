package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// Each vault call is in effect when it returns. After each, the owner, another wallet and the aggregator report the same
// balance.
func TestBalancesAgreeInAVault(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			inVault(cfg)
			cfg.Fees = fastpay.Fees{Base: *uint256.NewInt(1_000), Surcharge: *uint256.NewInt(2_000)}
		})
		defer v.close(t)
		alice, bob, asset := v.Peer("alice"), v.Peer("bob"), v.File().Assets[0]
		owner := bob.Client.Address()
		agreed := func() document.Balance {
			t.Helper()
			describe := func(b client.Balance, err error) document.Balance {
				require.NoError(t, err)
				return document.BalanceOf(owner, &asset, &b.Funds, b.Block.Number)
			}
			own := describe(bob.Client.Balance(ctx, owner, testnet.Asset))
			require.Equal(t, own, describe(v.Peer("carol").Client.Balance(ctx, owner, testnet.Asset)))
			require.Equal(t, own, describe(v.Peer("olivia").Aggregator.Relay().Funds(ctx, owner, testnet.Asset)))
			return own
		}
		requireStage(t, ctx, bob, pay(t, ctx, alice, bob, 2), fastpay.StageCertified)
		require.Equal(t, "2000000", agreed().CertifiedIn)

		id, err := vault.Withdraw(ctx, bob.Client, v.rules(t), owner, testnet.Asset, nil)
		require.NoError(t, err)
		requireStage(t, ctx, bob, id, fastpay.StageCertified)
		pending := agreed()
		require.Equal(t, []string{"7000000", "0", "0"}, []string{pending.CertifiedOut, pending.Spendable, pending.Outside})
		requireStage(t, ctx, bob, id, fastpay.StageFinalized)
		require.Equal(t, "6997000", agreed().Outside)

		safe, err := bob.Client.Vault(owner)
		require.NoError(t, err)
		_, err = safe.Deposit(ctx, asset, uint256.NewInt(5*testnet.Dollar))
		require.NoError(t, err)
		require.Equal(t, "5000000", agreed().Spendable)
		requireStage(t, ctx, bob, pay(t, ctx, bob, alice, 1), fastpay.StageFinalized)

		_, err = safe.RequestExit(ctx, asset, owner)
		require.NoError(t, err)
		_, err = bob.Client.Pay(ctx, orderOf(alice, 1))
		require.ErrorIs(t, err, fastpay.InsufficientFunds)
		exiting := agreed()
		require.Equal(t, []any{true, "0"}, []any{exiting.Exiting, exiting.Spendable})
	})
}

func TestWalletWithoutAVaultHasNoBalanceOutside(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) { cfg.Lane, cfg.Aggregators = netfile.PaymentLane, 0 })
		defer v.close(t)
		alice := v.Peer("alice").Client
		b, err := alice.Balance(ctx, alice.Address(), testnet.Asset)
		require.NoError(t, err)
		require.Nil(t, b.Outside)
		_, err = alice.Vault(alice.Address())
		require.ErrorIs(t, err, vault.ErrInvalid)
	})
}
