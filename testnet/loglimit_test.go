//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/nodetest"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/rpc"
)

// Every peer continues after a block that has more logs than its node returns for one query.
func TestBlockExceedsTheNodesLogLimit(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.Lane = lane
			cfg.DialEmbedded = func(_ string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
				return tempo.NewInProcess(nodetest.LimitLogs(chain.Handler(), 4), rpc.DialInProc(rpc.NewServer()), options)
			}
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		var last fastpay.ID
		for range 10 {
			last = pay(t, ctx, alice, bob, 1)
		}
		for _, p := range v.Peers {
			if p != carol {
				waitStage(t, ctx, p, last, fastpay.StageFinalized)
			}
		}
		requireStage(t, ctx, carol, pay(t, ctx, bob, carol, 15), fastpay.StageFinalized)
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 5 * testnet.Dollar, "bob": 0, "carol": 20 * testnet.Dollar})
	})
}
