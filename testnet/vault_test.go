package testnet_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
)

// inVault puts a network's money into a vault.
func inVault(cfg *testnet.Config) { cfg.Lane = netfile.VaultLane }

// In a vault both payments are certified before the next block and included in it, even if the chain first executes
// every attempt of Alice to take the money back.
func TestSceneInAVault(t *testing.T) {
	t.Parallel()
	forSeeds(t, func(t *testing.T, ctx context.Context, seed uint64) {
		v := startReady(t, ctx, seed, func(cfg *testnet.Config) {
			inVault(cfg)
			cfg.TakeBack = seed%2 == 0
		})
		defer v.close(t)
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Empty(t, res.Reason)
		for _, b := range res.Balances {
			require.Equal(t, b.Want.Dec(), b.Have.Dec(), b.Name)
		}
		for _, hop := range res.Hops {
			require.Equal(t, res.Edge, hop.HeightAtQC, hop.Name)
			require.Equal(t, res.Edge+1, hop.Included, hop.Name)
		}
		for _, a := range res.Attempts {
			require.True(t, a.Ahead, "%s: %s", a.How, a.Became)
		}
		require.Equal(t, seed%2 == 0, len(res.Attempts) > 0)
	})
}

func TestVaultOpensWithAnEmptyAccount(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) { inVault(cfg); cfg.Clients[1].Balance = 0 })
		defer v.close(t)
		bob := v.Peer("bob")
		balance, _, err := bob.Balance(ctx, bob.Client.Address())
		require.NoError(t, err)
		require.True(t, balance.IsZero())
	})
}
