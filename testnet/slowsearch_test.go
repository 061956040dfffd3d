//go:build e2e

package testnet_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"sync/atomic"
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
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// stalledSearches makes the peers' nodes leave each search for the logs of an account unanswered, until resume is closed.
type stalledSearches struct {
	account atomic.Pointer[common.Address]
	resume  chan struct{}
	count   atomic.Int32
}

func (s *stalledSearches) dial(_ string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
	node := chain.Handler()
	options.RequestTimeout = time.Hour
	return tempo.NewInProcess(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if s.stalls(body) {
			s.count.Add(1)
			select {
			case <-s.resume:
			case <-r.Context().Done():
			}
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		node.ServeHTTP(w, r)
	}), rpc.DialInProc(rpc.NewServer()), options)
}

func (s *stalledSearches) stalls(request []byte) bool {
	account := s.account.Load()
	return account != nil && bytes.Contains(request, []byte("fromBlock")) && bytes.Contains(request, []byte(common.Bytes2Hex(account[:])))
}

// Bob was offline while Alice paid him. He accepts Carol's payment while he searches for the outcome of Alice's.
func TestPayeeAcceptsDuringASearch(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		var searches stalledSearches
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.Lane, cfg.DialEmbedded = lane, searches.dial
			cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		disk := v.crash(t, "bob")
		requireStage(t, ctx, alice, pay(t, ctx, alice, bob, 1), fastpay.StageFinalized)
		searches.account.Store(new(alice.Client.Address()))
		v.restart(t, "bob", disk)
		require.Eventually(t, func() bool { return searches.count.Load() > 0 }, time.Minute, 10*time.Millisecond)

		bob = v.Peer("bob")
		id := pay(t, ctx, v.Peer("carol"), bob, 1)
		require.True(t, acceptsWithin(t, bob, id, time.Minute))
		require.Equal(t, fastpay.StageCertified, stage(bob, id))
	})
}

// Alice has used her lane without the network, so the validators must search for that transaction before they decide on her
// payment. She keeps submitting it. Carol's first payment does not wait for those searches.
func TestValidatorsVoteDuringASearch(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		searches := stalledSearches{resume: make(chan struct{})}
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) { inAccounts(cfg); cfg.DialEmbedded = searches.dial })
		defer v.close(t)
		alice, bob, manual := v.Peer("alice"), v.Peer("bob"), v.manualPayer(t, "alice")
		v.foreign(t, ctx, manual, manual.lane().NonceKey(v.Committee()), 0, common.Address{1}, 1)
		waitBlocks(t, ctx, alice, 4)
		_, _, err := alice.Balance(ctx, manual.address) // her own node finds the transaction
		require.NoError(t, err)
		searches.account.Store(&manual.address)
		slow := pay(t, ctx, alice, bob, 1)
		waitBlocks(t, ctx, alice, 8)

		requireStage(t, ctx, bob, pay(t, ctx, v.Peer("carol"), bob, 1), fastpay.StageCertified)
		require.EqualValues(t, len(v.validators()), searches.count.Load(), "each validator searches once")
		close(searches.resume)
		requireStage(t, ctx, bob, slow, fastpay.StageFinalized)
	})
}

// Alice has used her lane while an aggregator and Carol were offline. A request for Alice's balance makes each of them search for
// that transaction. Carol pays meanwhile.
func TestPaymentsArePlannedDuringASearch(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"olivia", "carol"} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { planDuringASearch(t, ctx, name) })
		})
	}
}

func planDuringASearch(t *testing.T, ctx context.Context, name string) {
	searches := stalledSearches{resume: make(chan struct{})}
	v := startReady(t, ctx, 1, func(cfg *testnet.Config) { inAccounts(cfg); cfg.Aggregators, cfg.DialEmbedded = 1, searches.dial })
	defer v.close(t)
	alice, bob := v.manualPayer(t, "alice"), v.Peer("bob")
	disk := v.crash(t, name)
	v.foreign(t, ctx, alice, alice.lane().NonceKey(v.Committee()), 0, common.Address{1}, 1)
	waitBlocks(t, ctx, bob, 4)
	searches.account.Store(&alice.address)
	v.restart(t, name, disk)

	carol := v.Peer("carol").Client
	order := client.Order{To: bob.Client.Address(), Asset: alice.lane().Asset, Amount: *uint256.NewInt(1_000_000)}
	balance, plan := carol.Balance, func(ctx context.Context) error {
		_, err := carol.Pay(ctx, order)
		return err
	}
	if a := v.Peer(name).Aggregator; a != nil {
		balance, plan = a.Relay().Funds, func(ctx context.Context) error {
			_, _, err := a.Relay().Plan(ctx, carol.Address(), order)
			return err
		}
	}
	var slow errgroup.Group
	var funds client.Balance
	slow.Go(func() (err error) {
		funds, err = balance(ctx, alice.address, order.Asset)
		return err
	})
	require.Eventually(t, func() bool { return searches.count.Load() > 0 }, time.Minute, 10*time.Millisecond)

	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	assert.NoError(t, plan(limited))
	waitBlocks(t, ctx, bob, 4)
	close(searches.resume)
	require.NoError(t, slow.Wait())
	require.EqualValues(t, 1, funds.Nonce)
}

// Mallory drains her account, so her certified payment reverts. The peers follow the chain while they search for the cause.
func TestPaymentsSettleDuringASearchForAnOutflow(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		searches := stalledSearches{resume: make(chan struct{})}
		v := startReady(t, ctx, 35, func(cfg *testnet.Config) {
			attacked(cfg)
			cfg.DialEmbedded = searches.dial
			cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		})
		defer v.close(t)
		alice, bob, mallory := v.Peer("alice"), v.Peer("bob"), v.manualPayer(t, "mallory")
		waitBlocks(t, ctx, bob, 1)
		searches.account.Store(&mallory.address)
		outflow := v.foreign(t, ctx, mallory, *uint256.NewInt(77), 0, common.Address{1}, 10)
		reverted := pay(t, ctx, v.Peer("mallory"), bob, 15)
		requireStage(t, ctx, bob, reverted, fastpay.StageCertified)
		require.True(t, acceptsWithin(t, bob, reverted, time.Minute))
		require.Eventually(t, func() bool { return searches.count.Load() > 0 }, time.Minute, 10*time.Millisecond)

		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		requireStage(t, limited, bob, pay(t, limited, alice, bob, 1), fastpay.StageFinalized)
		close(searches.resume)
		for _, p := range append(v.validators(), bob) {
			waitStage(t, ctx, p, reverted, fastpay.StageConflicted)
			p.Replica.Read(func(b *fastpay.Board) {
				evidence, _ := b.StageEvidence(reverted)
				require.Equal(t, outflow, evidence.Outflow)
			})
		}
		require.Eventually(t, func() bool {
			order, _, err := bob.Client.Orders().Show(reverted)
			return err == nil && order.State == orders.Reversed
		}, time.Minute, 10*time.Millisecond)
	})
}
