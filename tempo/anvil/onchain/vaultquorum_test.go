//go:build e2e

package onchain_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// A dishonest quorum certifies a second payment from Alice in the slot of her payment to Bob, and settles it first.
// Every peer shows that Bob's payment is lost. The money is spent only once.
func TestVaultQuorumCertifiesAConflict(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	t1 := s.pay("alice", "bob", 5)
	list := s.list("bob", t1)
	require.Equal(t, vault.Settled, s.collude("alice", s.envelope("alice", "carol", 5)))
	require.Equal(t, []vault.Result{vault.Turn}, s.results(list.Input()))
	s.waitStage(t1, fastpay.StageConflicted)
	s.balances(map[string]uint64{"alice": 10, "bob": 5, "carol": 10})
}

// Even all validators together can neither move money without its owner's signature nor create money.
func TestVaultQuorumCannotTakeMoney(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	signed := s.envelope("alice", "bob", 1)
	signature := s.sign("alice", signed).Signature()
	require.Equal(t, vault.Signature, s.collude("bob", signed), "signed by the payee")
	require.Equal(t, vault.Signature, s.colludeFor(signed, nil))
	more, elsewhere := signed, signed
	more.Amount.AddUint64(&more.Amount, 1)
	elsewhere.Recipient = s.address("carol")
	require.Equal(t, vault.Signature, s.colludeFor(more, signature))
	require.Equal(t, vault.Signature, s.colludeFor(elsewhere, signature))
	require.Equal(t, vault.Funds, s.collude("carol", s.envelope("carol", "bob", 6)), "an accomplice pays more than she has")
	require.Equal(t, vault.Settled, s.colludeFor(signed, signature))
	require.Equal(t, vault.Turn, s.colludeFor(signed, signature), "once more")
	s.balances(map[string]uint64{"alice": 14, "bob": 6, "carol": 5})
}

// stopValidators stops all validators. A test can still vote with their keys.
func (s *vaultNetwork) stopValidators() {
	s.t.Helper()
	for _, p := range s.validators() {
		require.NoError(s.t, p.Stop())
	}
}

// exitAll makes clients complete an exit. They have no money outside the vault, so the stranger pays their fees.
func (s *vaultNetwork) exitAll(names ...string) {
	s.t.Helper()
	for _, name := range names {
		require.True(s.t, s.succeeded(s.requestExit(name)))
	}
	s.do("evm_increaseTime", int(maxLife/time.Second))
	s.do("evm_mine")
	for _, name := range names {
		require.True(s.t, s.succeeded(s.completeExit(name)))
	}
}

// A dishonest quorum votes for Carol's payments but not for Alice's. Alice cannot pay, but can exit with all her money.
func TestVaultQuorumCensors(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	served, censored := s.envelope("carol", "bob", 5), s.sign("alice", s.envelope("alice", "bob", 10))
	s.stopValidators()
	require.Equal(t, vault.Settled, s.collude("carol", served))
	alone := s.version().EncodeSettle(vaultlist.CommitteeOf(s.Committee()), []vault.Payment{vaultlist.PaymentOf(censored)}, nil, nil)
	require.Equal(t, []vault.Result{vault.Votes}, s.results(alone))
	s.exitAll("alice")
	s.outside(map[string]uint64{"alice": 15})
	s.balances(map[string]uint64{"alice": 0, "bob": 10, "carol": 0})
}

// Without a quorum, certified payments still settle, all clients can exit, and no money remains in the vault.
func TestVaultWithoutAQuorum(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	t1, t2 := s.pay("alice", "bob", 10), s.pay("bob", "carol", 10)
	s.stopValidators()
	require.True(t, s.succeeded(s.settle(s.payer, s.list("bob", t1, t2))))
	s.exitAll("alice", "bob", "carol")
	s.outside(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
	backing := s.backing(s.vault)
	require.True(t, backing.Held.IsZero() && backing.Owed.IsZero())
}
