//go:build e2e

package testnet_test

import (
	"context"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

var missedPerPayer = flag.Int("missed-per-payer", 16, "number of payments of each of the 64 payers in TestCatchUpAfterAnOutage")

// A shop, a validator and an aggregator miss more payments than fit into one sync response. Each of them then fetches most
// payments only once, and the shop accepts them in the order of their lanes.
func TestCatchUpAfterAnOutage(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		accepted := make(chan fastpay.ID, shopCustomers**missedPerPayer)
		v, accounts := startBusyShop(t, ctx, lane, accepted)
		defer v.close(t)
		absent := []string{"bob", "grace", "olivia"}
		for _, name := range absent {
			v.disks[name] = v.crash(t, name)
		}
		missed := payFromEach(t, ctx, v.Peer("alice"), accounts, v.Peer("bob").Client.Address(), *missedPerPayer)

		for _, name := range absent {
			began := time.Now()
			v.restart(t, name, v.disks[name])
			p, lacking := v.Peer(name), slices.Clone(missed)
			waitBoard(t, ctx, p, "the missed payments", func(b *fastpay.Board) bool {
				lacking = slices.DeleteFunc(lacking, b.Proved)
				return len(lacking) == 0
			})
			require.NoError(t, p.Replica.AwaitMembers(ctx, true))
			took := time.Since(began)
			waitBlocks(t, ctx, p, 2)
			copies := metric(t, p, "allegro_sync_items_total", nil) / float64(len(missed))
			t.Logf("%s has caught up after %v, with %.2f copies of each payment", name, took, copies)
			assert.Less(t, copies, 1.5, name)
		}
		requireLaneOrder(t, ctx, v.Peer("bob"), accepted, len(missed))
	})
}

// A shop loses all validators during its catch-up, after a customer has paid again. That payment has executed, but still waits
// for the missed ones.
func TestInterruptedCatchUpKeepsLanesInOrder(t *testing.T) {
	t.Parallel()
	forLanes(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		const missedEach = 16
		accepted := make(chan fastpay.ID, shopCustomers*missedEach+1)
		v, accounts := startBusyShop(t, ctx, lane, accepted)
		defer v.close(t)
		customers, address := v.Peer("alice"), v.Peer("bob").Client.Address()
		require.NoError(t, v.Peer("bob").Stop())
		payFromEach(t, ctx, customers, accounts, address, missedEach)

		v.net.Host("bob").Degrade(300*time.Millisecond, 0)
		v.restart(t, "bob", v.disks["bob"])
		shop := v.Peer("bob")
		_, err := shop.Node.WaitReady(ctx, v.rules(t).Committees()[0].ID())
		require.NoError(t, err)
		id, err := customers.Client.Pay(ctx, client.Order{From: accounts[0], To: address, Asset: testnet.Asset, Amount: *uint256.NewInt(1)})
		require.NoError(t, err)
		waitBoard(t, ctx, shop, "the new payment", func(b *fastpay.Board) bool { return b.Proved(id) && b.Stage(id).Executed() })
		require.True(t, shop.Replica.Behind())
		validators := v.validators()
		for _, p := range validators {
			require.NoError(t, p.Stop())
		}
		waitBlocks(t, ctx, shop, 2)
		v.net.Host("bob").Degrade(0, 0)
		for _, p := range validators {
			v.restart(t, p.Name, v.disks[p.Name])
		}
		requireLaneOrder(t, ctx, shop, accepted, cap(accepted))
	})
}

const shopCustomers = 64

// startBusyShop starts a network of four validators. It returns the accounts of the customers, which belong to the wallet alice.
// The shop bob sends the payments that it accepts to a channel.
func startBusyShop(t *testing.T, ctx context.Context, lane netfile.Lane, accepted chan<- fastpay.ID) (v *virtual, accounts []common.Address) {
	t.Helper()
	v = startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.Validators, cfg.Lane, cfg.BlockTime, cfg.Clients, cfg.MoreAccounts = 4, lane, time.Second, cfg.Clients[:2], shopCustomers
		for _, key := range cfg.MoreKeys("alice") {
			accounts = append(accounts, crypto.PubkeyToAddress(key.PublicKey))
		}
		cfg.EditClient = func(_ string, c *client.Config) {
			c.Deliverer = orders.DelivererFunc(func(_ context.Context, id fastpay.ID, m orders.Message) error {
				if m.Kind == orders.KindAccepted {
					accepted <- id
				}
				return nil
			})
		}
	})
	return v, accounts
}

// requireLaneOrder requires that a shop accepts a number of payments, and those of each customer without a gap from the first on.
func requireLaneOrder(t *testing.T, ctx context.Context, shop *testnet.Peer, accepted <-chan fastpay.ID, payments int) {
	t.Helper()
	next := make(map[common.Address]uint64)
	for range payments {
		select {
		case id := <-accepted:
			rec, known := shop.Replica.Record(id)
			require.True(t, known)
			require.Equal(t, next[rec.Tx.Sender()], rec.Tx.Seq())
			next[rec.Tx.Sender()]++
		case <-ctx.Done():
			t.Fatal("a message is missing")
		}
	}
}

// payFromEach makes each of a wallet's accounts pay a number of times, and returns the payments when all are final.
func payFromEach(t *testing.T, ctx context.Context, wallet *testnet.Peer, accounts []common.Address, to common.Address, times int) []fastpay.ID {
	t.Helper()
	ids := make([]fastpay.ID, times*len(accounts))
	var paying errgroup.Group
	for i, from := range accounts {
		paying.Go(func() (err error) {
			for j := i * times; j < (i+1)*times && err == nil; j++ {
				ids[j], err = wallet.Client.Pay(ctx, client.Order{From: from, To: to, Asset: testnet.Asset, Amount: *uint256.NewInt(1)})
			}
			return err
		})
	}
	require.NoError(t, paying.Wait())
	for _, id := range ids {
		waitStage(t, ctx, wallet, id, fastpay.StageFinalized)
	}
	return ids
}
