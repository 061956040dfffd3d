//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// Payments with different home validators depend on each other, so several validators submit the same ones. Each is
// executed once, and only sponsors pay for gas.
func TestEverybodySubmitsAndItExecutesOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 31, func(cfg *testnet.Config) {
			four(cfg)
			cfg.Clients, cfg.Aggregators = testnet.SceneAccounts(6), 0
		})
		defer v.close(t)
		clients := v.Clients()
		homes := make(map[string]bool)
		var ids []fastpay.ID
		for i := range len(clients) - 1 {
			homes[v.home(t, v.manualPayer(t, clients[i].Name), 0).Name] = true
			ids = append(ids, payCents(t, ctx, clients[i], clients[i+1], 1000))
		}
		require.Greater(t, len(homes), 1, "one validator submits everything: choose other names")
		last := clients[len(clients)-1]
		want := map[string]uint64{clients[0].Name: 5 * testnet.Dollar, last.Name: 15 * testnet.Dollar}
		for _, p := range clients[1 : len(clients)-1] {
			want[p.Name] = 5 * testnet.Dollar
		}
		for _, id := range ids {
			findStage(t, ctx, last, id, fastpay.StageFinalized)
		}
		total := 0.0
		for _, p := range v.validators() {
			total += submissions(t, p)
		}
		require.Greater(t, total, float64(len(ids)), "nothing was submitted twice")
		v.requireBalances(t, ctx, last, want)
		v.requireSound(t)
	})
}

// After its payment was certified, a payer uses the slot with its own transaction. Every peer sees the payment as
// CONFLICTED, nothing that depends on it is certified, and the lane continues from the chain's state.
func TestForeignTransactionInTheLane(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 34, attacked)
		defer v.close(t)
		require.NoError(t, v.Peer("mallory").Stop())
		alice, bob, mallory := v.Peer("alice"), v.Peer("bob"), v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		waitBlocks(t, ctx, bob, 1)

		// It waits in the pool, not yet in a block.
		lane := mallory.lane()
		hash := v.foreign(t, ctx, mallory, lane.NonceKey(v.Committee()), 0, alice.Client.Address(), 1)
		tx := mallory.sign(t, mallory.envelope(bob.Client.Address(), 15))
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, tx)
		}
		requireStage(t, ctx, bob, tx.ID(), fastpay.StageCertified)
		for _, p := range v.Peers {
			if p.Name != "mallory" {
				findStage(t, ctx, p, tx.ID(), fastpay.StageConflicted)
			}
		}
		waitBlocks(t, ctx, bob, 2) // the block is final
		hand.refused(t, ctx, "dave", fastpay.Equivocation, mallory.sign(t, mallory.after(tx, bob.Client.Address(), 1)))
		_, err := bob.Client.Pay(ctx, orderOf(alice, 600))
		require.ErrorIs(t, err, fastpay.InsufficientFunds, "bob was not paid")

		env := mallory.after(tx, bob.Client.Address(), 15)
		env.Prev = lane.Foreign(0, hash)
		onward := mallory.sign(t, env)
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, onward)
		}
		waitStage(t, ctx, bob, onward.ID(), fastpay.StageFinalized)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 16 * testnet.Dollar, "bob": 20 * testnet.Dollar, "mallory": 4 * testnet.Dollar})
		v.requireSound(t, mallory.address) // it signed two payments for slot 1
	})
}

// After its payment was certified and the payee has spent it, a payer moves its money away with its own transaction.
// Both payments revert: the first is CONFLICTED, and the dependent one is FAILED. Nothing that depends on them is
// certified, the payee keeps its own balance, and an honest third payer continues.
func TestForeignOutflowVoidsDependentPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 35, attacked)
		defer v.close(t)
		require.NoError(t, v.Peer("mallory").Stop())
		alice, bob, mallory := v.Peer("alice"), v.Peer("bob"), v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		waitBlocks(t, ctx, bob, 1)

		outflow := v.foreign(t, ctx, mallory, *uint256.NewInt(77), 0, common.HexToAddress("0xacc"), 10)
		tx := mallory.sign(t, mallory.envelope(bob.Client.Address(), 15))
		for _, p := range v.validators() {
			hand.vote(t, ctx, p.Name, tx)
		}
		requireStage(t, ctx, bob, tx.ID(), fastpay.StageCertified)
		spent := payCents(t, ctx, bob, alice, 2000)
		for _, p := range v.Peers {
			if p.Name != "mallory" {
				findStage(t, ctx, p, tx.ID(), fastpay.StageConflicted)
				waitStage(t, ctx, p, spent, fastpay.StageFailed)
				p.Replica.Read(func(b *fastpay.Board) {
					first, _ := b.StageEvidence(tx.ID())
					require.Equal(t, fastpay.CauseOutflow, first.Cause)
					require.Equal(t, outflow, first.Outflow)
					second, _ := b.StageEvidence(spent)
					require.Equal(t, fastpay.CauseBeforeParent, second.Cause)
					require.Equal(t, tx.ID(), second.Parent)
				})
			}
		}
		waitBlocks(t, ctx, bob, 2) // the block is final
		_, err := alice.Client.Pay(ctx, orderOf(bob, 1600))
		require.ErrorIs(t, err, fastpay.InsufficientFunds, "alice was not paid")
		hand.refused(t, ctx, "dave", fastpay.Equivocation, mallory.sign(t, mallory.after(tx, bob.Client.Address(), 1)))

		ids := []fastpay.ID{payCents(t, ctx, alice, bob, 500), payCents(t, ctx, bob, alice, 1000)}
		for _, id := range ids {
			waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		}
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 20 * testnet.Dollar, "bob": 0, "mallory": 10 * testnet.Dollar})
		v.requireSound(t)
	})
}
