//go:build e2e

package testnet_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// slowSigner delays each batch, so that votes accumulate.
type slowSigner struct{ validator.Signer }

func (s slowSigner) SignBatch(ctx context.Context, committee common.Hash, count int, root common.Hash) ([]byte, error) {
	time.Sleep(5 * time.Millisecond)
	return s.Signer.SignBatch(ctx, committee, count, root)
}

// Three wallets pay each other as fast as they can. Every payment executes exactly once, no account spends more than it
// received (I1), and validators sign batches of several votes.
func TestThreeHundredPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		const perClient = 100
		v := startReady(t, ctx, 53, func(cfg *testnet.Config) {
			cfg.Aggregators = 0
			cfg.EditValidator = func(_ string, c *validator.Config) { c.Signer = slowSigner{c.Signer} }
		})
		defer v.close(t)
		clients := v.Clients()
		paid := make([][]fastpay.ID, len(clients))
		var g errgroup.Group
		for i, from := range clients {
			g.Go(func() error {
				for n := range perClient {
					order := orderOf(clients[(i+1+n%2)%3], 10)
					for {
						id, err := from.Client.Pay(ctx, order)
						if fastpay.Classify(err).Retryable {
							time.Sleep(time.Second)
							continue
						}
						if err != nil {
							return err
						}
						paid[i] = append(paid[i], id)
						break
					}
				}
				return nil
			})
		}
		require.NoError(t, g.Wait())
		want := make(map[string]uint64)
		slots := make(map[string]bool)
		for i, cents := range []uint64{1500, 500, 500} {
			want[clients[i].Name] = cents
		}
		for i, ids := range paid {
			for n, id := range ids {
				for _, p := range []*testnet.Peer{v.Peers[0], clients[i], clients[(i+1+n%2)%3]} {
					waitStage(t, ctx, p, id, fastpay.StageFinalized)
				}
				env := envelopeOf(t, clients[i], id)
				slots[fmt.Sprint(env.Sender, env.Seq)] = true
				want[clients[i].Name] -= 10
				want[clients[(i+1+n%2)%3].Name] += 10
			}
		}
		require.Len(t, slots, 3*perClient, "two payments share a slot")
		for name := range want {
			want[name] *= testnet.Dollar / 100
		}
		v.requireBalances(t, ctx, clients[0], want)
		for _, p := range v.validators() {
			votes, batches := metric(t, p, "allegro_cert_issued_total", nil), histogramCount(t, p, "allegro_validator_batch_votes")
			require.Greater(t, votes, float64(batches), "%s signed every vote by itself", p.Name)
		}
		v.requireSound(t)
	})
}
