//go:build e2e

package testnet_test

import (
	"context"
	"crypto/ecdsa"
	"slices"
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
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// The tests in this file make many payments while a chain node takes slowRequest per request. A step that sends one
// request per payment therefore takes at least twice sharedLimit. All durations are in virtual time.
const (
	manyPayments = 80
	slowRequest  = 200 * time.Millisecond
	sharedLimit  = manyPayments * slowRequest / 2
)

// slowNet is a network in which Alice's wallet has a further account for each payment.
type slowNet struct {
	*virtual
	t        *testing.T
	ctx      context.Context
	accounts []*ecdsa.PrivateKey
}

// startSlowNet starts a slowNet with a block every second. The nodes of the named peers are slow. The caller closes it.
func startSlowNet(t *testing.T, ctx context.Context, edit func(*testnet.Config), slow ...string) *slowNet {
	s := &slowNet{t: t, ctx: ctx}
	s.virtual = startReady(t, ctx, 1, func(cfg *testnet.Config) {
		cfg.MoreAccounts, cfg.Aggregators, cfg.BlockTime = manyPayments, 0, time.Second
		cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			node := chain.Handler()
			if slices.Contains(slow, name) {
				node = delayed(node, slowRequest)
			}
			return tempo.NewInProcess(node, chain.Client(), options)
		}
		edit(cfg)
		s.accounts = cfg.MoreKeys("alice")
	})
	return s
}

// ordersTo returns an order from each account to a wallet.
func (s *slowNet) ordersTo(name string) (orders []client.Order) {
	for _, key := range s.accounts {
		orders = append(orders, client.Order{
			From: crypto.PubkeyToAddress(key.PublicKey), To: s.Peer(name).Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(1),
		})
	}
	return orders
}

// payAll gives all orders to Alice's wallet at once.
func (s *slowNet) payAll(orders []client.Order) []fastpay.ID {
	ids := make([]fastpay.ID, len(orders))
	var calls errgroup.Group
	for i, o := range orders {
		calls.Go(func() (err error) {
			ids[i], err = s.Peer("alice").Client.Pay(s.ctx, o)
			return err
		})
	}
	require.NoError(s.t, calls.Wait())
	return ids
}

// await waits until all payments have reached a stage at a peer.
func (s *slowNet) await(name string, stage fastpay.Stage, ids []fastpay.ID) {
	for _, id := range ids {
		requireStage(s.t, s.ctx, s.Peer(name), id, stage)
	}
}

// promptly fails if step takes longer than sharedLimit.
func (s *slowNet) promptly(step func()) {
	s.t.Helper()
	began := time.Now()
	step()
	require.Less(s.t, time.Since(began), sharedLimit)
}

// One account pays more new payees than its lane holds without a QC. With fees, each payee's account is read too.
func TestPayrollSharesItsReads(t *testing.T) {
	kinds := map[string]func(*testnet.Config){"ordinary with fees": charging, "vault": inVault}
	forKinds(t, kinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startSlowNet(t, ctx, kind, "alice", "dave", "edgar")
		defer s.close(t)
		orders := make([]client.Order, manyPayments)
		for i := range orders {
			orders[i] = client.Order{To: common.Address{0: 9, 19: byte(i)}, Asset: testnet.Asset, Amount: *uint256.NewInt(1)}
		}
		var ids []fastpay.ID
		s.promptly(func() {
			ids = s.payAll(orders)
			s.await("alice", fastpay.StageCertified, ids)
		})
		s.await("alice", fastpay.StageFinalized, ids)
	})
}

func TestAccountsOfAWalletShareTheirReads(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startSlowNet(t, ctx, inAccounts, "alice")
		defer s.close(t)
		s.promptly(func() { s.await("alice", fastpay.StageCertified, s.payAll(s.ordersTo("bob"))) })
	})
}

func TestUsersOfAnAggregatorShareTheirReads(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startSlowNet(t, ctx, func(cfg *testnet.Config) { cfg.Aggregators = 1 }, "olivia")
		defer s.close(t)
		relay := s.Peer("olivia").Aggregator.Relay()
		var calls errgroup.Group
		for _, o := range s.ordersTo("bob") {
			calls.Go(func() error {
				if _, err := relay.Funds(ctx, o.From, o.Asset); err != nil {
					return err
				}
				_, _, err := relay.Plan(ctx, o.From, o)
				return err
			})
		}
		s.promptly(func() { require.NoError(t, calls.Wait()) })
	})
}

// The validators certify the payments and settle none. The wallet pays the fees in the asset, or in a token that the
// network does not list.
func TestPayeeSettlesManyPaymentsAlone(t *testing.T) {
	kinds := map[string]func(*testnet.Config){"listed fee token": inAccounts, "unlisted fee token": unlistedFeeToken}
	forKinds(t, kinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startSlowNet(t, ctx, func(cfg *testnet.Config) {
			kind(cfg)
			closeNodes(cfg, new(atomic.Bool))
		}, "bob")
		defer s.close(t)
		bob := s.Peer("bob")
		ids := s.payAll(s.ordersTo("bob"))
		s.await("bob", fastpay.StageCertified, ids)
		require.Eventually(t, func() bool {
			return metric(t, bob, metricPushed, nil) > 0
		}, time.Minute, time.Second, "the lanes are late")
		for _, name := range []string{"alice", "dave", "edgar"} {
			require.NoError(t, s.Peer(name).Stop())
		}
		s.promptly(func() { s.await("bob", fastpay.StageFinalized, ids) })
		require.Eventually(t, func() bool {
			return metric(t, bob, metricSelfSettled, nil) == manyPayments
		}, sharedLimit, time.Second, "the fees are read together")
	})
}

// unlistedFeeToken makes the chain's fees payable in a token that is not an asset, and gives every account some of it.
func unlistedFeeToken(cfg *testnet.Config) {
	cfg.EditFile = func(f *netfile.File) { f.Fees.FeeToken = netfile.Address(tempo.AlphaUSD) }
	cfg.EditChain = func(chain *devchain.Config) {
		for owner := range chain.Alloc[testnet.Asset] {
			chain.Alloc[tempo.AlphaUSD][owner] = uint256.NewInt(5 * testnet.Dollar)
		}
	}
}

// Dave is down while the payments are certified, and is then the only validator that settles. He has not voted for them,
// and they are not the first of their lanes, so he checks each payer's balance.
func TestValidatorSettlesManyMissedPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		var open atomic.Bool
		open.Store(true)
		s := startSlowNet(t, ctx, func(cfg *testnet.Config) {
			four(cfg)
			editValidators(cfg, func(name string, c *validator.Config) {
				if name != "dave" {
					c.Chain = closedNode{c.Chain.(*tempo.Chain), &open}
				}
			})
		}, "dave")
		defer s.close(t)
		s.await("alice", fastpay.StageFinalized, s.payAll(s.ordersTo("carol")))
		disk := s.crash(t, "dave")
		open.Store(false)
		ids := s.payAll(s.ordersTo("bob"))
		s.await("bob", fastpay.StageCertified, ids)
		for _, p := range s.validators() {
			if p.Name != "dave" {
				require.NoError(t, p.Stop())
			}
		}
		s.restart(t, "dave", disk)
		s.promptly(func() { s.await("bob", fastpay.StageIncluded, ids) })
		require.Zero(t, metric(t, s.Peer("bob"), metricSelfSettled, nil))
	})
}
