//go:build e2e

package onchain_test

import (
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/vault"
)

// No peer submits before the expiry. Every peer shows both certificates as void, and no money moves.
func TestVaultNobodySubmits(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	t1, t2 := s.pay("alice", "bob", 10), s.pay("bob", "carol", 10)
	list := s.list("carol", t1, t2)
	s.advanceClock(maxLife)
	s.waitStage(t1, fastpay.StageExpired)
	s.waitStage(t2, fastpay.StageExpired)
	require.Equal(t, []vault.Result{vault.Expired, vault.Expired}, s.results(list.Input()))
	s.balances(map[string]uint64{"alice": 15, "bob": 5, "carol": 5})
}

// A child's batch with a higher tip overtakes its parent's and is skipped. The child is only delayed by a block.
func TestVaultChildOvertakes(t *testing.T) {
	t.Parallel()
	s := inVaultOn(t, onAnvil(anvil.Options{Hardfork: "t4", OwnFees: true}), nil)
	s.swallow(true)
	t1, t2 := s.pay("alice", "bob", 10), s.pay("bob", "carol", 10)
	s.halt()
	parent := s.settle(s.payer, s.list("bob", t1))
	s.tip = 5_000_000_000
	child := s.settle(s.accounts["alice"], s.list("carol", t2))
	s.resume()
	require.True(t, s.succeeded(parent) && s.succeeded(child))
	s.balances(map[string]uint64{"alice": 5, "bob": 15, "carol": 5})

	s.swallow(false)
	s.waitStage(t2, fastpay.StageFinalized)
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}

// The chain halts until the exact second of the expiry. The pending batch is then executed, but too late.
func TestVaultChainHalts(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	t1 := s.pay("alice", "bob", 10)
	s.halt()
	waiting := s.settle(s.payer, s.list("bob", t1))
	s.requireCertifiedOnly(t1)
	s.do("evm_mine", hexutil.Uint64(s.tx(t1).Envelope().ValidBefore))
	require.True(t, s.succeeded(waiting))
	s.resume()
	s.waitStage(t1, fastpay.StageExpired)
	s.balances(map[string]uint64{"alice": 15, "bob": 5})
}
