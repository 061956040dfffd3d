//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
)

// With fees, each payer also pays its fee and the last payee has the full amount. The balances that wallets derive from
// the logs equal those of the chain.
func TestSceneWithFees(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				fees := netfile.DefaultFees(lane)
				v := startReady(t, ctx, 1, func(cfg *testnet.Config) { cfg.Lane, cfg.Fees, cfg.Aggregators = lane, fees, 0 })
				defer v.close(t)
				res, err := v.Play(ctx, func(testnet.Event) {})
				require.NoError(t, err)
				require.Equal(t, testnet.Pass, res.Verdict, res.Reason)

				fee := fees.Base
				if lane == netfile.PaymentLane {
					fee = fees.Max() // the first payment of a lane
				}
				want := []uint64{5*testnet.Dollar - fee.Uint64(), 5*testnet.Dollar - fee.Uint64(), 15 * testnet.Dollar}
				for i, p := range v.Clients() {
					require.Equal(t, *uint256.NewInt(want[i]), res.Balances[i].Have, p.Name)
					_, err := p.Client.Wait(ctx, res.Hops[min(i, 1)].ID, fastpay.StageFinalized)
					require.NoError(t, err)
					funds, _, err := p.Client.Funds(ctx, p.Client.Address(), testnet.Asset)
					require.NoError(t, err)
					require.Equal(t, want[i], funds.Spendable.Uint64(), p.Name)
				}

				again, err := v.Replay(ctx, func(testnet.Event) {})
				require.NoError(t, err)
				require.Equal(t, testnet.Pass, again.Verdict, again.Reason)
			})
		})
	}
}

func TestSceneInAVersion1Vault(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startVirtual(t, 1, func(cfg *testnet.Config) {
			cfg.Lane, cfg.VaultVersion, cfg.TakeBack, cfg.Aggregators = netfile.VaultLane, vault.V1, true, 0
		})
		defer v.close(t)
		require.Equal(t, 1, v.Committee().VaultVersion())
		require.NoError(t, v.WaitReady(ctx))
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		require.Len(t, res.Attempts, 4)
	})
}

// Tempo's development node shows two blocks at once. Both exist before the first payment, so neither comes before a QC.
func TestSceneStartsAfterTwoBlocksAtOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const blockTime = 500 * time.Millisecond
		v := startVirtual(t, 1, func(cfg *testnet.Config) { cfg.Manual, cfg.BlockTime, cfg.Aggregators = true, blockTime, 0 })
		defer v.close(t)
		mining, stop := context.WithCancel(ctx)
		stopped := make(chan struct{})
		defer func() { stop(); <-stopped }()
		go func() {
			defer close(stopped)
			for i := 0; ; i++ {
				select {
				case <-time.After([]time.Duration{2 * blockTime, time.Millisecond}[i%2]):
					_, err := v.Chain.Mine()
					assert.NoError(t, err)
				case <-mining.Done():
					return
				}
			}
		}()
		require.NoError(t, v.WaitReady(ctx))
		// Start between two pairs.
		require.NoError(t, v.Peer("carol").Replica.Wait(ctx, func(b *fastpay.Board) bool { return b.Latest().Number%2 == 0 }))
		res, err := v.Play(ctx, func(testnet.Event) {})
		require.NoError(t, err)
		require.Equal(t, testnet.Pass, res.Verdict, res.Reason)
		require.Zero(t, res.Edge%2)
	})
}

func TestFeesRequireALaneThatCarriesThem(t *testing.T) {
	for name, change := range map[string]func(*testnet.Config){
		"sub-blocks": func(cfg *testnet.Config) { cfg.Lane = netfile.SubBlockLane },
		"version 1":  func(cfg *testnet.Config) { cfg.Lane, cfg.VaultVersion = netfile.VaultLane, vault.V1 },
	} {
		cfg := testnet.DefaultConfig()
		cfg.Dir, cfg.Fees = "net", netfile.DefaultFees(netfile.VaultLane)
		require.NoError(t, cfg.Validate())
		change(&cfg)
		require.ErrorContains(t, cfg.Validate(), "fees require", name)
	}
}
