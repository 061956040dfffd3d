//go:build e2e

package onchain_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/testnet"
)

// t4 is the latest hardfork that anvil supports.
var t4 = onAnvil(anvil.Options{Hardfork: "t4"})

// swallow sets whether every validator's node silently drops transactions.
func (n *network) swallow(on bool) {
	for _, node := range n.nodes {
		node.swallow(on)
	}
}

// nextPayment returns a one-dollar payment in the slot after another payment, on which it depends.
func (n *network) nextPayment(id fastpay.ID, name, to string) fastpay.Envelope {
	env := n.tx(id).Envelope()
	env.Seq, env.Prev, env.Parents = env.Seq+1, id, nil
	env.Recipient, env.Amount = n.address(to), *uint256.NewInt(testnet.Dollar)
	return env
}

// Bob gets T2 executed before T1, on which it depends. T2 reverts and consumes its nonce, and every peer shows it as
// FAILED with that transaction as evidence. No payment that depends on T2, in its lane or from its payee, is certified
// until the chain shows the outcome of its slot. T1 is still executed.
func TestPayeeSpendsBeforeItIsPaid(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		n := start(t, on, nil)
		stranger := n.stranger()
		n.swallow(true) // T1 does not reach the chain yet
		t1, t2 := n.pay("alice", "bob", 10), n.pay("bob", "carol", 10)
		require.Equal(t, []fastpay.ID{t1}, n.tx(t2).Envelope().Parents)
		burnt := n.submit(stranger, t2)
		for _, p := range n.subscribers(t2) {
			n.wait(p, "the outcome of T2", func(b *fastpay.Board) bool { _, used := b.Outcome(t2); return used })
		}
		n.swallow(false)

		evidence := n.waitStage(t2, fastpay.StageFailed)
		require.Equal(t, fastpay.CauseBeforeParent, evidence.Cause)
		require.Equal(t, burnt, evidence.ChainTx)
		require.Equal(t, t1, evidence.Parent)
		paid := n.waitStage(t1, fastpay.StageFinalized)
		require.Greater(t, paid.Block.Number, evidence.Block.Number)

		n.requireRefused(fastpay.Equivocation, n.sign("bob", n.nextPayment(t2, "bob", "carol")))
		order := n.order("alice", 6)
		order.Parents = client.Parents{IDs: []fastpay.ID{t2}}
		_, err := n.Peer("carol").Client.Pay(n.ctx, order)
		require.ErrorIs(t, err, fastpay.InsufficientFunds, "Carol was not paid")

		n.waitStage(n.pay("bob", "carol", 10), fastpay.StageFinalized) // the lane continues from the chain's state
		n.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
	})
}

// Payers spend the money of certified payments with transactions outside their lanes, which are executed first. The
// payments revert and become CONFLICTED, with the draining transaction as evidence. Payments that depend on them become
// void.
func TestPayerMovesTheMoneyAway(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		for name, nonceKey := range map[string]uint256.Int{"by another nonce key": *uint256.NewInt(77), "by the protocol nonce": {}} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				n := start(t, on, nil)
				stranger := n.stranger()
				n.swallow(true) // T1 does not reach the chain yet
				t1, t2 := n.pay("alice", "bob", 10), n.pay("bob", "carol", 10)
				away := n.foreign(stranger, "alice", nonceKey, common.HexToAddress("0xacc"), 10)
				n.waitBalance("alice", 5)
				n.swallow(false)

				evidence := n.waitStage(t1, fastpay.StageConflicted)
				require.Equal(t, fastpay.CauseOutflow, evidence.Cause)
				require.Equal(t, away, evidence.Outflow)
				require.NotEqual(t, away, evidence.ChainTx)
				void := n.waitStage(t2, fastpay.StageFailed)
				require.Equal(t, fastpay.CauseBeforeParent, void.Cause)
				require.Equal(t, t1, void.Parent)
				n.waitFinal()

				n.requireRefused(fastpay.Equivocation, n.sign("alice", n.nextPayment(t1, "alice", "bob")))
				order := n.order("carol", 6)
				order.Parents = client.Parents{IDs: []fastpay.ID{t1}}
				_, err := n.Peer("bob").Client.Pay(n.ctx, order)
				require.ErrorIs(t, err, fastpay.InsufficientFunds, "Bob was not paid")
				n.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 5})
			})
		}
	})
}

// Alice uses her lane's next slot for a transaction to another payee, which is executed before the certified payment.
// The payment becomes CONFLICTED, with that transaction as evidence.
func TestPayerTakesTheSlot(t *testing.T) {
	everywhere(t, func(t *testing.T, on chain) {
		n := start(t, on, nil)
		stranger := n.stranger()
		n.swallow(true) // T1 does not reach the chain yet
		t1 := n.pay("alice", "bob", 10)
		lane := n.tx(t1).Lane()
		taken := n.foreign(stranger, "alice", lane.NonceKey(n.Committee()), n.address("carol"), 1)
		n.waitBalance("alice", 14)
		n.swallow(false)

		evidence := n.waitStage(t1, fastpay.StageConflicted)
		require.Equal(t, fastpay.CauseSlotTaken, evidence.Cause)
		require.Equal(t, taken, evidence.ChainTx)
		n.waitFinal()

		n.requireRefused(fastpay.Equivocation, n.sign("alice", n.nextPayment(t1, "alice", "bob")))
		onward := n.pay("alice", "bob", 10) // continues from the chain's state
		require.Equal(t, lane.Foreign(0, taken), n.tx(onward).Envelope().Prev)
		n.waitStage(onward, fastpay.StageFinalized)
		n.balances(map[string]uint64{"alice": 4, "bob": 15, "carol": 6})
	})
}

// An account outside the network sponsors and submits both payments in order. Each is executed exactly once, although
// the validators submit them too.
func TestStrangerSettles(t *testing.T) {
	t.Parallel()
	n := start(t, t4, nil)
	stranger := n.stranger()
	n.swallow(true)
	t1, t2 := n.pay("alice", "bob", 10), n.pay("bob", "carol", 10)
	n.halt()
	by := map[fastpay.ID]common.Hash{t1: n.submit(stranger, t1), t2: n.submit(stranger, t2)}
	before := n.submissions()
	n.swallow(false)
	n.waitSubmissions(before + 2) // in addition to the stranger's, which are still pending
	n.resume()
	for id, hash := range by {
		require.Equal(t, hash, n.waitStage(id, fastpay.StageFinalized).ChainTx)
	}
	n.waitFinal()
	n.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}
