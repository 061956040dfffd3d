//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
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

// 240 customers pay a shop within two seconds. Most have paid someone else before: in a final block, in a block that is not
// final, or since the last block. The chain nodes of the shop and of the validators take 100 ms per request, so any step
// that handles one customer at a time builds a backlog. The shop then spends money that is not on the chain yet.
func TestShopKeepsUpWithManyCustomers(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		t.Run(string(lane), func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(t *testing.T, ctx context.Context) { serveCustomers(t, ctx, lane) })
		})
	}
}

func serveCustomers(t *testing.T, ctx context.Context, lane netfile.Lane) {
	var customers []*ecdsa.PrivateKey
	v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.Manual, cfg.MoreAccounts, cfg.Aggregators, cfg.Lane = true, 240, 0, lane
		customers = cfg.MoreKeys("alice")
		cfg.EditChain = func(c *devchain.Config) { c.FinalityLag = 1 }
		cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			delay := 100 * time.Millisecond
			if name == "alice" { // one wallet stands for all customers
				delay = 0
			}
			return tempo.NewInProcess(delayed(chain.Handler(), delay), chain.Client(), options)
		}
	})
	defer v.close(t)
	wallet, shop := v.Peer("alice"), v.Peer("bob")
	payTo := func(to *testnet.Peer, customer *ecdsa.PrivateKey) fastpay.ID {
		id, err := wallet.Client.Pay(ctx, client.Order{
			From: crypto.PubkeyToAddress(customer.PublicKey), To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1),
		})
		require.NoError(t, err)
		return id
	}

	// Each block advances the earlier groups by one stage. The fourth group has no history.
	for group := range 3 {
		var ids []fastpay.ID
		for i := group; i < len(customers); i += 4 {
			ids = append(ids, payTo(v.Peer("carol"), customers[i]))
		}
		for _, id := range ids {
			requireStage(t, ctx, wallet, id, fastpay.StageCertified)
		}
		if group < 2 {
			time.Sleep(2 * time.Second) // in virtual time, for the validators to submit
			_, err := v.Chain.Mine()
			require.NoError(t, err)
			waitBoard(t, ctx, shop, "the block", func(b *fastpay.Board) bool { return b.Latest().Number == v.Chain.Height() })
		}
	}

	began := time.Now()
	for _, customer := range customers {
		payTo(shop, customer)
	}
	require.Eventually(t, func() bool {
		return metric(t, shop, "allegro_orders_total", nil) == float64(len(customers))
	}, time.Until(began.Add(4*time.Second)), 100*time.Millisecond)

	soon, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	funds, _, err := shop.Client.Funds(soon, shop.Client.Address(), testnet.Asset)
	require.NoError(t, err)
	require.EqualValues(t, len(customers), funds.CertifiedIn.Int64())
	id, err := shop.Client.Pay(soon, client.Order{
		To: wallet.Client.Address(), Asset: testnet.Asset, Amount: *new(uint256.Int).AddUint64(&funds.Confirmed, 2), Parents: client.Parents{Auto: true},
	})
	require.NoError(t, err)
	requireStage(t, soon, shop, id, fastpay.StageCertified)
}
