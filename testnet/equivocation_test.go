//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// A payer signs two payments for one slot and sends them to different validators. At most one certifies, the proof is
// gossiped to every peer, and only the payer is convicted. The lane continues after the certified payment or, if the
// votes were split, with a restart once both have expired.
func TestSecondPaymentForASlotNeverCertifies(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 3, func(cfg *testnet.Config) {
			attacked(cfg)
			cfg.EditFile = shortLives
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		require.NoError(t, v.Peer("mallory").Stop())
		mallory := v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)

		// Slot 0: one payment has its quorum before the other one is sent.
		toAlice := mallory.sign(t, mallory.envelope(alice.Client.Address(), 5))
		toBob := mallory.sign(t, mallory.envelope(bob.Client.Address(), 5))
		for _, name := range []string{"dave", "edgar", "frank"} {
			hand.vote(t, ctx, name, toAlice)
		}
		requireStage(t, ctx, alice, toAlice.ID(), fastpay.StageCertified)
		waitBoard(t, ctx, v.Peer("grace"), "the QC", func(b *fastpay.Board) bool { _, held := b.QC(toAlice.ID()); return held })
		hand.refused(t, ctx, "grace", fastpay.Equivocation, toBob)
		v.requireConvicted(t, ctx, hand, mallory, 1)
		waitStage(t, ctx, alice, toAlice.ID(), fastpay.StageFinalized)

		// Slot 1: the votes are split.
		split := []*fastpay.Tx{
			mallory.sign(t, mallory.after(toAlice, alice.Client.Address(), 15)), mallory.sign(t, mallory.after(toAlice, bob.Client.Address(), 15)),
		}
		hand.split(t, ctx, split[0], split[1])
		v.requireConvicted(t, ctx, hand, mallory, 2)
		// The payees submitted nothing, and learn from the validators that both payments are rejected.
		waitStage(t, ctx, alice, split[0].ID(), fastpay.StageRejected)
		waitStage(t, ctx, bob, split[1].ID(), fastpay.StageRejected)
		waitStage(t, ctx, alice, split[0].ID(), fastpay.StageExpired)
		waitStage(t, ctx, bob, split[1].ID(), fastpay.StageExpired)

		// A restart releases the slot at the expiry, and not a second earlier.
		restart := mallory.after(toAlice, bob.Client.Address(), 15)
		last := max(split[0].Envelope().ValidBefore, split[1].Envelope().ValidBefore)
		restart.Restart = last - 1
		restart.Prev = mallory.lane().Restart(1, restart.Restart)
		hand.refused(t, ctx, "dave", fastpay.Equivocation, mallory.sign(t, restart))
		restart.Restart = last
		restart.Prev = mallory.lane().Restart(1, restart.Restart)
		lawful := mallory.sign(t, restart)
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, lawful)
		}
		waitStage(t, ctx, bob, lawful.ID(), fastpay.StageFinalized)
		for _, p := range v.Peers {
			if p.Name != "mallory" {
				findStage(t, ctx, p, split[0].ID(), fastpay.StageExpired)
				findStage(t, ctx, p, split[1].ID(), fastpay.StageExpired)
			}
		}
		payCents(t, ctx, alice, bob, 100)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 20 * testnet.Dollar, "bob": 20 * testnet.Dollar, "mallory": 0})
		v.requireSound(t, mallory.address)
	})
}

// requireConvicted waits until every running peer holds the proofs of n offences of a payer, and a stranger has
// received them by gossip.
func (v *virtual) requireConvicted(t *testing.T, ctx context.Context, s *stranger, payer *manualPayer, n int) {
	t.Helper()
	for _, p := range v.Peers {
		if p.Client != nil && p.Client.Address() == payer.address {
			continue // it is not running
		}
		waitBoard(t, ctx, p, "evidence", func(b *fastpay.Board) bool { return len(b.Evidence()) >= n })
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	require.NoError(t, s.received.Await(ctx, func() bool {
		offences := make(map[fastpay.ID]bool)
		for _, e := range s.received.Evidence() {
			if a, _ := e.Payments(); a.Sender() == payer.address {
				offences[e.Key()] = true
			}
		}
		return len(offences) == n
	}))
}

// An honest payer reaches too few validators, so its payment expires. The next payment restarts the lane, certifies and
// executes. The first never executes, and no one is convicted.
func TestUnluckyPayerPaysAgainAfterExpiry(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 4, func(cfg *testnet.Config) {
			four(cfg)
			cfg.EditFile = shortLives
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")

		once := func() (fastpay.ID, bool) {
			id, before, err := alice.Client.PayOnce(ctx, "invoice 7", client.Order{
				To: bob.Client.Address(), Asset: testnet.Asset, Amount: *uint256.NewInt(10 * testnet.Dollar), Parents: client.Parents{Auto: true},
			})
			require.NoError(t, err)
			return id, before
		}
		frank, grace := v.crash(t, "frank"), v.crash(t, "grace")
		lost, _ := once()
		waitStage(t, ctx, bob, lost, fastpay.StageAccepted)
		same, before := once()
		require.True(t, before)
		require.Equal(t, lost, same, "nothing else is signed while the payment may still certify")
		waitStage(t, ctx, alice, lost, fastpay.StageExpired)
		v.restart(t, "frank", frank)
		v.restart(t, "grace", grace)
		require.NoError(t, v.WaitReady(ctx))

		again, before := once()
		require.False(t, before, "an expired payment is made again")
		var env fastpay.Envelope
		alice.Replica.Read(func(b *fastpay.Board) {
			tx, _ := b.Tx(again)
			env = tx.Envelope()
		})
		require.Zero(t, env.Seq, "the slot that was released is used again")
		require.NotZero(t, env.Restart)
		require.Equal(t, env.Lane().Restart(0, env.Restart), env.Prev)
		waitStage(t, ctx, bob, again, fastpay.StageFinalized)
		require.Equal(t, fastpay.StageExpired, stage(bob, lost), "a later payment in its slot does not change its stage")
		next := pay(t, ctx, alice, bob, 1)
		waitStage(t, ctx, bob, next, fastpay.StageFinalized)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 4 * testnet.Dollar, "bob": 16 * testnet.Dollar})
		v.requireSound(t)
	})
}
