package testnet_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/stretchr/testify/require"
)

// withManyAccounts gives each client ten accounts.
func withManyAccounts(cfg *testnet.Config) { cfg.MoreAccounts = 9 }

// payBurst makes each of Alice's accounts pay Bob ten times, over a link on which a QC takes half a second or more. It returns
// the payments, and the highest number of them that had no QC at the same time.
func payBurst(t *testing.T, ctx context.Context, v *virtual) (ids []fastpay.ID, mostInFlight int) {
	t.Helper()
	alice := v.Peer("alice")
	v.net.Host("alice").Degrade(250*time.Millisecond, 0)
	order := orderOf(v.Peer("bob"), 1)
	for _, order.From = range slices.Repeat(alice.Client.Accounts(), 10) {
		id, err := alice.Client.Pay(ctx, order)
		require.NoError(t, err)
		ids = append(ids, id)
		inFlight := 0
		alice.Client.Replica().Read(func(b *fastpay.Board) {
			for _, id := range ids {
				if b.Stage(id).Rank() < fastpay.StageCertified.Rank() {
					inFlight++
				}
			}
		})
		mostInFlight = max(mostInFlight, inFlight)
	}
	return ids, mostInFlight
}

// A wallet that pays faster than the validators certify keeps the excess to itself, and every payment still settles.
func TestBurstWaitsInTheWallet(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, withManyAccounts)
		defer v.close(t)
		ids, mostInFlight := payBurst(t, ctx, v)
		require.LessOrEqual(t, mostInFlight, 66, "33, and as many again after their QCs")
		require.Positive(t, metric(t, v.Peer("alice"), "allegro_client_throttled_seconds_total", nil))
		for _, id := range ids {
			requireStage(t, ctx, v.Peer("bob"), id, fastpay.StageIncluded)
		}
	})
}
