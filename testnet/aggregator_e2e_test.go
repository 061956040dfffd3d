//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/testnet"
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

// An aggregator's timestamps stay ahead after a run with a wrong clock. It does not blame the corrected clock for that,
// and it still reports payments that do not settle.
func TestAggregatorAfterAWrongClock(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		skew := 2 * time.Hour
		var open atomic.Bool
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			closeNodes(cfg, &open)
			cfg.EditPeer = func(name string, c *peer.Config) {
				if ahead := skew; name == "olivia" {
					c.Now = func() time.Time { return time.Now().Add(ahead) }
				}
			}
		})
		defer v.close(t)
		id := pay(t, ctx, v.Peer("alice"), v.Peer("bob"), 1)
		waitBlocks(t, ctx, v.Peer("olivia"), 3)
		require.Equal(t, health.Degraded, conditionOf(t, v.Peer("olivia"), "clock").Severity)

		skew = 0
		v.restart(t, "olivia", v.crash(t, "olivia"))
		waitBlocks(t, ctx, v.Peer("olivia"), 6)
		clock := conditionOf(t, v.Peer("olivia"), "clock")
		require.Equal(t, health.Degraded, clock.Severity)
		require.Contains(t, clock.Text, "an earlier run had a wrong clock")

		olivia := v.Peer("olivia")
		waitBlocks(t, ctx, olivia, 20)
		require.NotEqual(t, health.OK, conditionOf(t, olivia, "unsettled").Severity)
		require.Equal(t, id.Hex(), olivia.Replica.Backlog().Oldest)
	})
}

// An aggregator's timestamps ignore a correction of the machine's clock until the next start.
func TestAggregatorThatStartedWithAClockBehind(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.EditPeer = func(name string, c *peer.Config) {
				if name == "olivia" {
					c.Clock = func(_ *replica.Store, now func() time.Time) (func() time.Time, error) {
						return func() time.Time { return now().Add(-time.Hour) }, nil
					}
				}
			}
		})
		defer v.close(t)
		waitBlocks(t, ctx, v.Peer("olivia"), 3)
		clock := conditionOf(t, v.Peer("olivia"), "clock")
		require.Equal(t, health.Degraded, clock.Severity)
		require.Contains(t, clock.Text, "timestamps are 1h0m0s behind")
	})
}
