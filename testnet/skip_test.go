//go:build e2e

package testnet_test

import (
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

const skippedBlocks = "allegro_chain_skipped_blocks_total"

// loseNodes makes the nodes of some peers fail while down is set. Blocks take 100 ms, so that an outage soon misses many.
func loseNodes(cfg *testnet.Config, down *atomic.Bool, names ...string) {
	cfg.Aggregators, cfg.BlockTime = 0, 100*time.Millisecond
	cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
		node := delayed(chain.Handler(), 10*time.Millisecond)
		return tempo.NewInProcess(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if down.Load() && slices.Contains(names, name) {
				http.Error(w, "no route to the node", http.StatusBadGateway)
				return
			}
			node.ServeHTTP(w, r)
		}), rpc.DialInProc(rpc.NewServer()), options) // no subscriptions
	}
}

// A running shop loses its node for hundreds of blocks. It then skips them, and still books and spends what they contain. A
// validator reads them all.
func TestWalletSkipsALongOutage(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		var down atomic.Bool
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.Lane = lane
			loseNodes(cfg, &down, "bob", "dave")
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		waitStage(t, ctx, bob, pay(t, ctx, alice, bob, 1), fastpay.StageFinalized)
		waitStage(t, ctx, bob, pay(t, ctx, bob, carol, 2), fastpay.StageFinalized)

		down.Store(true)
		incoming, outgoing := pay(t, ctx, alice, bob, 10), pay(t, ctx, bob, carol, 3)
		exchange := testnet.FaucetHolder().Key
		v.foreign(t, ctx, &manualPayer{exchange, crypto.PubkeyToAddress(exchange.PublicKey), v.rules(t), v}, ownKey, 0, bob.Client.Address(), 7)
		waitBlocks(t, ctx, alice, 300)
		down.Store(false)

		back := time.Now()
		waitStage(t, ctx, bob, incoming, fastpay.StageFinalized)
		waitStage(t, ctx, bob, outgoing, fastpay.StageFinalized)
		require.Less(t, time.Since(back), 3*time.Second) // in virtual time
		require.GreaterOrEqual(t, metric(t, bob, skippedBlocks, nil), 290.0)
		everything := orderOf(carol, 1_100)
		everything.Parents = client.Parents{} // it needs the balance that Bob reads again
		id, err := bob.Client.Pay(ctx, everything)
		require.NoError(t, err)
		waitStage(t, ctx, v.Peer("dave"), id, fastpay.StageFinalized)
		require.ElementsMatch(t, []uint64{1 * testnet.Dollar, 10 * testnet.Dollar, 7 * testnet.Dollar}, orderAmounts(t, ctx, bob))
		require.Zero(t, v.total(t, skippedBlocks, nil))
	})
}

// A shop accepts a payment while its node is down. The first blocks that it reads afterwards do not contain the payment, which
// is no reason to pay for its settlement.
func TestPayeeIsIdleWhileItCatchesUp(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		var down atomic.Bool
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			loseNodes(cfg, &down, "bob")
			cfg.Lane, cfg.BlockTime = lane, time.Second
			cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitStage(t, ctx, bob, pay(t, ctx, alice, bob, 1), fastpay.StageFinalized)

		down.Store(true)
		waitBlocks(t, ctx, alice, 100)
		id := pay(t, ctx, alice, bob, 1)
		require.True(t, acceptsWithin(t, bob, id, time.Second))
		waitBlocks(t, ctx, alice, 70)
		down.Store(false)

		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		waitBlocks(t, ctx, bob, 5)
		require.Zero(t, metric(t, bob, skippedBlocks, nil))
		require.Zero(t, metric(t, bob, metricPushed, nil)+metric(t, bob, metricSelfFees, nil))
		require.Zero(t, metric(t, bob, "allegro_chain_rpc_requests_total", prometheus.Labels{"method": "eth_sendRawTransaction"}))
	})
}

// While no validator reaches its node, Alice moves her money away, and the nodes prune that block. They then return no logs
// for it and no error. The validators must not vote on the balance that they had cached.
func TestPrunedBlocksLeaveNoStaleBalance(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const kept = 64
		var down atomic.Bool
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.EditChain = func(c *devchain.Config) { c.KeepReceipts = kept }
			loseNodes(cfg, &down, "dave", "edgar", "bob")
		})
		defer v.close(t)
		bob, carol, alice := v.Peer("bob"), v.Peer("carol"), v.manualPayer(t, "alice")
		paid := pay(t, ctx, v.Peer("alice"), carol, 1)
		for _, p := range append(v.validators(), bob) {
			findStage(t, ctx, p, paid, fastpay.StageFinalized)
		}
		tx, _ := carol.Replica.Tx(paid)
		require.NoError(t, v.Peer("alice").Stop())
		_, _, err := bob.Client.Funds(ctx, bob.Client.Address(), testnet.Asset) // Bob caches his balance too
		require.NoError(t, err)

		down.Store(true)
		v.foreign(t, ctx, alice, ownKey, 0, bob.Client.Address(), 14)
		waitBlocks(t, ctx, carol, 2*kept)
		down.Store(false)
		height := v.Chain.Height()

		s := v.stranger(t, ctx, "mallory", nil)
		for _, p := range v.validators() {
			require.Eventually(t, func() bool { return metric(t, p, "allegro_validator_pinned_height", nil) >= float64(height) }, time.Minute, time.Second)
			s.refused(t, ctx, p.Name, fastpay.InsufficientFunds, alice.sign(t, alice.after(tx, carol.Client.Address(), 10)))
		}
		waitBoard(t, ctx, bob, "the end of the outage", func(b *fastpay.Board) bool { return b.Finalized().Number >= height })
		waitStage(t, ctx, carol, pay(t, ctx, bob, carol, 19), fastpay.StageFinalized)
		require.Equal(t, health.Degraded, conditionOf(t, bob, "transfers").Severity, "the transfer is missing from Bob's orders")
	})
}
