//go:build e2e

package onchain_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/testnet"
)

// TestScene plays the demo scene: Alice pays Bob, who pays Carol from that money, and both payments settle with exact
// balances.
func TestScene(t *testing.T) {
	everywhere(t, playScene)
	t.Run("anvil with its own fees and order", func(t *testing.T) {
		t.Parallel()
		playScene(t, onAnvil(anvil.Options{OwnFees: true}))
	})
}

func playScene(t *testing.T, on chain) {
	n := start(t, on, nil)
	res, err := n.Play(n.ctx, func(testnet.Event) {})
	require.NoError(t, err)
	require.NotEqual(t, testnet.Failed, res.Verdict, res.Reason) // a slow machine may see a block first
	for _, hop := range res.Hops {
		require.GreaterOrEqual(t, hop.Stage.Rank(), fastpay.StageIncluded.Rank(), hop.Name)
		evidence := n.waitStage(hop.ID, fastpay.StageFinalized)
		require.Equal(t, fastpay.CauseSettled, evidence.Cause)
		require.Equal(t, hop.ChainTx, evidence.ChainTx)
		require.Equal(t, hop.Included, evidence.Block.Number)
	}
	n.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}

// With fees the scene ends with exact balances too, in ordinary accounts and in a vault.
func TestSceneWithFees(t *testing.T) {
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			t.Parallel()
			n := start(t, t4, func(cfg *testnet.Config) { cfg.Lane, cfg.Fees = lane, netfile.DefaultFees(lane) })
			res, err := n.Play(n.ctx, func(testnet.Event) {})
			require.NoError(t, err)
			require.NotEqual(t, testnet.Failed, res.Verdict, res.Reason)
			for i, hop := range res.Hops {
				require.Equal(t, fastpay.CauseSettled, n.waitStage(hop.ID, fastpay.StageFinalized).Cause)
				require.False(t, hop.Fee.IsZero())
				require.Equal(t, 5*testnet.Dollar-hop.Fee.Uint64(), res.Balances[i].Have.Uint64())
			}
		})
	}
}
