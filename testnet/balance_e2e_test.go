//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// A wallet holds only its own payments. Money from a payer's other payments, which are in a block that is not final, is
// still part of its balance and can be spent.
func TestMoneyIsSpendableBetweenInclusionAndFinality(t *testing.T) {
	t.Parallel()
	// Each function has Bob pay Carol $2 or $10, and returns the amount.
	for name, receive := range map[string]func(t *testing.T, ctx context.Context, alice, bob, carol *testnet.Peer) uint64{
		"included with its parent": func(t *testing.T, ctx context.Context, alice, bob, carol *testnet.Peer) uint64 {
			requireStage(t, ctx, bob, pay(t, ctx, alice, bob, 10), fastpay.StageCertified)
			waitStage(t, ctx, carol, pay(t, ctx, bob, carol, 10), fastpay.StageIncluded)
			return 10
		},
		"included with its predecessors": func(t *testing.T, ctx context.Context, alice, bob, carol *testnet.Peer) uint64 {
			for range 12 {
				payNow(t, ctx, bob, alice, 1)
			}
			waitStage(t, ctx, carol, pay(t, ctx, bob, carol, 2), fastpay.StageIncluded)
			return 2
		},
		"certified after an included predecessor": func(t *testing.T, ctx context.Context, alice, bob, carol *testnet.Peer) uint64 {
			waitStage(t, ctx, bob, pay(t, ctx, bob, alice, 1), fastpay.StageIncluded)
			waitStage(t, ctx, carol, pay(t, ctx, bob, carol, 2), fastpay.StageCertified)
			return 2
		},
	} {
		t.Run(name, func(t *testing.T) {
			forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
				v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
					kind(cfg)
					cfg.Aggregators = 0
				})
				defer v.close(t)
				alice, carol := v.Peer("alice"), v.Peer("carol")
				dollars := receive(t, ctx, alice, v.Peer("bob"), carol)
				balance, err := carol.Client.Balance(ctx, carol.Client.Address(), testnet.Asset)
				require.NoError(t, err)
				require.Equal(t, dollars*testnet.Dollar, balance.CertifiedIn.Uint64())
				requireStage(t, ctx, carol, pay(t, ctx, carol, alice, 5+dollars), fastpay.StageCertified)
			})
		})
	}
}
