//go:build e2e

package conformance_test

import (
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

func withFee(fee *uint256.Int) func(*fastpay.Envelope) {
	return func(e *fastpay.Envelope) { e.Fee = *fee }
}

// dial returns a client that reads accounts in the vault.
func (s *vaultFixture) dial() *tempo.Chain {
	node, err := tempo.Dial(s.t.Context(), s.url, tempo.Options{Vault: s.address})
	require.NoError(s.t, err)
	s.t.Cleanup(node.Close)
	return node
}

// requireBacking checks how many dollars of a token the vault holds and owes.
func (s *vaultFixture) requireBacking(token common.Address, held, owed uint64) {
	s.t.Helper()
	b, err := s.dial().Backing(s.t.Context(), s.head(), token)
	require.NoError(s.t, err)
	require.Equal(s.t, []string{dollars(held).Dec(), dollars(owed).Dec()}, []string{b.Held.Dec(), b.Owed.Dec()})
}

// settleReceipt has Carol settle a list, and returns the receipt.
func (s *vaultFixture) settleReceipt(list ...order) *types.Receipt {
	s.t.Helper()
	var payments []vault.Payment
	for _, o := range list {
		payments = append(payments, o.Payment)
	}
	r := s.run(s.draft(s.carol, call(s.address, s.version.EncodeSettle(s.inContract(s.committee), payments, s.votes(list, 0, 1, 2), nil))), s.carol)
	require.Equal(s.t, types.ReceiptStatusSuccessful, r.Status)
	return r
}

// The payer is debited amount plus fee, the payee gets the amount, and the caller gets one transfer for each token.
func TestVaultFees(t *testing.T) {
	inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
		s.give(tempo.BetaUSD, s.alice.address, dollars(9))
		s.mine()
		require.True(t, s.calls(s.alice,
			call(tempo.BetaUSD, tempo.EncodeApprove(s.address, dollars(9))), call(s.address, vault.EncodeDeposit(tempo.BetaUSD, dollars(9).ToBig()))))
		r := s.settleReceipt(
			s.order(s.alice, s.bob, 0, dollars(4), withFee(dollars(1))),
			s.order(s.alice, s.bob, 0, dollars(2), withFee(dollars(7)), func(e *fastpay.Envelope) { e.Asset = tempo.BetaUSD }),
			s.order(s.alice, s.bob, 5, dollars(1), withFee(dollars(1))), // skipped
			s.order(s.alice, s.bob, 1, dollars(1)),
			s.order(s.alice, s.bob, 2, dollars(3), withFee(dollars(2)), func(e *fastpay.Envelope) { e.Payout = true }),
		)
		var toCarol []tempo.Transfer
		var fees []uint64
		for _, log := range r.Logs {
			if transfer, ok := tempo.ParseTransfer(log); ok && transfer.To == s.carol.address {
				toCarol = append(toCarol, transfer)
			}
			if m, err := vault.ParseMoved(log); err == nil && m.ID != (common.Hash{}) {
				fees = append(fees, m.Fee.Uint64()/1_000_000)
			}
		}
		require.Equal(t, []uint64{1, 7, 0, 2}, fees)
		require.Equal(t, []tempo.Transfer{
			{Token: tempo.PathUSD, From: s.address, To: s.carol.address, Amount: *dollars(3)},
			{Token: tempo.BetaUSD, From: s.address, To: s.carol.address, Amount: *dollars(7)},
		}, toCarol)
		s.requireInside(4, 10, 0)
		s.has(s.bob, dollars(3))
		s.requireBacking(tempo.PathUSD, 14, 14)
		s.requireBacking(tempo.BetaUSD, 2, 2)
	})
}

// The balance must cover the fee too. No fee overflows, and nobody but the payer can set it.
func TestVaultFeeIsSignedAndCovered(t *testing.T) {
	inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
		most := new(uint256.Int).Rsh(new(uint256.Int).SetAllOne(), 128)
		raised := s.order(s.alice, s.bob, 0, dollars(1), withFee(dollars(2)))
		raised.Signature = s.order(s.alice, s.bob, 0, dollars(1), withFee(dollars(1))).Signature
		require.Equal(t, []vault.Result{vault.Funds, vault.Funds, vault.Funds, vault.Signature}, s.settle(
			s.order(s.alice, s.bob, 0, dollars(15), withFee(uint256.NewInt(1))),
			s.order(s.alice, s.bob, 0, uint256.NewInt(1), withFee(most)),
			s.order(s.alice, s.bob, 0, most, withFee(most)),
			raised,
		))
		all := s.order(s.alice, s.bob, 0, dollars(14), withFee(dollars(1)))
		dropped := all
		dropped.Fee = new(big.Int)
		s.reverts("BadVote", s.carol, s.settleCall(dropped).Input, "the votes would not bind the fee")
		s.requireInside(15, 5, 0)
		s.has(s.carol, dollars(0))
		require.Equal(t, []vault.Result{vault.Settled}, s.settle(all))
		s.requireInside(0, 19, 0)
		s.has(s.carol, dollars(1))
	})
}

// Fees that cannot be transferred are credited inside, and the list is settled all the same.
func TestVaultFeesThatAreRefused(t *testing.T) {
	t.Run("by the token", func(t *testing.T) {
		inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
			s.set(tempo.PathUSD, balanceSlot(s.address), dollars(1)) // as if the issuer had burnt the rest
			s.mine()
			require.Equal(t, []vault.Result{vault.Settled}, s.settle(s.order(s.alice, s.bob, 0, dollars(4), withFee(dollars(2)))))
			s.requireInside(9, 9, 2)
			s.requireBacking(tempo.PathUSD, 1, 20)
		})
	})
	t.Run("by a receive policy", func(t *testing.T) {
		inEmptyVaults(t, named("devchain of today"), []vault.Version{vault.V2}, func(t *testing.T, s *vaultFixture) {
			s.deposit(s.alice, dollars(15))
			require.True(t, s.calls(s.carol, call(tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, common.Address{}))))
			require.Equal(t, []vault.Result{vault.Settled}, s.settle(s.order(s.alice, s.bob, 0, dollars(4), withFee(dollars(2)))))
			s.requireInside(9, 4, 2)
			s.requireBacking(tempo.PathUSD, 15, 15)
		})
	})
}

// The transfer of the fees needs no reserve of gas, and costs at most what a list allows for it.
func TestVaultFeeGas(t *testing.T) {
	inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
		s.settle(s.order(s.alice, s.bob, 0, dollars(1)))
		free := s.settleReceipt(s.order(s.alice, s.bob, 1, dollars(1))).GasUsed
		tx := s.draft(s.carol, s.settleCall(s.order(s.alice, s.bob, 2, dollars(1), withFee(dollars(1)))))
		tx.Gas = free + 320_000
		first := s.run(tx, s.carol)
		s.has(s.carol, dollars(1))
		later := s.settleReceipt(s.order(s.alice, s.bob, 3, dollars(1), withFee(dollars(1)))).GasUsed
		t.Logf("a list of one payment uses %d gas without a fee, %d with a fee, and %d if the caller has no balance", free, later, first.GasUsed)
		require.Less(t, later, free+50_000)
	})
}

// The logs alone give exact balances, whether the fees leave the vault or stay in it.
func TestVaultFeesAreFollowed(t *testing.T) {
	inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
		s.skipLive("its blocks become final automatically")
		s.finalize(nil)
		f := followWith(t, s.url, tempo.Finalized, tempo.Options{Vault: s.address})
		f.reaches(s.head())
		s.settle(s.order(s.alice, s.bob, 0, dollars(4), withFee(dollars(1))),
			s.order(s.bob, s.alice, 0, dollars(3), withFee(dollars(2)), func(e *fastpay.Envelope) { e.Payout = true }))
		s.set(tempo.PathUSD, balanceSlot(s.address), dollars(0))
		s.mine()
		s.settle(s.order(s.alice, s.alice, 1, dollars(1), withFee(dollars(3))))
		s.finalize(f)
		s.requireInside(7, 4, 3)
		require.Equal(t, []int64{-8e6, -1e6, 3e6}, []int64{f.change(s.alice), f.change(s.bob), f.change(s.carol)})
		require.Len(t, f.outcomes, 3)
		for i, o := range f.outcomes {
			require.Equal(t, *dollars(uint64(i + 1)), o.VaultFee)
		}
		bob, err := s.dial().Account(t.Context(), s.head(), tempo.PathUSD, s.bob.address, tempo.VaultKey(tempo.PathUSD))
		require.NoError(t, err)
		require.Equal(t, f.outcomes[1], *bob.Last, "a search finds the same outcome")
	})
}

// Repeating either call of an exit is harmless: the request keeps its time, and the completion starts no new exit.
func TestVaultExitCalledTwice(t *testing.T) {
	inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
		request, complete := s.requestExit(s.alice), s.completeExit(s.alice)
		s.reverts("NoExit", s.alice, complete.Input, "the money would leave without a delay")
		require.True(t, s.calls(s.alice, request))
		due := s.inside(s.alice).Exit
		require.True(t, s.calls(s.alice, request))
		s.mineAt(due)
		require.True(t, s.calls(s.alice, request))
		require.Equal(t, due, s.inside(s.alice).Exit)
		s.requireInside(15, 5, 0)

		s.reverts("NotOwner", s.bob, complete.Input, "anybody could choose when Alice's money leaves")
		require.True(t, s.calls(s.alice, complete))
		require.False(t, s.calls(s.alice, complete))
		require.Zero(t, s.inside(s.alice).Exit)
		s.has(s.alice, dollars(15))
	})
}

// Anybody can create a vault, but only once, and its address does not depend on the sender.
func TestVaultIsCreatedOnce(t *testing.T) {
	inVaultsV2(t, func(t *testing.T, s *vaultFixture) {
		first := s.inContract(s.committee)
		require.False(t, s.calls(s.bob, s.creation(first, exitDelay)))
		s.requireInside(15, 5, 0)
		require.True(t, s.calls(s.bob, s.creation(first, exitDelay+1)))
		delay, err := vault.DecodeDelay(s.view(vault.Address(first, exitDelay+1), vault.EncodeDelay()))
		require.NoError(t, err)
		require.EqualValues(t, exitDelay+1, delay)
	})
}

// A node shows the transaction that created a version 1 vault, which peers compare with their own creation code.
func TestVaultCreationIsFound(t *testing.T) {
	inVaults(t, func(t *testing.T, s *vaultFixture) {
		code, err := s.node.VaultCreation(t.Context(), s.address)
		if s.version == vault.V2 {
			require.ErrorIs(t, err, tempo.ErrForeignCreation, "a contract has created it")
			return
		}
		require.NoError(t, err)
		require.Equal(t, s.creation(s.inContract(s.committee), exitDelay), tx76.Call{Input: code})
	})
}
