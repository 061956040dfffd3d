//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// sizedNode records the size of a node's largest response. The number of responses depends on the timing of polls.
type sizedNode struct {
	node http.Handler

	mu      sync.Mutex
	largest int
}

type sizedWriter struct {
	http.ResponseWriter
	size int
}

func (w *sizedWriter) Write(p []byte) (int, error) {
	w.size += len(p)
	return w.ResponseWriter.Write(p)
}

func (n *sizedNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	sized := &sizedWriter{ResponseWriter: w}
	n.node.ServeHTTP(sized, r)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.largest = max(n.largest, sized.size)
}

// take returns the largest size since the last call.
func (n *sizedNode) take() (size int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	size, n.largest = n.largest, 0
	return size
}

// Alice's accounts pay Bob 300 times in each block. After the first, Carol reads none of these payments. She still accepts a
// payment from one of the accounts before its block, and can then spend exactly her balance.
func TestWalletsReadsDoNotGrowWithTheNetwork(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { standBy(t, ctx, lane) })
		})
	}
}

func standBy(t *testing.T, ctx context.Context, lane netfile.Lane) {
	var keys []*ecdsa.PrivateKey
	var carols sizedNode
	v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.Manual, cfg.Lane, cfg.Aggregators, cfg.MoreAccounts = true, lane, 0, 15
		keys = cfg.MoreKeys("alice")
		cfg.EditChain = func(c *devchain.Config) { c.FinalityLag = 1 }
		cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			if name != "carol" {
				return chain.Dial(options)
			}
			carols.node = chain.Handler()
			return tempo.NewInProcess(&carols, chain.Client(), options)
		}
	})
	defer v.close(t)
	alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
	pay := func(key *ecdsa.PrivateKey, to *testnet.Peer) fastpay.ID {
		order := client.Order{From: crypto.PubkeyToAddress(key.PublicKey), To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1)}
		id, err := alice.Client.Pay(ctx, order)
		require.NoError(t, err)
		return id
	}
	// block returns the size of the largest response to Carol after a block.
	block := func(payments int) int {
		var ids []fastpay.ID
		for i := range payments {
			ids = append(ids, pay(keys[i%len(keys)], bob))
		}
		time.Sleep(3 * time.Second) // in virtual time, for the submissions
		carols.take()
		_, err := v.Chain.Mine()
		require.NoError(t, err)
		time.Sleep(time.Second)
		for _, id := range ids {
			require.Equal(t, fastpay.StageIncluded, stage(bob, id))
		}
		return carols.take()
	}
	payNow(t, ctx, carol, bob, 1) // from here on, she derives her balance from logs
	block(len(keys))
	require.Greater(t, block(300), 300*600, "a log for each payment")
	require.Less(t, block(300), 300*30, "neither a log nor a hash for each payment")

	require.True(t, acceptsWithin(t, carol, pay(keys[0], carol), time.Second))
	payNow(t, ctx, carol, bob, 1)
	block(0)
	block(0)
	all := orderOf(bob, 498)
	all.Amount.AddUint64(&all.Amount, 2)
	_, err := carol.Client.Pay(ctx, all)
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	all.Amount.SubUint64(&all.Amount, 1)
	id, err := carol.Client.Pay(ctx, all)
	require.NoError(t, err)
	requireStage(t, ctx, bob, id, fastpay.StageCertified)
}
