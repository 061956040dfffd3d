//go:build e2e

package testnet_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
)

// inBothKinds runs a test in a vault and with ordinary accounts.
func inBothKinds(t *testing.T, run func(t *testing.T, ctx context.Context, lane netfile.Lane)) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.VaultLane, netfile.PaymentLane} {
		t.Run(string(lane), func(t *testing.T) {
			inBubble(t, func(t *testing.T, ctx context.Context) { run(t, ctx, lane) })
		})
	}
}

// voteEverywhere submits a payment to every validator and requires its vote.
func (s *stranger) voteEverywhere(t *testing.T, ctx context.Context, v *virtual, tx *fastpay.Tx) {
	t.Helper()
	for _, p := range v.validators() {
		s.vote(t, ctx, p.Name, tx)
	}
}

// Alice signs two payments that every validator refuses: one from an empty account, and one for a used slot of her lane that
// cites the first. Her next payment settles.
func TestRefusedPaymentHoldsUpNoSettlement(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startReady(t, ctx, 81, func(cfg *testnet.Config) { four(cfg); cfg.Lane = lane })
		defer v.close(t)
		require.NoError(t, v.Peer("alice").Stop())
		alice, s := v.manualPayer(t, "alice"), v.stranger(t, ctx, "mallory", nil)

		first := alice.sign(t, alice.envelope(common.Address{1}, 1))
		s.voteEverywhere(t, ctx, v, first)
		for _, p := range v.validators() {
			waitStage(t, ctx, p, first.ID(), fastpay.StageFinalized)
		}
		waitBlocks(t, ctx, v.Peer("dave"), 1)

		key := crypto.ToECDSAUnsafe(crypto.Keccak256([]byte("an empty account")))
		empty := &manualPayer{key, crypto.PubkeyToAddress(key.PublicKey), alice.rules, v}
		unfunded := empty.sign(t, empty.envelope(alice.address, 1))
		env := alice.envelope(common.Address{2}, 1)
		env.Parents, env.Restart = []fastpay.ID{unfunded.ID()}, first.Envelope().ValidBefore // so it is no equivocation
		late := alice.sign(t, env)
		for _, p := range v.validators() {
			require.NotNil(t, s.submit(t, ctx, p.Name, unfunded).Reject)
			require.NotNil(t, s.submit(t, ctx, p.Name, late).Reject)
		}

		// The payee runs no wallet, so only the validators can settle.
		paid := alice.sign(t, alice.after(first, common.Address{3}, 10))
		s.voteEverywhere(t, ctx, v, paid)
		waitStage(t, ctx, v.Peer("dave"), paid.ID(), fastpay.StageFinalized)
		v.requireSound(t)
	})
}

// Alice cites a refused payment for a used slot, which validators accept as executed. The validator then loses that payment,
// as it does when a flood evicts it: here by being given only the QC of the payment that cites it.
func TestUnknownParentHoldsUpNoSettlement(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startReady(t, ctx, 83, func(cfg *testnet.Config) { cfg.Validators, cfg.Lane = 1, lane })
		defer v.close(t)
		require.NoError(t, v.Peer("alice").Stop())
		alice, dave := v.manualPayer(t, "alice"), v.Peer("dave")
		env := alice.envelope(common.Address{1}, 1)
		env.Parents = []fastpay.ID{{1}}
		paid := alice.sign(t, env)
		proof := v.forgeQC(t, ctx, v.Committee(), paid, "dave")
		require.NoError(t, dave.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(proof)) }))
		waitStage(t, ctx, dave, paid.ID(), fastpay.StageFinalized)
	})
}

// forgeQC signs a QC with the keys of all members of a committee, bypassing their validators.
func (v *virtual) forgeQC(t *testing.T, ctx context.Context, c *fastpay.Committee, tx *fastpay.Tx, signers ...string) *fastpay.QC {
	t.Helper()
	certificates := make([]*fastpay.Certificate, len(signers))
	for _, name := range signers {
		vote := v.forgeVote(t, ctx, c, tx, name)
		certificates[vote.Signer()] = vote
	}
	return fastpay.NewQC(c, tx, certificates)
}

// forgeVote signs a vote with a member's key, bypassing its validator.
func (v *virtual) forgeVote(t *testing.T, ctx context.Context, c *fastpay.Committee, tx *fastpay.Tx, name string) *fastpay.Certificate {
	t.Helper()
	root, err := c.BatchRoot([]fastpay.ID{tx.ID()})
	require.NoError(t, err)
	key := v.signers[name].Key()
	index, _ := c.Index(key[:])
	signature, err := v.signers[name].(validator.VaultSigner).SignVaultVotes(ctx, c, 1, root) // signs for both kinds of committee
	require.NoError(t, err)
	votes, err := fastpay.NewBatch(c, index, []fastpay.ID{tx.ID()}, signature)
	require.NoError(t, err)
	return votes.Certificate(0)
}

// Nora has replaced Dave. His old key then votes for a payment that names his committee and is valid for an hour, which the
// contract never executes.
func TestVaultPayeeAcceptsNothingOfAReplacedCommittee(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startChanging(t, ctx, 82, 1)
		defer v.close(t)
		old, s := v.Committee(), v.stranger(t, ctx, "mallory", func(cfg *p2p.Config, _ *p2ptest.Recorder) { cfg.Peers = v.nora.Addresses })
		next := v.choose(t, ctx, v.Peer("dave"))
		nora := v.Peer("nora")
		waitBoard(t, ctx, nora, "the new epoch", func(b *fastpay.Board) bool { return b.Finalized().Time >= next.Start()+10 })
		require.NoError(t, nora.Validator.AwaitSigning(ctx, next.ID()))
		v.crash(t, "dave")
		require.NoError(t, v.Peer("alice").Stop())

		alice := v.manualPayer(t, "alice")
		env := alice.envelope(v.Peer("bob").Client.Address(), 10)
		env.ValidBefore = uint64(time.Now().Unix()) + 3600
		paid := alice.sign(t, env)
		proof := v.forgeQC(t, ctx, old, paid, "dave")

		// Any payment may carry QCs. Nora refuses this one and keeps the QC, and Bob receives it when he next catches up.
		carrier := alice.sign(t, alice.after(paid, v.Peer("bob").Client.Address(), 1))
		results, err := s.Submit(ctx, nora.Node.ID(), []fastpay.Payment{{Tx: carrier, Parents: []*fastpay.QC{proof}}})
		require.NoError(t, err)
		require.NotNil(t, results[0].Reject)
		v.restart(t, "bob", v.crash(t, "bob"))
		bob := v.Peer("bob")
		waitBoard(t, ctx, bob, "the QC", func(b *fastpay.Board) bool { return b.Proved(paid.ID()) })
		require.False(t, acceptsWithin(t, bob, paid.ID(), 20*time.Second))
		for _, p := range []*testnet.Peer{bob, nora} {
			require.Equal(t, fastpay.StageRejected, stage(p, paid.ID()), p.Name)
			require.NotContains(t, failingConditions(p), "unsettled", p.Name)
		}
		_, err = nora.Validator.Successions().Rules().ParseQC(proof.Encode())
		require.ErrorIs(t, err, fastpay.ErrOutlivesEpoch)
	})
}

// The validator's chain node serves reads but accepts no transactions. Every role reports that long before the payment
// expires, recovers when the node does, and counts a payment that expires.
func TestEveryPeerReportsAPaymentThatDoesNotSettle(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startStalled(t, ctx, func(cfg *testnet.Config) { cfg.Lane = lane })
		defer v.close(t)
		requireAll := func(what string, want health.Severity) {
			t.Helper()
			for _, p := range v.watching {
				require.Equal(t, want, failingConditions(p)["unsettled"], "%s at %s", what, p.Name)
			}
		}
		dave := v.Peer("dave")
		id := v.payOutside(t, ctx)
		waitBlocks(t, ctx, dave, 10)
		requireAll("after 10 blocks", "")
		waitBlocks(t, ctx, dave, 10)
		requireAll("after 20 blocks", health.Degraded)
		waitBlocks(t, ctx, dave, 15)
		requireAll("after 35 blocks", health.Down)

		v.accepts.Store(true)
		for _, p := range v.watching {
			waitStage(t, ctx, p, id, fastpay.StageFinalized)
		}
		requireAll("after settlement", "")

		v.accepts.Store(false)
		id = v.payOutside(t, ctx)
		for _, p := range v.watching {
			waitStage(t, ctx, p, id, fastpay.StageExpired)
			require.Equal(t, 1.0, metric(t, p, "allegro_certified_expired_total", nil), p.Name)
		}
		requireAll("after the expiry", "")
	})
}

// Bob's first payment cites a credit that only his third one needs. The validator has missed that credit, and receives
// the QCs of the later payments when the first is final.
func TestPaymentWaitsForAMissedCredit(t *testing.T) {
	inBothKinds(t, func(t *testing.T, ctx context.Context, lane netfile.Lane) {
		v := startReady(t, ctx, 87, func(cfg *testnet.Config) { cfg.Validators, cfg.Lane = 1, lane })
		defer v.close(t)
		require.NoError(t, errors.Join(v.Peer("alice").Stop(), v.Peer("bob").Stop()))
		alice, bob, dave, shop := v.manualPayer(t, "alice"), v.manualPayer(t, "bob"), v.Peer("dave"), common.Address{1}
		receive := func(tx *fastpay.Tx) { // with Dave's key in place of the other validators' votes
			proof := v.forgeQC(t, ctx, v.Committee(), tx, "dave")
			require.NoError(t, dave.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(proof)) }))
		}
		credit, env := alice.sign(t, alice.envelope(bob.address, 10)), bob.envelope(shop, 2)
		env.Parents = []fastpay.ID{credit.ID()}
		first := bob.sign(t, env)
		second := bob.sign(t, bob.after(first, shop, 2))
		third := bob.sign(t, bob.after(second, shop, 2))

		receive(first)
		waitStage(t, ctx, dave, first.ID(), fastpay.StageFinalized)
		receive(second)
		receive(third)
		waitStage(t, ctx, dave, second.ID(), fastpay.StageFinalized)
		require.False(t, stage(dave, third.ID()).BadEnd(), "it was executed without the money")
		receive(credit)
		waitStage(t, ctx, dave, third.ID(), fastpay.StageFinalized)
	})
}
