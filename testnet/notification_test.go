//go:build e2e

package testnet_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/testnet/internal/narrow"
	"github.com/stretchr/testify/require"
)

var notificationSeeds = flag.Uint64("notification-seeds", 6, "number of seeds of TestCoveredPaymentIsAcceptedBeforeTheBlock")

// Wallets with ample balances pay each other, and blocks fall between the payments. Whoever the payer has paid before, and
// whether those payments are pending, executed or final, the payee accepts without a further block.
func TestCoveredPaymentIsAcceptedBeforeTheBlock(t *testing.T) {
	t.Parallel()
	for seed := range *notificationSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			for _, narrowed := range []bool{false, true} {
				inBubble(t, func(t *testing.T, ctx context.Context) { payBetweenBlocks(t, ctx, seed, narrowed) })
			}
		})
	}
}

func payBetweenBlocks(t *testing.T, ctx context.Context, seed uint64, narrowed bool) {
	random := rand.New(rand.NewPCG(seed, 3))
	lane, lag := []netfile.Lane{netfile.PaymentLane, netfile.VaultLane}[seed%2], (seed+1)%3
	accounts, delays := testnet.SceneAccounts(4), make(map[string]time.Duration)
	for _, a := range accounts {
		delays[a.Name] = []time.Duration{0, 0, 30, 100}[random.IntN(4)] * time.Millisecond
	}
	v := startReady(t, ctx, seed, func(cfg *testnet.Config) {
		cfg.Manual, cfg.Clients, cfg.Aggregators, cfg.Lane = true, accounts, 0, lane
		if random.IntN(2) == 0 {
			cfg.Fees = netfile.DefaultFees(lane)
		}
		cfg.EditChain = func(c *devchain.Config) { c.FinalityLag = lag }
		cfg.EditClient = func(_ string, c *client.Config) {
			c.Policy = acceptance.Policy{{At: fastpay.StageCertified}}
			if narrowed {
				c.Follower = narrow.Often(c.Follower.(*peer.Follower))
			}
		}
		cfg.DialEmbedded = func(name string, chain *devchain.Chain, options tempo.Options) *tempo.Chain {
			return tempo.NewInProcess(delayed(chain.Handler(), delays[name]), chain.Client(), options)
		}
	})
	defer v.close(t)
	t.Log(lane, "finality lag", lag, "delays of the nodes", delays, "narrowed", narrowed)

	for range 30 {
		wallets := v.Clients()
		from := random.IntN(2) // few payers, so that their lanes are busy
		payer, payee := wallets[from], wallets[(from+1+random.IntN(len(wallets)-1))%len(wallets)]
		if random.IntN(10) == 0 {
			t.Log(payee.Name, "restarts")
			require.NoError(t, payee.Stop())
			v.restart(t, payee.Name, v.disks[payee.Name])
			payee = v.Peer(payee.Name)
		}
		t.Log(payer.Name, "pays", payee.Name)
		id := payNow(t, ctx, payer, payee, 1)
		if !acceptsWithin(t, payee, id, 3*time.Second) {
			order, _, err := payee.Client.Orders().Show(id)
			require.NoError(t, err)
			t.Fatalf("the payment waits at %s: %s", order.Stage, order.Decision.Reason)
		}
		for random.IntN(2) == 0 {
			time.Sleep(time.Second) // in virtual time
			_, err := v.Chain.Mine()
			require.NoError(t, err)
			t.Log("block", v.Chain.Height())
			time.Sleep(time.Duration(random.IntN(1_000)) * time.Millisecond)
		}
	}
}
