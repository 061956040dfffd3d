//go:build e2e

package testnet_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/p2ptest"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// requireWaits requires that a payee does not accept a payment, for a reason.
func requireWaits(t *testing.T, payee *testnet.Peer, id fastpay.ID, reason string) {
	t.Helper()
	require.False(t, acceptsWithin(t, payee, id, 4*time.Second))
	order, _, err := payee.Client.Orders().Show(id)
	require.NoError(t, err)
	require.Contains(t, order.Decision.Reason, reason)
}

// One of four validators is down, and the dishonest Grace gives the deciding vote to Bob alone. She also confirms every QC
// that he sends. He accepts the payment only when an honest validator has its QC, and may then go offline.
func TestPayeeThatAloneHasTheQCMayGoOffline(t *testing.T) {
	forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startShops(t, ctx, func(cfg *testnet.Config) { four(cfg); kind(cfg) }, nil)
		defer s.close(t)
		bob, payer := s.Peer("bob"), s.manualPayer(t, "alice")
		tx := payer.sign(t, payer.envelope(bob.Client.Address(), 1))
		s.crash(t, "frank")
		s.crash(t, "alice")
		deciding := s.forgeVote(t, ctx, s.Committee(), tx, "grace")
		s.impostor(t, ctx, "grace", func(_ *p2p.Config, r *p2ptest.Recorder) {
			r.SubmitBy(func(context.Context, p2p.PeerID, []fastpay.Payment) []p2p.SubmitResult {
				return []p2p.SubmitResult{{Certificate: deciding}}
			})
		})
		s.net.Partition([]string{"bob"}, []string{"dave", "edgar"})
		require.NoError(t, bob.Replica.AddPayment(fastpay.Payment{Tx: tx}))
		for _, name := range []string{"dave", "edgar"} {
			vote := s.Peer(name).Validator.Submit(ctx, "", []fastpay.Payment{{Tx: tx}})[0].Certificate
			require.NoError(t, bob.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddCertificate(vote)) }))
		}
		require.NoError(t, bob.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddCertificate(deciding)) }))
		requireWaits(t, bob, tx.ID(), "too few validators have confirmed")
		require.Equal(t, fastpay.StageAccepted, stage(s.Peer("dave"), tx.ID()))

		s.accepts.Store(false)
		s.net.Heal()
		require.True(t, acceptsWithin(t, bob, tx.ID(), time.Minute))
		s.crash(t, "bob")
		s.accepts.Store(true)
		waitStage(t, ctx, s.Peer("dave"), tx.ID(), fastpay.StageFinalized)
	})
}

// Acceptance takes one more round trip, and not a block, while a validator is down.
func TestPayeeAcceptsWithOneOfFourDown(t *testing.T) {
	forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
		s := startShops(t, ctx, func(cfg *testnet.Config) { four(cfg); kind(cfg) }, nil)
		defer s.close(t)
		s.accepts.Store(false)
		alice, bob := s.Peer("alice"), s.Peer("bob")
		require.True(t, acceptsWithin(t, bob, pay(t, ctx, alice, bob, 1), time.Second))
		require.Zero(t, metric(t, bob, metricPushed, nil), "all validators have voted")
		s.crash(t, "grace")
		for range 3 {
			require.True(t, acceptsWithin(t, bob, pay(t, ctx, alice, bob, 1), time.Second))
		}
		// Bob's payments are not consecutive in Alice's lane.
		first := pay(t, ctx, alice, bob, 1)
		pay(t, ctx, alice, s.Peer("carol"), 1)
		pay(t, ctx, alice, bob, 1)
		require.True(t, acceptsWithin(t, bob, first, time.Second))
	})
}

// The wallets cannot reach Grace, and Frank does not vote. Dave and Edgar relay her votes, so no wallet has to request them.
func TestVotesAreRelayedPastAValidatorThatRefuses(t *testing.T) {
	for lack, fault := range map[p2p.Lack]func(*validator.Config){
		p2p.LackVotes: func(c *validator.Config) { c.Follower = stuckFollower{c.Chain} },
		p2p.LackFees:  func(c *validator.Config) { c.Settlement.Budget = 1 },
	} {
		t.Run(string(lack), func(t *testing.T) {
			forKinds(t, bothKinds, func(t *testing.T, ctx context.Context, kind func(*testnet.Config)) {
				var faulty bool
				s := startShops(t, ctx, func(cfg *testnet.Config) {
					four(cfg)
					kind(cfg)
					editValidators(cfg, func(_ string, c *validator.Config) {
						if faulty {
							fault(c)
						}
					})
				}, nil)
				defer s.close(t)
				alice, bob := s.Peer("alice"), s.Peer("bob")
				waitStage(t, ctx, s.Peer("frank"), pay(t, ctx, alice, bob, 1), fastpay.StageFinalized)
				waitBlocks(t, ctx, s.Peer("frank"), 2) // he recognizes a stuck node by the blocks that he has stored
				s.net.Partition([]string{"alice", "bob"}, []string{"grace"})
				require.NoError(t, s.Peer("frank").Stop())
				faulty = true
				s.restart(t, "frank", s.disks["frank"])
				for _, wallet := range []*testnet.Peer{alice, bob} {
					_, err := wallet.Node.Await(ctx, s.Committee().ID(), func(p2p.Readiness) bool {
						members := wallet.Node.Members(s.Committee().ID())
						return slices.ContainsFunc(members, func(m p2p.MemberInfo) bool { return m.Reached() && slices.Contains(m.Lacks, lack) }) &&
							slices.ContainsFunc(members, func(m p2p.MemberInfo) bool { return m.Name == "grace" && !m.Reached() })
					})
					require.NoError(t, err)
				}

				s.accepts.Store(false)
				id := pay(t, ctx, alice, bob, 1)
				require.True(t, acceptsWithin(t, bob, id, time.Minute))
				waitStage(t, ctx, alice, id, fastpay.StageCertified)
				for _, wallet := range []*testnet.Peer{alice, bob} {
					require.Zero(t, metric(t, wallet, "allegro_sync_recovered_items_total", prometheus.Labels{"kind": "ids"}), wallet.Name)
				}
			})
		})
	}
}

// Grace's vote always arrives long after the quorum. go test -v prints the time from each QC to Bob's acceptance.
func TestPayeeStopsWaitingForADistantValidator(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, func(cfg *testnet.Config) { four(cfg); inAccounts(cfg) }, nil)
		defer s.close(t)
		s.accepts.Store(false)
		for name, oneWay := range map[string]time.Duration{"dave": 5, "edgar": 15, "frank": 25, "grace": 100} {
			s.net.Host(name).Degrade(oneWay*time.Millisecond, 0)
		}
		alice, bob := s.Peer("alice"), s.Peer("bob")
		var took []time.Duration // in virtual time
		for range 7 {
			time.Sleep(700 * time.Millisecond)
			id := pay(t, ctx, alice, bob, 1)
			waitStage(t, ctx, bob, id, fastpay.StageCertified)
			certified := time.Now()
			require.True(t, acceptsWithin(t, bob, id, time.Minute))
			took = append(took, time.Since(certified))
		}
		t.Log(took)
		require.Less(t, slices.Min(took[4:]), slices.Min(took[:2])*2/3)
	})
}

// Anyone could make Bob's payment revert by submitting it before Alice's. Carol accepts it once a block has Alice's.
func TestPayeeWaitsForACreditInOrdinaryAccounts(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, inAccounts, map[string]uint64{"carol": 0})
		defer s.close(t)
		s.accepts.Store(false)
		bob, carol := s.Peer("bob"), s.Peer("carol")
		credit := pay(t, ctx, s.Peer("alice"), bob, 10)
		waitStage(t, ctx, bob, credit, fastpay.StageCertified)
		id := pay(t, ctx, bob, carol, 10)
		requireWaits(t, carol, id, "its payer has yet to receive the money")
		waitStage(t, ctx, bob, credit, fastpay.StageIncluded) // Bob settles it
		require.True(t, acceptsWithin(t, carol, id, 4*time.Second))
		require.Equal(t, fastpay.StageCertified, stage(carol, id))
	})
}

// Alice cites Bob's own pending payment without needing it. Bob cannot sponsor that one, and settles hers without it.
func TestPayeeSettlesWithoutAnUnneededCredit(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, inAccounts, nil)
		defer s.close(t)
		s.accepts.Store(false)
		bob, payer := s.Peer("bob"), s.manualPayer(t, "alice")
		own := pay(t, ctx, bob, s.Peer("alice"), 1)
		waitStage(t, ctx, bob, own, fastpay.StageCertified)
		s.crash(t, "alice")
		env := payer.envelope(bob.Client.Address(), 1)
		env.Parents, env.ValidBefore = []fastpay.ID{own}, qc(t, bob, own).Tx().Envelope().ValidBefore
		tx := payer.sign(t, env)
		s.certifyByHand(t, ctx, tx, bob, "dave", "edgar")
		require.True(t, acceptsWithin(t, bob, tx.ID(), 4*time.Second))
		waitStage(t, ctx, bob, tx.ID(), fastpay.StageFinalized)
		require.Equal(t, fastpay.StageCertified, stage(bob, own))
	})
}

func TestPayeeWaitsForTheBlockInSubBlockLanes(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		s := startShops(t, ctx, inSubBlocks, nil)
		defer s.close(t)
		s.accepts.Store(false)
		requireWaits(t, s.Peer("bob"), pay(t, ctx, s.Peer("alice"), s.Peer("bob"), 1), "only one validator can settle it")
	})
}
