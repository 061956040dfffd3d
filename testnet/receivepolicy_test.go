//go:build e2e

package testnet_test

import (
	"context"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// ownKey is a nonce key that payees use in addition to their lane.
var ownKey = *uint256.NewInt(99)

// refuses sends a transaction that makes a payee refuse all transfers, and names the account that may claim them.
func (v *virtual) refuses(t *testing.T, ctx context.Context, payee *manualPayer, nonce uint64, claimant common.Address) {
	t.Helper()
	v.call(t, ctx, payee, ownKey, nonce, tempo.PolicyRegistry, tempo.EncodeSetReceivePolicy(0, 1, claimant))
}

// withPolicies configures a chain on which payees can refuse transfers.
func withPolicies(cfg *testnet.Config) {
	attacked(cfg)
	cfg.Clients = append(cfg.Clients, testnet.Account{Name: "carol", Balance: 5 * testnet.Dollar})
	cfg.EditChain = func(c *devchain.Config) { c.Fork = devchain.T6 }
}

// evidence returns a peer's chain evidence for a payment's stage.
func evidence(t *testing.T, p *testnet.Peer, id fastpay.ID) fastpay.StageEvidence {
	t.Helper()
	var e fastpay.StageEvidence
	p.Replica.Read(func(b *fastpay.Board) { e, _ = b.StageEvidence(id) })
	return e
}

// A payee refuses all transfers before it is paid. The payer's wallet refuses the payment, and so does each validator
// if the payer signs it anyway.
func TestRefusedPaymentIsNotCertified(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 37, withPolicies)
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		payCents(t, ctx, alice, bob, 100) // all peers now know the pair of accounts
		v.refuses(t, ctx, v.manualPayer(t, "bob"), 0, common.Address{})
		waitBlocks(t, ctx, bob, 4)

		_, err := alice.Client.Pay(ctx, orderOf(bob, 100))
		require.ErrorIs(t, err, fastpay.ReceivePolicy)
		require.ErrorContains(t, err, "the receive policy of "+bob.Client.Address().Hex()+" refuses money from "+alice.Client.Address().Hex())
		findStage(t, ctx, carol, payCents(t, ctx, alice, carol, 100), fastpay.StageFinalized)

		require.NoError(t, v.Peer("mallory").Stop())
		mallory, hand := v.manualPayer(t, "mallory"), v.stranger(t, ctx, "stranger", nil)
		tx := mallory.sign(t, mallory.envelope(bob.Client.Address(), 1))
		for _, p := range v.validators() {
			hand.refused(t, ctx, p.Name, fastpay.ReceivePolicy, tx)
		}
		v.requireSound(t)
	})
}

// A payee refuses a payment after it was certified, spends the money, and then claims it, which cannot be prevented.
// All peers see who has the money: the payer must not pay again, and the next payee was not paid.
func TestPayeeRefusesSpendsAndClaimsAPayment(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 38, withPolicies)
		defer v.close(t)
		alice, bob, carol, payee := v.Peer("alice"), v.Peer("bob"), v.Peer("carol"), v.manualPayer(t, "bob")
		findStage(t, ctx, bob, payCents(t, ctx, alice, bob, 100), fastpay.StageFinalized)

		v.refuses(t, ctx, payee, 0, payee.address) // it waits in the pool, not yet in a block
		first := payCents(t, ctx, alice, bob, 1000)
		second := payCents(t, ctx, bob, carol, 1500)
		for _, p := range v.Peers {
			findStage(t, ctx, p, first, fastpay.StageConflicted)
			findStage(t, ctx, p, second, fastpay.StageFailed)
			e := evidence(t, p, first)
			require.Equal(t, fastpay.CauseReceivePolicy, e.Cause, p.Name)
			require.Equal(t, payee.address, e.Claimant, p.Name)
			spent := evidence(t, p, second)
			require.Equal(t, fastpay.CauseBeforeParent, spent.Cause, p.Name)
			require.Equal(t, first, spent.Parent, p.Name)
		}
		record := func(id fastpay.ID) replica.Record {
			waitBlocks(t, ctx, alice, 2)
			r, held := alice.Replica.Record(id)
			require.True(t, held)
			return r
		}
		made := record(first)
		require.True(t, made.Final)
		require.False(t, made.CameToNothing(), "a payer that paid again would pay twice")

		v.call(t, ctx, payee, ownKey, 1, tempo.ReceivePolicyGuard, tempo.EncodeClaim(payee.address, []byte(made.Evidence.Receipt)))
		waitBlocks(t, ctx, alice, 3)
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 4 * testnet.Dollar, "bob": 16 * testnet.Dollar, "carol": 5 * testnet.Dollar})
		findStage(t, ctx, carol, payCents(t, ctx, bob, carol, 1600), fastpay.StageFinalized)
		v.requireSound(t)
	})
}

// A payee refuses a lane's first payment after it was certified, in a network whose committee sets no gas limit.
// Recording the refusal runs out of gas, and the payer keeps the money.
func TestFirstRefusedPaymentRunsOutOfGas(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 39, func(cfg *testnet.Config) {
			withPolicies(cfg)
			cfg.EditFile = func(f *netfile.File) { f.Committees[0].GasLimit, f.Committees[0].TipPerGas = 0, netfile.Amount{} }
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitBlocks(t, ctx, bob, 1)
		v.refuses(t, ctx, v.manualPayer(t, "bob"), 0, common.Address{})
		id := payCents(t, ctx, alice, bob, 1000)
		for _, p := range v.Peers {
			findStage(t, ctx, p, id, fastpay.StageFailed)
			require.Equal(t, fastpay.CauseOutOfGas, evidence(t, p, id).Cause, p.Name)
		}
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 15 * testnet.Dollar, "bob": 5 * testnet.Dollar})
		v.requireSound(t)
	})
}
