//go:build e2e

package replica_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// All peers of the first release restart on their stores. Their data is intact, no validator contradicts its earlier
// votes, and certified payments settle.
func TestNetworkOfTheFirstReleaseGoesOn(t *testing.T) {
	f := openFormat1(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		time.Sleep(3 * time.Minute) // the chain's last block is from 00:02:00
		chain, stop := f.resume(t, ctx)
		net := p2ptest.NewNet(20 * time.Millisecond)
		network, err := testnet.Start(ctx, f.config(t, chain, net))
		require.NoError(t, err)
		defer func() {
			require.NoError(t, network.Close())
			stop()
			net.Close()
			p2ptest.Settle()
		}()

		alice, bob, olivia := network.Peer("alice").Client, network.Peer("bob").Client, network.Peer("olivia").Aggregator
		sold := func(state orders.State) int {
			list, err := bob.Orders().List(state, 100)
			require.NoError(t, err)
			return len(list)
		}
		require.Equal(t, []int{2, 3}, []int{sold(orders.Accepted), sold(orders.Final)})
		require.Len(t, bob.Requests().List(), 2)
		page, err := olivia.Archive().Records(archive.Filter{Limit: 100})
		require.NoError(t, err)
		require.Len(t, page.Records, len(f.payments))
		for _, p := range f.payments {
			rec, held, err := olivia.Archive().Record(p.ID)
			require.NoError(t, err)
			require.True(t, held)
			require.Equal(t, p.Settled, rec.Final)
			require.Len(t, rec.Certificates, len(p.Signers))
		}

		require.NoError(t, network.WaitReady(ctx))
		for _, p := range f.payments {
			f.requireVotesStand(t, ctx, network, p)
		}
		for _, p := range f.payments {
			if len(p.Signers) == 4 {
				stage, err := alice.Wait(ctx, p.ID, fastpay.StageFinalized)
				require.NoError(t, err)
				require.Equal(t, fastpay.StageFinalized, stage)
			}
		}
		time.Sleep(time.Second) // longer than the interval between scans of the orders
		require.Equal(t, []int{0, 5}, []int{sold(orders.Accepted), sold(orders.Final)})
	})
}

// requireVotesStand resubmits a payment from the first release to each validator, together with a conflicting one. A
// validator that voted for the first must repeat its vote and reject the second.
func (f *format1) requireVotesStand(t *testing.T, ctx context.Context, network *testnet.Network, p payment1) {
	t.Helper()
	from := network.Peer("bob")
	tx, held := from.Replica.Tx(p.ID)
	require.True(t, held)
	env := tx.Envelope()
	env.Note = common.Hash{1}
	var other *fastpay.Tx
	for _, name := range []string{"alice", "bob", "carol"} {
		if key := f.account(t, name); crypto.PubkeyToAddress(key.PublicKey) == env.Sender {
			var err error
			other, err = f.rules.SignTx(env, key)
			require.NoError(t, err)
		}
	}
	for i := range f.rules.Committees()[0].Len() {
		name := f.file.MemberName(env.CommitteeID, i)
		results, err := from.Node.Submit(ctx, network.Peer(name).Node.ID(), []fastpay.Payment{{Tx: tx}, {Tx: other}})
		require.NoError(t, err)
		require.Equal(t, slices.Contains(p.Signers, i), results[0].Certificate != nil, "%s and %s", name, p.ID)
		require.Nil(t, results[1].Certificate, "%s voted against its vote for %s", name, p.ID)
		if !p.Settled {
			require.Equal(t, fastpay.Equivocation, results[1].Reject.Code, results[1].Reject.Text)
		}
	}
}

// resume restarts the chain at its last block.
func (f *format1) resume(t *testing.T, ctx context.Context) (chain *devchain.Chain, stop func()) {
	t.Helper()
	cfg := devchain.DefaultConfig()
	cfg.BlockTime, cfg.BaseFee, cfg.Dir = 30*time.Second, testnet.BaseFee, f.chain
	chain, err := devchain.New(cfg)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- chain.Run(ctx) }()
	return chain, func() {
		cancel()
		require.NoError(t, <-done)
		require.NoError(t, chain.Close())
	}
}

// config returns the network with its stores and its chain.
func (f *format1) config(t *testing.T, chain *devchain.Chain, net *p2ptest.Net) testnet.Config {
	follow := func() (*tempo.Chain, *tempo.Follower) {
		node := tempo.New(chain.Client(), tempo.Options{Now: time.Now})
		t.Cleanup(node.Close)
		follower, err := tempo.NewFollower(node, tempo.FollowerConfig{
			Tokens: []common.Address{testnet.Asset}, Finality: tempo.Finalized, Jitter: func() float64 { return 0 },
		})
		require.NoError(t, err)
		return node, follower
	}
	cfg := testnet.DefaultConfig()
	cfg.Validators, cfg.Clients, cfg.BlockTime, cfg.Dir = 4, testnet.SceneAccounts(2), 30*time.Second, "/net"
	cfg.FS = func(name string) vfs.FS { return f.disks[name] }
	cfg.Place = func(name string, cfg *p2p.Config) { net.Host(name).Configure(cfg) }
	cfg.Addresses = func(name string) []string { return []string{net.Host(name).Addr()} }
	cfg.EditFile = func(file *netfile.File) { *file = *f.file }
	cfg.EditValidator = func(_ string, cfg *validator.Config) { cfg.Chain, cfg.Follower = follow() }
	cfg.EditClient = func(_ string, cfg *client.Config) { cfg.Chain, cfg.Follower = follow() }
	cfg.EditAggregator = func(_ string, cfg *aggregator.Config) { cfg.Chain, cfg.Follower = follow() }
	return cfg
}
