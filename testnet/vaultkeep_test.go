//go:build e2e

package testnet_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

var payeePolicies = map[string]acceptance.Policy{"no policy": nil, "at finalized": {{At: fastpay.StageFinalized}}}

// Carol loses power before a block includes Bob's payment to her, which Alice's payment funds. Her disk has both QCs
// when she accepts the payment, or soon after the QC if she waits for a later stage.
func TestVaultPayeeKeepsItsDependencies(t *testing.T) {
	t.Parallel()
	for name, policy := range payeePolicies {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				v := startVirtual(t, 62, func(cfg *testnet.Config) {
					inVault(cfg)
					cfg.EditClient = func(_ string, c *client.Config) { c.Policy = policy }
				})
				defer v.close(t)
				require.NoError(t, v.WaitReady(ctx))
				alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
				waitBlocks(t, ctx, carol, 1)
				height := v.Chain.Height()
				t1 := pay(t, ctx, alice, bob, 10)
				waitBoard(t, ctx, bob, "the QC", func(b *fastpay.Board) bool { return b.Proved(t1) })
				t2 := pay(t, ctx, bob, carol, 12)
				require.Equal(t, policy == nil, acceptsWithin(t, carol, t2, time.Second))
				require.Equal(t, height, v.Chain.Height())
				v.requireOnDisk(t, "carol", t1, t2)
			})
		})
	}
}

// acceptsWithin reports whether a payee accepts a payment within a limit of virtual time.
func acceptsWithin(t *testing.T, payee *testnet.Peer, id fastpay.ID, limit time.Duration) bool {
	t.Helper()
	for began := time.Now(); time.Since(began) < limit; time.Sleep(time.Millisecond) {
		order, _, err := payee.Client.Orders().Show(id)
		require.NoError(t, err)
		if order.State == orders.Accepted {
			return true
		}
	}
	return false
}

// requireOnDisk cuts a client's power, and requires that its store has the QCs while no validator is reachable.
func (v *virtual) requireOnDisk(t *testing.T, name string, ids ...fastpay.ID) {
	t.Helper()
	disk := v.crash(t, name)
	for _, p := range v.validators() {
		require.NoError(t, p.Stop())
	}
	v.restart(t, name, disk)
	for _, id := range ids {
		_, err := v.Peer(name).Client.QC(id)
		require.NoError(t, err)
	}
}

// Bob cites Alice's payment in a small one, pays Carol with Alice's money without citing it, and gets only the small
// one executed. Carol, who was offline, still finds Alice's payment.
func TestVaultPayeeFindsAnUncitedCredit(t *testing.T) {
	t.Parallel()
	for name, policy := range payeePolicies {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) {
				v := startVirtual(t, 63, func(cfg *testnet.Config) {
					inVault(cfg)
					closeNodes(cfg, new(atomic.Bool))
					cfg.EditClient = func(_ string, c *client.Config) { c.Policy = policy }
				})
				defer v.close(t)
				require.NoError(t, v.WaitReady(ctx))
				dave, bob, s := v.Peer("dave"), v.manualPayer(t, "bob"), v.stranger(t, ctx, "mallory", nil)
				disk := v.crash(t, "carol")
				credit := pay(t, ctx, v.Peer("alice"), v.Peer("bob"), 10)
				require.NoError(t, v.Peer("bob").Stop())
				waitStage(t, ctx, dave, credit, fastpay.StageCertified)
				parent := qc(t, dave, credit)

				env := bob.envelope(common.Address{1}, 1)
				env.Parents, env.ValidBefore = []fastpay.ID{credit}, parent.Tx().Envelope().ValidBefore
				small := bob.sign(t, env)
				above := bob.after(small, v.manualPayer(t, "carol").address, 12)
				above.ValidBefore = env.ValidBefore
				large := bob.sign(t, above)
				for _, p := range v.validators() {
					s.vote(t, ctx, p.Name, small, parent)
					s.vote(t, ctx, p.Name, large)
				}
				waitStage(t, ctx, dave, small.ID(), fastpay.StageCertified)
				var list vaultlist.List
				list.Add(qc(t, dave, small.ID()), false)
				v.call(t, ctx, bob, ownKey, 0, v.Committee().Vault(), list.Input())
				waitStage(t, ctx, dave, small.ID(), fastpay.StageFinalized)

				v.restart(t, "carol", disk)
				require.Equal(t, policy == nil, acceptsWithin(t, v.Peer("carol"), large.ID(), 5*time.Second))
				v.requireOnDisk(t, "carol", credit, small.ID(), large.ID())
			})
		})
	}
}

// Money circulates, so each payer's balance from the previous round is too low. Carol rereads the balances without
// waiting for a block.
func TestVaultPayeeAcceptsAtOnceRoundAfterRound(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 64, inVault)
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		for round := range uint64(6) {
			waitBlocks(t, ctx, carol, 1+round%3) // the previous round is either final or only included
			waitStage(t, ctx, bob, pay(t, ctx, alice, bob, 10), fastpay.StageCertified)
			require.True(t, acceptsWithin(t, carol, pay(t, ctx, bob, carol, 10), 300*time.Millisecond), "round %d", round)
			pay(t, ctx, carol, alice, 10)
		}
	})
}
