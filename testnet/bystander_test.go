//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"net/http"
	"sync/atomic"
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

// meteredWriter counts the bytes of a response.
type meteredWriter struct {
	http.ResponseWriter
	bytes *atomic.Int64
}

func (w meteredWriter) Write(p []byte) (int, error) {
	w.bytes.Add(int64(len(p)))
	return w.ResponseWriter.Write(p)
}

// Alice's accounts pay Bob 300 times in each block. Carol reads hardly more than in an idle network, accepts a payment from one
// of these accounts before its block, and can then spend exactly her balance.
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
	var received atomic.Int64
	v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.Manual, cfg.Lane, cfg.Aggregators, cfg.MoreAccounts = true, lane, 0, 15
		keys = cfg.MoreKeys("alice")
		cfg.EditChain = func(c *devchain.Config) { c.FinalityLag = 1 }
		cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			return tempo.NewInProcess(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if name == "carol" {
					w = meteredWriter{w, &received}
				}
				chain.Handler().ServeHTTP(w, r)
			}), chain.Client(), options)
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
	// block returns the bytes that Carol receives in the second after a block.
	block := func(payments int) int64 {
		var ids []fastpay.ID
		for i := range payments {
			ids = append(ids, pay(keys[i%len(keys)], bob))
		}
		time.Sleep(3 * time.Second) // in virtual time, for the submissions
		received.Store(0)
		_, err := v.Chain.Mine()
		require.NoError(t, err)
		time.Sleep(time.Second)
		for _, id := range ids {
			require.Equal(t, fastpay.StageIncluded, stage(bob, id))
		}
		return received.Load()
	}
	payNow(t, ctx, carol, bob, 1) // from here on, she derives her balance from logs
	block(len(keys))
	block(0)
	idle, first, second := block(0), block(300), block(300)
	t.Log("bytes when idle:", idle, "after the first busy block:", first, "after the second:", second)
	require.Greater(t, first, 10*idle)
	require.Less(t, second, 2*idle)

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
