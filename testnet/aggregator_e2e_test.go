//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// An aggregator that was offline catches up, even if one of the first validators that it queries is unresponsive.
func TestAggregatorCatchesUpFromSeveralValidators(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, four)
		defer v.close(t)
		disk := v.crash(t, "olivia")
		alice, bob := v.Peer("alice"), v.Peer("bob")
		var missed []fastpay.ID
		for range 5 {
			id := pay(t, ctx, alice, bob, 1)
			requireStage(t, ctx, bob, id, fastpay.StageCertified)
			missed = append(missed, id)
		}
		v.net.Host("dave").Kill() // its connections still look open
		require.NoError(t, alice.Stop())
		require.NoError(t, bob.Stop())
		v.restart(t, "olivia", disk)
		for _, id := range missed {
			rec := waitArchived(t, ctx, v.Peer("olivia"), id, fastpay.StageCertified)
			require.NotNil(t, rec.QC)
		}
		require.NoError(t, v.Peer("olivia").Aggregator.Archive().Failed())
		heads := 0
		waitBoard(t, ctx, v.Peer("olivia"), "heads of the validators", func(b *fastpay.Board) bool {
			heads = len(b.Heads(v.Committee().ID()))
			return heads >= 3
		})
	})
}
