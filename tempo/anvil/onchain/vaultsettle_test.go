//go:build e2e

package onchain_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/vault"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// All validators stop after Bob has the QC and before any has submitted a batch. Bob needs only the QC, a node and fee
// tokens to settle.
func TestVaultPayeeSettlesAlone(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.setBalance(testnet.FeeToken, s.accounts["bob"], 100*testnet.Dollar)
	s.swallow(true)
	t1 := s.pay("alice", "bob", 10)
	s.stopValidators()

	s.payer = s.accounts["bob"]
	settled := s.settle(s.payer, s.list("bob", t1))
	require.True(t, s.succeeded(settled))
	bob := s.Peer("bob")
	s.wait(bob, "the end of the payment", func(b *fastpay.Board) bool { return b.Stage(t1) == fastpay.StageFinalized })
	bob.Replica.Read(func(b *fastpay.Board) {
		evidence, _ := b.StageEvidence(t1)
		require.Equal(t, settled, evidence.ChainTx)
	})
	s.balances(map[string]uint64{"alice": 5, "bob": 15, "carol": 5})
}

// Carol can also settle alone when Bob pays her with money that he has not received yet. She accepts payments at their
// QC, so by then her wallet holds every payment that hers depends on.
func TestVaultPayeeSettlesItsDependencies(t *testing.T) {
	t.Parallel()
	s := inVault(t, func(cfg *testnet.Config) {
		edit := cfg.EditClient
		cfg.EditClient = func(name string, c *client.Config) {
			edit(name, c)
			c.Policy = acceptance.Policy{{At: fastpay.StageCertified}}
		}
	})
	s.swallow(true)
	t1, t2 := s.pay("alice", "bob", 10), s.pay("bob", "carol", 10)
	carol := s.Peer("carol")
	s.until("Carol's acceptance", func() bool {
		order, _, err := carol.Client.Orders().Show(t2)
		return err == nil && order.State == orders.Accepted
	})
	s.stopValidators()
	list := new(vaultlist.List)
	for _, id := range []fastpay.ID{t1, t2} {
		qc, err := carol.Client.QC(id)
		require.NoError(t, err)
		require.True(t, list.Add(qc, true))
	}
	require.True(t, s.succeeded(s.settle(s.payer, list)))
	s.wait(carol, "the end of her payment", func(b *fastpay.Board) bool { return b.Stage(t2) == fastpay.StageFinalized })
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}

// closedNode rejects transactions until it is opened.
type closedNode struct {
	*tempo.Chain
	open *atomic.Bool
}

func (n closedNode) Send(ctx context.Context, raw []byte) (common.Hash, error) {
	if n.open.Load() {
		return n.Chain.Send(ctx, raw)
	}
	return common.Hash{}, tempo.ErrUnreachable
}

// A stranger settles both payments first. The validators' batches are in the same block and have no effect.
func TestVaultStrangerSettles(t *testing.T) {
	t.Parallel()
	var open atomic.Bool
	s := inVault(t, func(cfg *testnet.Config) {
		edit := cfg.EditValidator
		cfg.EditValidator = func(name string, c *validator.Config) {
			edit(name, c)
			c.Chain = closedNode{c.Chain.(*tempo.Chain), &open}
		}
	})
	s.halt()
	s.waitLatest()
	t1, t2 := s.pay("alice", "bob", 10), s.pay("bob", "carol", 10)
	first := s.settle(s.payer, s.list("carol", t1, t2))
	open.Store(true)
	s.waitSubmissions(2) // in addition to the stranger's, which is still pending
	s.resume()
	for _, id := range []fastpay.ID{t1, t2} {
		evidence := s.waitStage(id, fastpay.StageFinalized)
		require.Equal(t, first, evidence.ChainTx)
		together, err := s.eth.TransactionCount(s.ctx, evidence.Block.Hash)
		require.NoError(t, err)
		require.Greater(t, together, uint(1), "the validators' lists were executed too")
	}
	s.waitFinal()
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 15})
}

// Alice pays Bob with a payout. He receives the money outside the vault, once, and cannot also spend it inside: the
// validators refuse a payment that relies on it, and so does the contract.
func TestVaultPayout(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	order := s.order("bob", 10)
	order.Payout = true
	t1, err := s.Peer("alice").Client.Pay(s.ctx, order)
	require.NoError(t, err)
	s.wait(s.Peer("bob"), "the QC", func(b *fastpay.Board) bool { _, held := b.QC(t1); return held })

	onward := s.order("carol", 10)
	_, err = s.Peer("bob").Client.Pay(s.ctx, onward)
	require.ErrorIs(t, err, fastpay.InsufficientFunds)
	onward.Parents = client.Parents{IDs: []fastpay.ID{t1}}
	_, err = s.Peer("bob").Client.Pay(s.ctx, onward)
	require.ErrorIs(t, err, fastpay.InvalidParentQC)
	twice := s.envelope("bob", "carol", 10, t1)
	s.requireRefused(fastpay.InvalidParentQC, s.sign("bob", twice))

	s.swallow(false)
	s.waitStage(t1, fastpay.StageFinalized)
	s.waitFinal()
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 5})
	s.outside(map[string]uint64{"alice": 0, "bob": 10, "carol": 0})
	s.requireRefused(fastpay.InvalidParentQC, s.sign("bob", twice))
	require.Equal(t, vault.Funds, s.collude("bob", twice))
	s.balances(map[string]uint64{"alice": 5, "bob": 5, "carol": 5})
}

// The gas limit of a batch is enough for payouts to accounts that have no balance outside the vault yet.
func TestVaultGasOfPayouts(t *testing.T) {
	t.Parallel()
	s := inVault(t, func(cfg *testnet.Config) { cfg.Clients = testnet.SceneAccounts(12) })
	s.swallow(true)
	alice, list := s.Clients()[0], new(vaultlist.List)
	for _, payee := range s.Clients()[1:] {
		order := s.order(payee.Name, 1)
		order.Payout = true
		id, err := alice.Client.Pay(s.ctx, order)
		require.NoError(t, err)
		_, err = alice.Client.Wait(s.ctx, id, fastpay.StageCertified)
		require.NoError(t, err)
		qc, err := alice.Client.QC(id)
		require.NoError(t, err)
		require.True(t, list.Add(qc, false)) // they have accounts inside
	}
	require.True(t, s.succeeded(s.settle(s.payer, list)))
	for _, payee := range s.Clients()[1:] {
		s.outside(map[string]uint64{payee.Name: 1})
	}
}

// Validators limit their pending batches by the expected gas. For a batch with QCs, it is close to what the chain charges.
func TestVaultExpectedGasOfQCs(t *testing.T) {
	t.Parallel()
	s := inVault(t, nil)
	s.swallow(true)
	list := new(vaultlist.List)
	for range 10 {
		qc, err := s.Peer("bob").Client.QC(s.pay("alice", "bob", 1))
		require.NoError(t, err)
		require.True(t, list.Add(qc, false))
	}
	receipt := s.receipt(s.settle(s.payer, list))
	s.balances(map[string]uint64{"alice": 5, "bob": 15, "carol": 5})
	t.Logf("used %d gas, expected %d, limit %d", receipt.GasUsed, list.ExpectedGas(), list.Gas())
	require.InEpsilon(t, receipt.GasUsed, list.ExpectedGas(), 0.25)
}
