//go:build e2e

package onchain_test

import (
	"slices"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
)

// Section 11 of docs/spec.md lists the rules for networks with a vault, and names the test of each. The tests show that
// peers follow a rule, and what goes wrong if validators collude to break it.

// A child's certificate does not certify its parent. The contract refuses a parent without its own votes, and then
// every payment that depends on it.
func TestVaultRequiresVotesForEachPayment(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	below, above := s.pay("alice", "bob", 5), s.pay("alice", "bob", 5)
	require.Equal(t, below, s.tx(above).Envelope().Prev)
	list := s.list("bob", below, above)
	whole := list.Proofs
	list.Proofs = slices.DeleteFunc(slices.Clone(whole), func(p vault.Proof) bool { return p.Payment.Sign() == 0 })
	require.Equal(t, []vault.Result{vault.Votes, vault.Turn}, s.results(list.Input()))
	list.Proofs = whole
	require.Equal(t, []vault.Result{vault.Settled, vault.Settled}, s.results(list.Input()))
}

// Validators do not certify a payment that could outlive an exit that they have not seen yet. Otherwise Alice could pay
// and then withdraw her money before the payment settles.
func TestVaultPaymentThatOutlivesAnExit(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	long := s.envelope("alice", "bob", 10)
	long.ValidBefore += 2 * uint64(maxLife/time.Second)
	s.requireRefused(fastpay.TemporaryUnavailable, s.sign("alice", long))

	require.True(t, s.succeeded(s.requestExit("alice")))
	s.advanceClock(maxLife)
	require.True(t, s.succeeded(s.completeExit("alice")))
	require.Equal(t, vault.Funds, s.collude("alice", long))
	s.outside(map[string]uint64{"alice": 15})
	s.balances(map[string]uint64{"alice": 0, "bob": 5})
}

// Validators refuse payments to the vault itself, which the contract treats as an ordinary account. The money would be
// lost: nobody can spend it, and an exit would move it from the vault to the vault.
func TestVaultIsNoPayee(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	lost := s.envelope("alice", "bob", 10)
	lost.Recipient = s.vault
	rules, err := s.File().Rules()
	require.NoError(t, err)
	_, err = rules.SignTx(lost, s.accounts["alice"])
	require.ErrorIs(t, err, fastpay.InvalidFormat)
	require.Equal(t, vault.Settled, s.collude("alice", lost))
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 5})
}

// Payments to another vault are refused too, even if its address was paid before that vault was created. A payout to it
// would belong to none of its accounts.
func TestVaultPaysNoOtherVault(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	order := s.order("bob", 1)
	order.To = crypto.CreateAddress(crypto.PubkeyToAddress(s.payer.PublicKey), 0)
	first, err := s.Peer("alice").Client.Pay(s.ctx, order)
	require.NoError(t, err)
	s.waitStage(first, fastpay.StageFinalized)
	require.True(t, s.succeeded(s.send(s.payer, 29_000_000, tx76.Call{Input: vault.EncodeCreation(vaultlist.CommitteeOf(s.Committee()), 1)})))
	s.waitDecided()

	_, err = s.Peer("alice").Client.Pay(s.ctx, order)
	require.ErrorIs(t, err, fastpay.NotPaymentTx)
	require.ErrorContains(t, err, "the payee is a vault")
	lost := s.envelope("alice", "bob", 10)
	lost.Seq, lost.Prev, lost.Recipient, lost.Payout = 1, first, order.To, true
	s.requireRefused(fastpay.NotPaymentTx, s.sign("alice", lost))

	require.Equal(t, vault.Settled, s.collude("alice", lost))
	backing := s.backing(order.To)
	require.EqualValues(t, 10*testnet.Dollar, backing.Held.Uint64())
	require.True(t, backing.Owed.IsZero())
}

// Validators refuse signatures by access keys. Otherwise Bob would hold a certificate that the contract refuses.
func TestVaultTakesNoAccessKey(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	env := s.envelope("alice", "bob", 10)
	id := s.Committee().TxID(&env)
	inner, err := tx76.SignSecp256k1(crypto.Keccak256Hash([]byte{4}, id[:], env.Sender[:]), s.payer)
	require.NoError(t, err)
	signature := slices.Concat([]byte{4}, env.Sender[:], inner)
	rules, err := s.File().Rules()
	require.NoError(t, err)
	_, err = rules.NewTx(env, signature)
	require.ErrorContains(t, err, "keychain key")
	require.Equal(t, vault.Signature, s.colludeFor(env, signature))
	s.balances(map[string]uint64{"alice": 15, "bob": 5})
}

// An expired payment frees its slot for a payment of the next generation. The contract does not know about generations:
// it accepts any payment that is certified for the slot.
func TestVaultSlotIsUsedAgain(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	void := s.pay("alice", "bob", 10)
	list := s.list("bob", void)
	s.advanceClock(maxLife)
	s.waitStage(void, fastpay.StageExpired)
	s.swallow(false)

	again := s.pay("alice", "carol", 10)
	env := s.tx(again).Envelope()
	require.Zero(t, env.Seq)
	require.GreaterOrEqual(t, env.Restart, s.tx(void).Envelope().ValidBefore)
	s.waitStage(again, fastpay.StageFinalized)
	require.True(t, s.succeeded(s.settle(s.payer, list)), "an expired payment stays expired")
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}
