//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/testnet"
)

// Each scene costs Alice her account. She continues with a new one, also after a scene that was aborted after her exit,
// and every scene ends with the same balances.
func TestTakeBackCanBePlayedAgain(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, takingBack)
		defer v.close(t)
		short, breakOff := context.WithCancel(ctx)
		defer breakOff()
		res, err := v.Replay(short, func(e testnet.Event) {
			if e.Kind == testnet.EventTakeBack {
				breakOff()
			}
		})
		require.NoError(t, err)
		require.Equal(t, testnet.Failed, res.Verdict)
		for range 3 {
			res, err := v.Replay(ctx, func(testnet.Event) {})
			require.NoError(t, err)
			require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
			require.Len(t, res.Attempts, 4)
			for i, want := range []string{"it reverted", "it pays out the remaining balance", "the vault skipped it", "EQUIVOCATION"} {
				require.Contains(t, res.Attempts[i].Became, want)
				require.True(t, res.Attempts[i].Ahead, want)
			}
			require.NoError(t, v.RenewPayer(ctx))
			for i, a := range testnet.DemoAccounts(v.Network) {
				account, _, err := v.Peer("carol").Account(ctx, common.HexToAddress(a.Address))
				require.NoError(t, err)
				require.Equal(t, []uint64{5, 5, 15}[i]*testnet.Dollar, account.Balance.Uint64(), a.Name)
				require.False(t, account.Exiting, a.Name)
			}
		}
		alices := v.Peer("alice").Client.Accounts()
		require.Len(t, alices, 5)
		for _, former := range alices[:4] {
			account, _, err := v.Peer("carol").Account(ctx, former)
			require.NoError(t, err)
			require.True(t, account.Exiting)
			require.EqualValues(t, 5*testnet.Dollar, account.Balance.Uint64())
		}
	})
}

// The batches wait for a slow Alice, even until they offer a higher tip than she does, but not forever.
func TestListsWaitForTheTakeBack(t *testing.T) {
	t.Parallel()
	for delay, ahead := range map[time.Duration]bool{2 * time.Second: true, 12 * time.Second: true, 30 * time.Second: false} {
		inBubble(t, func(t *testing.T, ctx context.Context) {
			v := startReady(t, ctx, 1, func(cfg *testnet.Config) { takingBack(cfg); cfg.BlockTime = time.Second })
			defer v.close(t)
			res, err := v.Play(ctx, func(e testnet.Event) {
				if e.Kind == testnet.EventVerified {
					time.Sleep(delay)
				}
			})
			require.NoError(t, err)
			require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
			require.Len(t, res.Attempts, 4)
			for _, a := range res.Attempts {
				require.Equal(t, ahead, a.Ahead, "%s after %s", a.How, delay)
				require.Greater(t, a.Included, res.Edge+1, "blocks do not wait")
			}
		})
	}
}
