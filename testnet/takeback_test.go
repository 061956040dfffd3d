package testnet_test

import (
	"context"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
)

func takingBack(cfg *testnet.Config) {
	inVault(cfg)
	cfg.TakeBack = true
}

// A payment that needs no other one is settled when Alice hands it in, and the scene says so. She has nothing left here.
func TestTakeBackTellsWhatTheVaultDid(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startVirtual(t, 1, func(cfg *testnet.Config) {
			takingBack(cfg)
			cfg.Clients[0].Balance, cfg.Clients[1].Balance = testnet.HopAmount, testnet.HopAmount
		})
		defer v.close(t)
		require.NoError(t, v.WaitReady(ctx))
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		require.Contains(t, res.Attempts[2].Became, "the vault settled it")
		require.NoError(t, v.RenewPayer(ctx))
	})
}

// Alice's wallet knows the second payment of the scene as hers. It takes any other one for a rival's.
func TestTakeBackIsNoRival(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startVirtual(t, 1, takingBack)
		defer v.close(t)
		require.NoError(t, v.WaitReady(ctx))
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		wallet := v.Peer("alice").Client
		require.NoError(t, v.RenewPayer(ctx)) // with a new account the wallet asks validators again for what they hold
		_, found := wallet.Rival(wallet.Address())
		require.False(t, found)

		thief := v.hand(t, "alice")
		first, err := wallet.QC(res.Hops[0].ID)
		require.NoError(t, err)
		other := thief.signFree(t, thief.after(first.Tx(), common.Address{1}, 1))
		require.NoError(t, wallet.Replica().GossipPayment(v.Peer("dave").Node.ID(), fastpay.Payment{Tx: other}))
		id, _ := wallet.Rival(wallet.Address())
		require.Equal(t, other.ID(), id)
	})
}
