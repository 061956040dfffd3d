//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/stretchr/testify/require"
)

func (m *powerSwitch) off() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.on = make(chan struct{})
}

// All validators' nodes are off for twelve blocks. Payments that the pinned snapshot can decide still certify. The
// others are refused temporarily, and certify when the nodes return. All then settle despite a low limit per payer,
// because failed attempts do not count.
func TestPaymentsDuringAChainOutage(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		power := newPowerSwitch(true)
		v := startReady(t, ctx, 20, func(cfg *testnet.Config) {
			four(cfg)
			cfg.Aggregators = 0
			behindSwitch(power)(cfg)
			edit := cfg.EditValidator
			cfg.EditValidator = func(name string, c *validator.Config) {
				edit(name, c)
				c.Settlement.PerPayer = 2
			}
		})
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		waitBlocks(t, ctx, alice, 2)
		time.Sleep(time.Second) // in the middle of a block
		t1 := payCents(t, ctx, alice, bob, 100)
		power.off()
		began := time.Now()
		t2 := payCents(t, ctx, alice, bob, 100)
		t3 := payNow(t, ctx, carol, bob, 100)
		waitBlocks(t, ctx, bob, 12)
		require.GreaterOrEqual(t, time.Since(began), 55*time.Second)
		require.Equal(t, fastpay.StageUnknown, stage(bob, t3), "no validator can read carol's balance")
		carol.Replica.Read(func(b *fastpay.Board) {
			require.Len(t, b.Rejects(t3), 4)
			for _, r := range b.Rejects(t3) {
				require.Equal(t, fastpay.TemporaryUnavailable, r.Code, r.Text)
			}
		})
		require.Equal(t, fastpay.StageCertified, stage(bob, t2))
		power.turnOn()
		for _, id := range []fastpay.ID{t1, t2, t3} {
			waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		}
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 13 * testnet.Dollar, "bob": 8 * testnet.Dollar, "carol": 4 * testnet.Dollar})
		v.requireSound(t)
	})
}
