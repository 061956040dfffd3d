//go:build e2e

package testnet_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

var spendingSeeds = flag.Uint64("spending-seeds", 6, "number of seeds of TestCertifiedMoneyIsSpendableAtOnce")

// Wallets pass money on as soon as they have its QC, often all that they have. No payment is refused, however slow the
// wallets' chain nodes are, wherever the blocks fall, and even if the payer has only just started.
func TestCertifiedMoneyIsSpendableAtOnce(t *testing.T) {
	t.Parallel()
	for seed := range *spendingSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			inBubble(t, func(t *testing.T, ctx context.Context) { passMoneyAround(t, ctx, seed) })
		})
	}
}

func passMoneyAround(t *testing.T, ctx context.Context, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 2))
	accounts := testnet.SceneAccounts(4)
	delays := make(map[string]time.Duration)
	for _, a := range accounts {
		delays[a.Name] = []time.Duration{0, 30, 200, 500}[random.IntN(4)] * time.Millisecond
	}
	v := startReady(t, ctx, seed, func(cfg *testnet.Config) {
		cfg.Clients, cfg.Aggregators = accounts, 0
		cfg.Lane = []netfile.Lane{netfile.PaymentLane, netfile.VaultLane}[seed%2]
		cfg.EditChain = func(c *devchain.Config) { c.FinalityLag = random.Uint64N(3) }
		cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			return tempo.NewInProcess(delayed(chain.Handler(), delays[name]), chain.Client(), options)
		}
	})
	defer v.close(t)
	t.Log("delays of the nodes:", delays)

	wallets, funds := v.Clients(), make([]uint64, len(accounts))
	for i, a := range accounts {
		funds[i] = a.Balance
	}
	start, from := time.Now(), 0
	for range 24 {
		to := (from + 1 + random.IntN(len(wallets)-1)) % len(wallets)
		amount := funds[from]
		if random.IntN(2) == 0 {
			amount = 1 + random.Uint64N(amount)
		}
		if name := wallets[from].Name; random.IntN(6) == 0 {
			t.Logf("%s: %s restarts", time.Since(start), name)
			require.NoError(t, wallets[from].Stop())
			v.restart(t, name, v.disks[name])
			wallets = v.Clients()
		}
		t.Logf("%s: %s pays %s %d of %d", time.Since(start), wallets[from].Name, wallets[to].Name, amount, funds[from])
		id, err := wallets[from].Client.Pay(ctx, client.Order{
			To: wallets[to].Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(amount), Parents: client.Parents{Auto: true},
		})
		require.NoError(t, err)
		requireStage(t, ctx, wallets[to], id, fastpay.StageCertified)
		funds[from], funds[to] = funds[from]-amount, funds[to]+amount
		if funds[from] == 0 || random.IntN(2) == 0 {
			from = to
		}
		if random.IntN(4) == 0 {
			time.Sleep(time.Duration(random.IntN(4_000)) * time.Millisecond) // in virtual time
		}
	}
}

// Money passes through twelve wallets within one block, while one validator never answers a request for payments. Each
// wallet has to fetch the whole chain before it, and the last one accepts at CERTIFIED.
func TestSilentValidatorDoesNotHoldUpAChainOfPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			inVault(cfg)
			cfg.Manual, cfg.Validators, cfg.Aggregators, cfg.Clients = true, 4, 0, testnet.SceneAccounts(11)
			cfg.EditClient = func(_ string, c *client.Config) { c.Policy = acceptance.Policy{{At: fastpay.StageCertified}} }
		})
		defer v.close(t)
		v.impostor(t, ctx, "grace", func(_ *p2p.Config, r *p2ptest.Recorder) {
			r.SyncBy(func(ctx context.Context, _ p2p.PeerID, _ p2p.SyncRequest) (p2p.SyncResponse, error) {
				<-ctx.Done()
				return p2p.SyncResponse{}, ctx.Err()
			})
		})
		require.NoError(t, v.WaitReady(ctx))
		wallets := v.Clients()
		for i, to := range wallets[1:] {
			hop, cancel := context.WithTimeout(ctx, 3*time.Second) // less than one request to the silent validator
			requireStage(t, hop, to, pay(t, hop, wallets[i], to, 15+5*uint64(i)), fastpay.StageCertified)
			cancel()
		}
		require.Eventually(t, func() bool {
			return metric(t, wallets[len(wallets)-1], "allegro_orders_total", nil) == 1
		}, 3*time.Second, 100*time.Millisecond)
	})
}

// delayed returns a node that answers each request after a delay.
func delayed(node http.Handler, delay time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(delay)
		node.ServeHTTP(w, r)
	})
}
