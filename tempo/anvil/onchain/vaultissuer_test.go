//go:build e2e

package onchain_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// issuerNetwork is a vault network whose token has a blacklist. The issuer is the stranger who pays the test's fees.
type issuerNetwork struct {
	*vaultNetwork
	blacklist common.Hash // the policy's id
}

func number(n uint64) common.Hash          { return uint256.NewInt(n).Bytes32() }
func account(a common.Address) common.Hash { return common.BytesToHash(a[:]) }

// invoke returns a call of a function whose arguments are words.
func invoke(contract common.Address, function string, arguments ...common.Hash) tx76.Call {
	input := crypto.Keccak256([]byte(function))[:4]
	for _, a := range arguments {
		input = append(input, a[:]...)
	}
	return tx76.Call{To: &contract, Input: input}
}

// withIssuer starts an issuerNetwork. The admin key of anvil's tokens is unknown, so it writes that one role into the
// token's storage, and uses the token's functions for everything else.
func withIssuer(t *testing.T, change func(*testnet.Config)) *issuerNetwork {
	t.Helper()
	s := &issuerNetwork{vaultNetwork: inVault(t, change)}
	issuer := account(crypto.PubkeyToAddress(s.payer.PublicKey))
	var roles, admin common.Hash // the mapping's slot, and the role
	s.do("anvil_setStorageAt", testnet.Asset, crypto.Keccak256Hash(admin[:], crypto.Keccak256(issuer[:], roles[:])), number(1))
	next, err := s.chain.View(s.ctx, tempo.PolicyRegistry, invoke(tempo.PolicyRegistry, "policyIdCounter()").Input)
	require.NoError(t, err)
	s.blacklist = common.Hash(next)
	calls := []tx76.Call{
		invoke(tempo.PolicyRegistry, "createPolicy(address,uint8)", issuer, number(1)),
		invoke(testnet.Asset, "changeTransferPolicyId(uint64)", s.blacklist),
	}
	for _, role := range []string{"PAUSE_ROLE", "UNPAUSE_ROLE", "BURN_BLOCKED_ROLE"} {
		calls = append(calls, invoke(testnet.Asset, "grantRole(bytes32,address)", crypto.Keccak256Hash([]byte(role)), issuer))
	}
	s.issuer(calls...)
	return s
}

// issuer sends calls as the issuer, and waits until every peer has applied them.
func (s *issuerNetwork) issuer(calls ...tx76.Call) {
	s.t.Helper()
	require.True(s.t, s.succeeded(s.send(s.payer, 5_000_000, calls...)))
	s.waitDecided()
}

func (s *issuerNetwork) freeze(who common.Address) tx76.Call {
	return invoke(tempo.PolicyRegistry, "modifyPolicyBlacklist(uint64,address,bool)", s.blacklist, account(who), number(1))
}

func (s *issuerNetwork) thaw(who common.Address) tx76.Call {
	return invoke(tempo.PolicyRegistry, "modifyPolicyBlacklist(uint64,address,bool)", s.blacklist, account(who), number(0))
}

// payOut is like pay, but to the payee's account outside the vault.
func (s *vaultNetwork) payOut(from, to string, dollars uint64) fastpay.ID {
	s.t.Helper()
	order := s.order(to, dollars)
	order.Payout = true
	id, err := s.Peer(from).Client.Pay(s.ctx, order)
	require.NoError(s.t, err)
	s.wait(s.Peer(to), "the QC", func(b *fastpay.Board) bool { _, held := b.QC(id); return held })
	return id
}

// requireStopped requires that Alice's wallet refuses to pay and that no validator votes for a payment from Carol, with
// the given reason.
func (s *vaultNetwork) requireStopped(why string) {
	s.t.Helper()
	_, err := s.Peer("alice").Client.Pay(s.ctx, s.order("bob", 1))
	require.ErrorIs(s.t, err, fastpay.TemporaryUnavailable)
	require.ErrorContains(s.t, err, why)
	for _, text := range s.requireRefused(fastpay.TemporaryUnavailable, s.sign("carol", s.envelope("carol", "bob", 1))) {
		require.Contains(s.t, text, why)
	}
}

// waitBacking waits until every peer's health reports the given text about the vault's backing.
func (s *vaultNetwork) waitBacking(severity health.Severity, text string) {
	s.t.Helper()
	for _, p := range s.Peers {
		s.until("the health of "+p.Name, func() bool {
			return slices.ContainsFunc(p.Health(), func(c health.Condition) bool {
				return c.Name == "backing" && c.Severity == severity && strings.Contains(c.Text, text)
			})
		})
	}
}

// The issuer freezes Alice after her payment is certified and before it settles. Bob gets nothing, the other payment in
// the batch settles, and Alice can neither pay nor exit.
func TestVaultIssuerFreezesThePayer(t *testing.T) {
	t.Parallel()
	s := withIssuer(t, nil)
	s.swallow(true)
	void, other := s.pay("alice", "bob", 10), s.pay("carol", "bob", 1)
	s.issuer(s.freeze(s.address("alice")))
	list := s.list("bob", void, other)
	require.Equal(t, []vault.Result{vault.Frozen, vault.Settled}, s.results(list.Input()))
	require.True(t, s.succeeded(s.settle(s.payer, list)))
	s.requireRefused(fastpay.NotPaymentTx, s.sign("alice", s.nextPayment(void, "alice", "bob")))
	_, err := s.Peer("bob").Client.Pay(s.ctx, s.order("carol", 10))
	require.ErrorIs(t, err, fastpay.InsufficientFunds, "her payment no longer counts for Bob")

	require.True(t, s.succeeded(s.requestExit("alice")))
	s.advanceClock(maxLife)
	s.waitStage(void, fastpay.StageExpired)
	require.False(t, s.succeeded(s.completeExit("alice")))
	s.balances(map[string]uint64{"alice": 15, "bob": 6, "carol": 4})
}

// The issuer freezes Bob. He is still credited inside the vault, even for a payout, so Alice's lane continues. He
// cannot withdraw until the issuer unfreezes him.
func TestVaultIssuerFreezesThePayee(t *testing.T) {
	t.Parallel()
	s := withIssuer(t, nil)
	s.issuer(s.freeze(s.address("bob")))
	for _, id := range []fastpay.ID{s.pay("alice", "bob", 1), s.payOut("alice", "bob", 2), s.pay("alice", "carol", 3)} {
		s.waitStage(id, fastpay.StageFinalized)
	}
	s.balances(map[string]uint64{"alice": 9, "bob": 8, "carol": 8})
	require.True(t, s.succeeded(s.requestExit("bob")))
	s.advanceClock(maxLife)
	require.False(t, s.succeeded(s.completeExit("bob")))
	s.outside(map[string]uint64{"bob": 0})
	s.issuer(s.thaw(s.address("bob")))
	require.True(t, s.succeeded(s.completeExit("bob")))
	s.outside(map[string]uint64{"bob": 8})
}

// The issuer freezes the vault or pauses the token. Certified payments settle inside the vault, but no money leaves and
// no new payment is certified until the restriction ends.
func TestVaultIssuerStopsTheVault(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"frozen", "paused"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			s := withIssuer(t, nil)
			stop, resume := s.freeze(s.vault), s.thaw(s.vault)
			if how == "paused" {
				stop, resume = invoke(testnet.Asset, "pause()"), invoke(testnet.Asset, "unpause()")
				s.fees = tempo.AlphaUSD // a paused token cannot pay fees
				s.setBalance(s.fees, s.payer, 100*testnet.Dollar)
			}
			require.True(t, s.succeeded(s.requestExit("bob")))
			s.swallow(true)
			t1 := s.payOut("alice", "bob", 10)
			s.issuer(stop)
			s.requireStopped("the issuer has " + how)
			require.True(t, s.succeeded(s.settle(s.payer, s.list("bob", t1))))
			s.advanceClock(maxLife)
			require.False(t, s.succeeded(s.completeExit("bob")))
			s.balances(map[string]uint64{"alice": 5, "bob": 15})

			s.issuer(resume)
			require.True(t, s.succeeded(s.completeExit("bob")))
			s.outside(map[string]uint64{"bob": 15})
			s.pay("alice", "bob", 1)
		})
	}
}

// The issuer burns most of the vault's balance. No validator votes, and every peer reports the reason. A vote would
// give Bob money that he cannot withdraw. Payments resume once the loss is covered.
func TestVaultIsShort(t *testing.T) {
	t.Parallel()
	s := withIssuer(t, func(cfg *testnet.Config) {
		edit := cfg.EditValidator
		cfg.EditValidator = func(name string, c *validator.Config) { // health comes from the peer's own follower
			chain, follower := c.Chain, c.Follower
			edit(name, c)
			c.Chain, c.Follower = chain, follower
		}
	})
	s.waitStage(s.pay("alice", "bob", 1), fastpay.StageFinalized) // every peer has cached that she may pay him
	s.waitBacking(health.OK, "")
	burnt := number(20 * testnet.Dollar)
	s.issuer(s.freeze(s.vault), invoke(testnet.Asset, "burnBlocked(address,uint256)", account(s.vault), burnt), s.thaw(s.vault))
	s.requireStopped("short by 20000000 units")
	s.waitBacking(health.Down, "short by 20000000 units")

	require.Equal(t, vault.Settled, s.collude("carol", s.envelope("carol", "bob", 5)))
	require.True(t, s.succeeded(s.requestExit("bob")))
	s.advanceClock(maxLife)
	require.False(t, s.succeeded(s.completeExit("bob")))

	s.issuer(invoke(testnet.Asset, "transfer(address,uint256)", account(s.vault), burnt))
	s.waitBacking(health.OK, "")
	s.waitStage(s.pay("alice", "bob", 1), fastpay.StageFinalized)
	require.True(t, s.succeeded(s.completeExit("bob")))
	s.outside(map[string]uint64{"bob": 12})
}
