//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// A rewind restores the balances, and the next scene starts with the very next block.
func TestRewoundSceneStartsWithTheNextBlock(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(*testnet.Config){"payment": nil, "vault": takingBack} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				v := startReady(t, ctx, 1, edit)
				defer v.close(t)
				_, err := v.Play(ctx, func(testnet.Event) {})
				require.NoError(t, err)
				for range 2 { // the second one finds nothing to do
					require.NoError(t, v.Rewind(ctx))
				}
				for i, a := range testnet.DemoAccounts(v.Network) {
					funds, _, err := v.Peer(a.Name).Client.Funds(ctx, common.HexToAddress(a.Address), testnet.Asset)
					require.NoError(t, err)
					require.Equal(t, []uint64{15, 5, 5}[i]*testnet.Dollar, funds.Spendable.Uint64(), a.Name)
				}
				seen := v.Peer("carol").Replica.BlocksSeen()
				res, err := v.Replay(ctx, func(testnet.Event) {})
				require.NoError(t, err)
				require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
				require.Equal(t, seen[len(seen)-1].Block.Number+1, res.Edge)
			})
		})
	}
}
