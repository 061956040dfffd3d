//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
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
	forLanes(t, serveCustomers)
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

	// Each block advances the earlier groups by one stage. The fourth group has no history.
	for group := range 3 {
		var ids []fastpay.ID
		for i := group; i < len(customers); i += 4 {
			ids = append(ids, payAs(t, ctx, wallet, customers[i], v.Peer("carol")))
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
		payAs(t, ctx, wallet, customer, shop)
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

// payAs pays one unit from one of a wallet's accounts.
func payAs(t *testing.T, ctx context.Context, wallet *testnet.Peer, account *ecdsa.PrivateKey, to *testnet.Peer) fastpay.ID {
	id, err := wallet.Client.Pay(ctx, client.Order{
		From: crypto.PubkeyToAddress(account.PublicKey), To: to.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1),
	})
	require.NoError(t, err)
	return id
}

// deliveryTimes maps each payment to the time of its first message.
type deliveryTimes struct{ sync.Map }

func (d *deliveryTimes) Deliver(_ context.Context, id fastpay.ID, _ orders.Message) error {
	d.LoadOrStore(id, time.Now())
	return nil
}

// After the QC, a shop waits for no timer. A new customer takes a request to the shop's node, and one with other pending
// payments also a round trip to a validator.
func TestShopIsNotifiedWithoutPauses(t *testing.T) {
	t.Parallel()
	forLanes(t, timeCustomers)
}

func timeCustomers(t *testing.T, ctx context.Context, lane netfile.Lane) {
	const group, roundTrip = 15, 40 * time.Millisecond // the seed determines the round trip
	var customers []*ecdsa.PrivateKey
	var delivered deliveryTimes
	v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.Manual, cfg.MoreAccounts, cfg.Aggregators, cfg.Lane = true, 3*group, 0, lane
		customers = cfg.MoreKeys("alice")
		cfg.EditClient = func(_ string, c *client.Config) {
			c.Policy, c.Deliverer = acceptance.Policy{{At: fastpay.StageCertified}}, &delivered
		}
	})
	defer v.close(t)
	wallet := v.Peer("alice")
	for pending, need := range []time.Duration{0, roundTrip, roundTrip} {
		customers := customers[pending*group:][:group]
		for _, customer := range slices.Repeat(customers, pending) {
			requireStage(t, ctx, wallet, payAs(t, ctx, wallet, customer, v.Peer("carol")), fastpay.StageCertified)
		}
		certified := make(map[fastpay.ID]time.Time)
		for _, customer := range customers {
			id := payAs(t, ctx, wallet, customer, v.Peer("bob"))
			requireStage(t, ctx, wallet, id, fastpay.StageCertified)
			certified[id] = time.Now()
		}
		var delays []time.Duration
		for id, since := range certified {
			var at any
			require.Eventually(t, func() (ok bool) { at, ok = delivered.Load(id); return ok }, time.Second, 10*time.Millisecond)
			delays = append(delays, at.(time.Time).Sub(since))
		}
		slices.Sort(delays)
		require.Less(t, delays[group/2], need+5*time.Millisecond, "with %d pending payments: %v", pending, delays)
	}
}
