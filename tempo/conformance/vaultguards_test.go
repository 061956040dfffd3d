//go:build e2e

package conformance_test

import (
	"math/big"
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/stretchr/testify/require"
)

// reverts requires that a call of the vault reverts with the named error. loss describes the damage if it did not.
func (s *vaultFixture) reverts(name string, from person, input []byte, loss string) {
	s.t.Helper()
	_, err := s.eth.CallContract(s.t.Context(), ethereum.CallMsg{From: from.address, To: &s.address, Data: input}, nil)
	data, reverted := ethclient.RevertErrorData(err)
	require.True(s.t, reverted, "%s: %v", loss, err)
	require.Equal(s.t, crypto.Keccak256([]byte(name + "()"))[:4], data, loss)
}

// settleCall returns the call that settles one payment.
func (s *vaultFixture) settleCall(o order) tx76.Call {
	return call(s.address, s.version.EncodeSettle(s.inContract(s.committee), []vault.Payment{o.Payment}, s.votes([]order{o}, 0, 1, 2), nil))
}

// another deploys a second vault with the same validators and the given weights.
func (s *vaultFixture) another(weights ...uint64) *vaultFixture {
	other := *s
	other.create(exitDelay+1, weights...) // in version 2, the same terms would give the same address
	s.give(tempo.PathUSD, s.alice.address, dollars(15))
	s.mine()
	other.deposit(s.alice, dollars(15))
	return &other
}

// A vault cannot be created with a committee or delay that would break its guarantees. Later committees pass the same
// check.
func TestVaultTerms(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		made := func(c vault.Committee, delay uint64) bool {
			return s.calls(s.carol, s.creation(c, delay))
		}
		of := func(members ...*big.Int) vault.Committee { return vault.Committee{Start: 1, End: 2, Members: members} }
		var many []*big.Int
		for i := range int64(257) {
			many = append(many, vault.Member(common.BigToAddress(big.NewInt(i+1)), 1))
		}
		one := vault.Member(s.bob.address, 1)
		require.True(t, made(of(one), 1))
		require.False(t, made(of(one), 0), "a payer would leave ahead of every certificate")
		require.False(t, made(of(one), 1<<56), "the time of an exit would wrap around, with the same effect")
		require.True(t, made(of(one), vault.MaxDelay))
		require.Equal(t, s.version == vault.V1, made(of(one), vault.MaxDelay+1), "version 1 leaves this bound to the peers")
		require.False(t, made(of(), 1), "no validator could vote")
		require.False(t, made(of(vault.Member(s.bob.address, 0)), 1), "no vote would weigh anything")
		require.False(t, made(of(new(big.Int).SetBit(one, 192, 1)), 1), "peers could not name that weight")
		require.False(t, made(of(one, vault.Member(common.Address{}, 1)), 1), "any invalid signature would count as that validator's vote")
		require.False(t, made(of(one, many[0], vault.Member(s.bob.address, 2)), 1), "one signature would count twice")
		require.False(t, made(of(many...), 1), "the last validator would count for the list and for a payment")
		require.False(t, made(vault.Committee{Start: 2, End: 2, Members: many[:1]}, 1), "it would never become active")

		gas := func(members int) uint64 {
			r := s.run(s.draft(s.carol, s.creation(of(many[:members]...), 1)), s.carol)
			require.Equal(t, types.ReceiptStatusSuccessful, r.Status)
			return r.GasUsed
		}
		most := 256
		if s.version == vault.V2 && s.fork == "T4" {
			most = 200 // at anvil's price for code, the largest committee does not fit into a transaction
		}
		require.Less(t, gas(most)-gas(1), uint64(200*most*(most-1)/2), "validators give an appointment 200 gas for each pair of members")
	})
}

// A quorum is more than two thirds of the weight, regardless of the number of validators. With less, two quorums might
// share no honest validator.
func TestVaultWeights(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		s = s.another(1, 1, 2, 5)
		list := []order{s.order(s.alice, s.bob, 0, dollars(1))}
		for _, c := range []struct {
			signers []int
			want    vault.Result
		}{{[]int{0, 1, 2}, vault.Votes}, {[]int{0, 3}, vault.Votes}, {[]int{2, 3}, vault.Settled}} {
			results, _ := s.settleBy(s.committee, list, s.votes(list, c.signers...), nil)
			require.Equal(t, []vault.Result{c.want}, results, "members %v", c.signers)
		}
	})
}

// A signed payment is executed once: not twice in one list, and not again in another vault with the same validators.
func TestVaultReplay(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		other := s.another(1, 1, 1, 1)
		o := s.order(s.alice, s.bob, 0, dollars(1))
		require.Equal(t, []vault.Result{vault.Settled, vault.Turn}, s.settle(o, o))
		// In version 2 both vaults have these validators, but under different committee ids.
		other.reverts(map[vault.Version]string{vault.V1: "BadCommittee", vault.V2: "BadVote"}[s.version], s.bob, s.settleCall(o).Input, "the same call would pay Bob again")
		again := other.order(s.alice, s.bob, 0, dollars(1), func(e *fastpay.Envelope) { e.ValidBefore = o.ValidBefore })
		again.Signature = o.Signature
		require.Equal(t, []vault.Result{vault.Signature}, other.settle(again))
		s.requireInside(14, 6, 0)
		other.requireInside(15, 0, 0)
	})
}

// A proof is valid for one index in one batch, and counts once.
func TestVaultProofs(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		list := []order{s.order(s.alice, s.bob, 0, dollars(1))}
		with := func(proofs ...vault.Proof) []byte {
			return s.version.EncodeSettle(s.inContract(s.committee), []vault.Payment{list[0].Payment}, nil, proofs)
		}
		p := s.proofs(list, 0, 0)[0]
		s.reverts("BadProof", s.bob, with(p, p, p), "one validator would be a quorum")
		beyond, short, long := p, p, p
		beyond.Index, short.Path, long.Path = new(big.Int).Add(p.Index, p.Count), p.Path[1:], append(slices.Clone(p.Path), common.Hash{})
		for _, bad := range []vault.Proof{beyond, short, long} {
			s.reverts("BadProof", s.bob, with(bad), "the contract would count a vote that no peer does")
		}
	})
}

// The submitter cannot keep a payout inside the vault by providing too little gas.
func TestVaultPayoutRequiresGas(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		payout := s.settleCall(s.order(s.alice, s.bob, 0, dollars(4), func(e *fastpay.Envelope) { e.Payout = true }))
		tx := s.draft(s.carol, payout)
		tx.Gas = 1_000_000
		require.Equal(t, types.ReceiptStatusFailed, s.run(tx, s.carol).Status)
		s.requireInside(15, 5, 0)
		require.True(t, s.calls(s.carol, payout))
		s.has(s.bob, dollars(4))
	})
}

// A payee who exits just before a batch does not increase its gas. Otherwise the batch would run out of gas, with all
// its other payments.
func TestVaultExitKeepsTheSlot(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		before := s.run(s.draft(s.carol, s.settleCall(s.order(s.alice, s.bob, 0, dollars(1)))), s.carol)
		require.True(t, s.calls(s.bob, s.requestExit(s.bob)))
		s.mineAt(s.head().Time + exitDelay)
		require.True(t, s.calls(s.bob, s.completeExit(s.bob)))
		after := s.run(s.draft(s.carol, s.settleCall(s.order(s.alice, s.bob, 1, dollars(1)))), s.carol)
		require.InEpsilon(t, before.GasUsed, after.GasUsed, 0.01)
		s.requireInside(13, 1, 0)
	})
}

// Any account can trigger the exit of a contract, which pays that contract after the usual delay. Otherwise payments to
// it would be lost.
func TestVaultExitOfAContract(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		payee := person{address: s.newContract(forwarder(vm.STATICCALL))}
		s.settle(s.order(s.alice, payee, 0, dollars(4)))
		s.reverts("BadToken", s.carol, s.version.EncodeRequestExit(s.bob.address, payee.address), "the vault would keep accounts for an address that is not a token")
		exit := s.completeExit(payee)
		require.True(t, s.calls(s.carol, s.requestExit(payee)))
		s.reverts("TooEarly", s.carol, exit.Input, "the delay holds for everybody")
		s.mineAt(s.head().Time + exitDelay)
		require.True(t, s.calls(s.carol, exit))
		s.has(payee, dollars(4))
		s.has(s.carol, dollars(0))
	})
}

// If the owner's receive policy refuses an exit, the money stays in the vault. Anvil has no receive policies.
func TestVaultExitThatIsRefused(t *testing.T) {
	inEmptyVaults(t, named("devchain of today"), vaultVersions, func(t *testing.T, s *vaultFixture) {
		s.deposit(s.alice, dollars(15))
		exit := s.completeExit(s.alice)
		require.True(t, s.calls(s.alice, s.requestExit(s.alice), call(tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, common.Address{}))))
		s.mineAt(s.head().Time + exitDelay)
		s.reverts("Refused", s.alice, exit.Input, "the chain's guard would keep the money for the vault, which cannot claim it")
		require.True(t, s.calls(s.alice, call(tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(1, 1, common.Address{})), exit))
		s.has(s.alice, dollars(15))
	})
}

// An underfunded vault accepts no deposits, and peers certify no payments in it until it is fully backed. They also
// certify no payments to another vault.
func TestVaultBacking(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		node, err := tempo.Dial(t.Context(), s.url, tempo.Options{Vault: s.address})
		require.NoError(t, err)
		defer node.Close()
		pays := func(to common.Address) error {
			return node.CanTransfer(t.Context(), s.mine(), tempo.PathUSD, s.alice.address, to, common.Hash{})
		}
		require.ErrorIs(t, pays(s.another(1, 1, 1).address), tx76.ErrVaultPayee)
		require.NoError(t, pays(s.newContract(forwarder(vm.CALL))))

		s.set(tempo.PathUSD, balanceSlot(s.address), dollars(19))
		err = pays(s.bob.address)
		require.ErrorIs(t, err, tx76.ErrUnbacked)
		require.ErrorIs(t, err, tempo.ErrPolicy)
		require.ErrorContains(t, err, "short by 1000000 units")
		s.reverts("Short", s.carol, vault.EncodeDeposit(tempo.PathUSD, big.NewInt(1)), "Carol would pay for the exits of others")
		s.set(tempo.PathUSD, balanceSlot(s.address), dollars(21))
		require.NoError(t, pays(s.bob.address), "a surplus is not a fault")
	})
}

// An account with an EIP-7702 delegation has a key, so only it can request its exit. The embedded chain has no such
// accounts.
func TestVaultExitOfADelegation(t *testing.T) {
	inEmptyVaults(t, named("anvil T4"), vaultVersions, func(t *testing.T, s *vaultFixture) {
		s.deposit(s.alice, dollars(15))
		s.do(nil, "anvil_setCode", s.alice.address, hexutil.Bytes(types.AddressToDelegation(s.address)))
		s.mine()
		s.reverts("NotOwner", s.bob, s.requestExit(s.alice).Input, "anybody could stop Alice from paying")
	})
}
