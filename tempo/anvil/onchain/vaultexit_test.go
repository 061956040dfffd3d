//go:build e2e

package onchain_test

import (
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
)

// advanceClock advances the chain's clock for every peer.
func (s *vaultNetwork) advanceClock(by time.Duration) {
	s.t.Helper()
	s.do("evm_increaseTime", int(by/time.Second))
	s.do("evm_mine")
	s.waitFinal()
}

// Alice and Carol request an exit and then try to pay, Alice through her wallet and Carol bypassing hers. Every peer
// refuses and gives the reason. After the delay their money is outside, where the vault cannot use it for a payment.
func TestVaultExitBeforeAPayment(t *testing.T) {
	t.Parallel()
	inEachVersion(t, vaultExitBeforeAPayment)
}

func vaultExitBeforeAPayment(t *testing.T, s *vaultNetwork) {
	for _, name := range []string{"alice", "carol"} {
		require.True(t, s.succeeded(s.requestExit(name)))
	}
	s.advanceClock(maxLife / 2)
	_, err := s.Peer("alice").Client.Pay(s.ctx, s.order("bob", 10))
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	require.ErrorContains(t, err, "has a pending exit")
	late := s.envelope("carol", "bob", 5)
	for _, text := range s.requireRefused(fastpay.InsufficientFunds, s.sign("carol", late)) {
		require.Contains(t, text, "has a pending exit")
	}

	require.False(t, s.succeeded(s.completeExit("alice")), "the delay is not over")
	s.advanceClock(maxLife / 2)
	for _, name := range []string{"alice", "carol"} {
		require.True(t, s.succeeded(s.completeExit(name)))
	}
	s.outside(map[string]uint64{"alice": 15, "carol": 5})
	require.Equal(t, vault.Funds, s.collude("carol", late), "had the validators certified it, Bob would not be paid")
	s.balances(map[string]uint64{"alice": 0, "bob": 5, "carol": 0})
}

// Alice pays and requests an exit before any block includes the payment. Bob can still spend the money. Both payments
// settle in the last second before they expire, right after Alice has tried to complete her exit.
func TestVaultExitAfterAPayment(t *testing.T) {
	t.Parallel()
	inEachVersion(t, vaultExitAfterAPayment)
}

func vaultExitAfterAPayment(t *testing.T, s *vaultNetwork) {
	s.swallow(true)
	t1 := s.pay("alice", "bob", 10)
	require.True(t, s.succeeded(s.requestExit("alice")))
	s.waitFinal()
	t2 := s.pay("bob", "carol", 10)
	require.Equal(t, []fastpay.ID{t1}, s.tx(t2).Envelope().Parents)

	s.halt()
	early, settled := s.completeExit("alice"), s.settle(s.payer, s.list("carol", t1, t2))
	last := min(s.tx(t1).Envelope().ValidBefore, s.tx(t2).Envelope().ValidBefore) - 1
	s.do("evm_mine", hexutil.Uint64(last))
	require.False(t, s.succeeded(early), "the exit takes longer than the payments live")
	require.True(t, s.succeeded(settled))
	s.resume()
	s.waitStage(t1, fastpay.StageFinalized)
	s.waitStage(t2, fastpay.StageFinalized)
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})

	s.advanceClock(maxLife)
	require.True(t, s.succeeded(s.completeExit("alice")))
	s.outside(map[string]uint64{"alice": 5})
}

// Alice requests an exit and deposits a cent in one transaction. Peers still detect the exit, and certify no payment
// that she could take back.
func TestVaultExitWithADeposit(t *testing.T) {
	t.Parallel()
	inEachVersion(t, vaultExitWithADeposit)
}

func vaultExitWithADeposit(t *testing.T, s *vaultNetwork) {
	first := s.pay("alice", "bob", 1)
	s.waitStage(first, fastpay.StageFinalized) // every validator has cached her account
	s.setBalance(testnet.Asset, s.accounts["alice"], testnet.Dollar)
	cent := uint256.NewInt(testnet.Dollar / 100)
	require.True(t, s.succeeded(s.send(s.accounts["alice"], 3_000_000,
		tx76.Call{To: &s.vault, Input: s.version().EncodeRequestExit(testnet.Asset, s.address("alice"))},
		tx76.Call{To: &testnet.Asset, Input: tempo.EncodeApprove(s.vault, cent)},
		tx76.Call{To: &s.vault, Input: vault.EncodeDeposit(testnet.Asset, cent.ToBig())})))
	s.advanceClock(maxLife - time.Minute)

	_, err := s.Peer("alice").Client.Pay(s.ctx, s.order("bob", 10))
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	late := s.envelope("alice", "bob", 10)
	late.Seq, late.Prev = 1, first
	s.requireRefused(fastpay.InsufficientFunds, s.sign("alice", late))
}

// Alice exits the vault, deposits again, and can pay as before.
func TestVaultPaysAgainAfterAnExit(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	require.True(t, s.succeeded(s.requestExit("alice")))
	s.waitFinal()
	_, err := s.Peer("alice").Client.Pay(s.ctx, s.order("bob", 10))
	require.ErrorContains(t, err, "has a pending exit") // every wallet and validator that read her account has cached the exit
	s.advanceClock(maxLife)
	require.True(t, s.succeeded(s.completeExit("alice")))
	s.deposit("alice", 15)
	s.waitStage(s.pay("alice", "bob", 10), fastpay.StageFinalized)
	s.balances(map[string]uint64{"alice": 5, "bob": 15})
	s.outside(map[string]uint64{"alice": 0})
}

// deposit makes a client deposit an amount in dollars.
func (s *vaultNetwork) deposit(name string, dollars uint64) {
	s.t.Helper()
	amount := uint256.NewInt(dollars * testnet.Dollar)
	require.True(s.t, s.succeeded(s.send(s.accounts[name], 2_000_000,
		tx76.Call{To: &testnet.Asset, Input: tempo.EncodeApprove(s.vault, amount)},
		tx76.Call{To: &s.vault, Input: vault.EncodeDeposit(testnet.Asset, amount.ToBig())})))
	s.waitFinal()
}
