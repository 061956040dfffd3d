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

// A payment without dependencies settles when Alice submits it, and the scene reports that. She has no money left in
// this case.
func TestTakeBackReportsTheVaultsResponse(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			takingBack(cfg)
			cfg.Clients[0].Balance, cfg.Clients[1].Balance = testnet.HopAmount, testnet.HopAmount
		})
		defer v.close(t)
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		require.Contains(t, res.Attempts[2].Became, "the vault settled it")
		require.NoError(t, v.RenewPayer(ctx))
	})
}

// Alice's wallet recognizes the scene's conflicting payment as her own. It attributes any other unknown payment to
// another signer.
func TestTakeBackIsNotASecondSigner(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, takingBack)
		defer v.close(t)
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		wallet := v.Peer("alice").Client
		require.NoError(t, v.RenewPayer(ctx)) // with a new account, the wallet queries the validators again
		_, found := wallet.Rival(wallet.Address())
		require.False(t, found)

		thief := v.manualPayer(t, "alice")
		first, err := wallet.QC(res.Hops[0].ID)
		require.NoError(t, err)
		other := thief.sign(t, thief.after(first.Tx(), common.Address{1}, 1))
		require.NoError(t, wallet.Replica().GossipPayment(v.Peer("dave").Node.ID(), fastpay.Payment{Tx: other}))
		id, _ := wallet.Rival(wallet.Address())
		require.Equal(t, other.ID(), id)
	})
}
