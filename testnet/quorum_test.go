//go:build e2e

package testnet_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// One of two validators has a payment, and loses power between its promise and its signature. The payment is never
// resubmitted. The validator signs after its restart, the other one receives the payment by sync, and the payee gets
// the QC.
func TestUncertifiedPaymentOfAPayerThatIsGone(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		disk, signer := &cutDisk{}, &cutSigner{}
		v := startReady(t, ctx, 15, func(cfg *testnet.Config) {
			faulty(disk, signer)(cfg)
			cfg.Aggregators = 0
		})
		defer v.close(t)
		bob := v.Peer("bob")
		require.NoError(t, v.Peer("alice").Stop())
		alice := v.manualPayer(t, "alice")
		cut := &powerCut{net: v, name: "dave"}
		signer.before.Store(cut)
		tx := alice.sign(t, alice.envelope(bob.Client.Address(), 10))
		_, err := v.stranger(t, ctx, "stranger", nil).Submit(ctx, v.Peer("dave").Node.ID(), []fastpay.Payment{{Tx: tx}})
		require.Error(t, err)
		signer.before.Store(nil)
		require.Equal(t, fastpay.StageUnknown, stage(bob, tx.ID()))
		require.NoError(t, v.Peer("dave").Stop())
		v.restart(t, "dave", cut.disk)
		requireStage(t, ctx, bob, tx.ID(), fastpay.StageCertified)
		waitStage(t, ctx, bob, tx.ID(), fastpay.StageFinalized)
		v.requireSound(t)
	})
}

// The payer loses power right after syncing its journal, with no validator reachable. After the restart the payment
// completes under the same id. A crash before the sync leaves no trace.
func TestPaymentSurvivesItsPayersCrash(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 16, nil)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		before := v.disks["alice"].CrashClone(vfs.CrashCloneCfg{})

		v.net.Partition([]string{"alice"}, []string{"dave", "edgar", "bob", "carol", "olivia"})
		id := pay(t, ctx, alice, bob, 10)
		var raw []byte
		alice.Replica.Read(func(b *fastpay.Board) {
			tx, _ := b.Tx(id)
			raw = tx.Encode()
		})
		after := v.crash(t, "alice")
		time.Sleep(20 * time.Second)
		v.net.Heal()

		// A disk from before the sync lacks the payment, and nothing was sent.
		v.restart(t, "alice", before)
		require.NoError(t, v.Peer("alice").Client.WaitReady(ctx))
		time.Sleep(10 * time.Second)
		for _, p := range v.Peers {
			require.Equal(t, fastpay.StageUnknown, stage(p, id), p.Name)
		}
		require.NoError(t, v.Peer("alice").Stop())

		v.restart(t, "alice", after)
		requireStage(t, ctx, bob, id, fastpay.StageCertified)
		bob.Replica.Read(func(b *fastpay.Board) {
			tx, _ := b.Tx(id)
			require.Equal(t, raw, tx.Encode())
		})
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		again := payNow(t, ctx, v.Peer("alice"), bob, 500)
		waitStage(t, ctx, bob, again, fastpay.StageFinalized)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 0, "bob": 20 * testnet.Dollar})
		v.requireSound(t)
	})
}

// A wallet itself refuses payments that validators would refuse, with the same code, and sends nothing.
func TestWalletRefusesUnpayableOrders(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 17, nil)
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		order := func(change func(*client.Order)) client.Order {
			o := orderOf(bob, 100)
			change(&o)
			return o
		}
		for _, tc := range []struct {
			name  string
			order client.Order
			want  fastpay.Code
		}{
			{"over the balance", orderOf(bob, 1501), fastpay.InsufficientFunds},
			{"to oneself", orderOf(alice, 1), fastpay.InvalidFormat},
			{"nothing", orderOf(bob, 0), fastpay.InvalidFormat},
			{"to nobody", order(func(o *client.Order) { o.To = common.Address{} }), fastpay.InvalidFormat},
			{"to a token", order(func(o *client.Order) { o.To = testnet.Asset }), fastpay.InvalidFormat},
			{"an unlisted asset", order(func(o *client.Order) { o.Asset = common.HexToAddress("0x20c0000000000000000000000000000000000009") }), fastpay.NotPaymentTx},
			{"citing an unknown payment", order(func(o *client.Order) { o.Parents = client.Parents{IDs: []fastpay.ID{{1}}} }), fastpay.MissingParentQC},
		} {
			_, err := alice.Client.Pay(ctx, tc.order)
			require.ErrorIs(t, err, tc.want, tc.name)
		}
		// A credit to another account provides no funds.
		id := payCents(t, ctx, bob, carol, 100)
		requireStage(t, ctx, alice, id, fastpay.StageCertified)
		_, err := alice.Client.Pay(ctx, order(func(o *client.Order) { o.Parents = client.Parents{IDs: []fastpay.ID{id}} }))
		require.ErrorIs(t, err, fastpay.InvalidParentQC)

		time.Sleep(10 * time.Second)
		require.Zero(t, metric(t, alice, "allegro_client_payments_total", nil))
		for _, p := range v.Peers {
			p.Replica.Read(func(b *fastpay.Board) { require.Equal(t, 1, b.Len(), "%s holds a refused payment", p.Name) })
		}
		v.requireSound(t)
	})
}

// With one of two validators down, a payment stays ACCEPTED without a QC. It certifies when the validator returns.
func TestTwoOfTwoWaitForTheSecond(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 11, nil)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		disk := v.crash(t, "edgar")
		id := pay(t, ctx, alice, bob, 10)
		waitStage(t, ctx, bob, id, fastpay.StageAccepted)
		time.Sleep(time.Minute)
		for _, p := range []*testnet.Peer{alice, bob, v.Peer("dave"), v.Peer("olivia")} {
			require.Equal(t, fastpay.StageAccepted, stage(p, id), p.Name)
		}
		v.restart(t, "edgar", disk)
		waitStage(t, ctx, bob, id, fastpay.StageFinalized)
		v.requireBalances(t, ctx, bob, map[string]uint64{"alice": 5 * testnet.Dollar, "bob": 15 * testnet.Dollar})
		v.requireSound(t)
	})
}

// A validator, a second payer and the aggregator are partitioned off while the majority certifies and settles. Nothing
// is certified twice, and after the partition heals every peer holds the same payments, QCs and stages.
func TestPartitionHeals(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 12, four)
		defer v.close(t)
		alice, bob, carol := v.Peer("alice"), v.Peer("bob"), v.Peer("carol")
		v.net.Partition([]string{"dave", "carol", "olivia"}, []string{"edgar", "frank", "grace", "alice", "bob"})

		t1 := payCents(t, ctx, alice, bob, 1000)
		t2 := payNow(t, ctx, bob, carol, 1000)
		requireStage(t, ctx, bob, t2, fastpay.StageCertified)
		// The payer in the minority gets one vote and no quorum.
		t3 := payNow(t, ctx, carol, bob, 100)
		waitStage(t, ctx, carol, t3, fastpay.StageAccepted)
		waitStage(t, ctx, bob, t2, fastpay.StageFinalized)
		require.Equal(t, fastpay.StageAccepted, stage(carol, t3))

		v.net.Heal()
		ids := []fastpay.ID{t1, t2, t3}
		v.requireAgreement(t, ctx, ids...)
		for _, id := range ids {
			require.Equal(t, fastpay.StageFinalized, stage(carol, id))
		}
		v.requireBalances(t, ctx, carol, map[string]uint64{"alice": 5 * testnet.Dollar, "bob": 6 * testnet.Dollar, "carol": 14 * testnet.Dollar})
		v.requireSound(t)
	})
}

// Only the payer holds the QC, because the validators could not reach each other when they voted.
func TestValidatorsRepairVotesThatGossipHasLost(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 12, func(c *testnet.Config) { c.Aggregators = 0 })
		defer v.close(t)
		alice, bob, dave := v.Peer("alice"), v.Peer("bob"), v.Peer("dave")
		v.net.Partition([]string{"dave"}, []string{"edgar"})
		for _, name := range []string{"dave", "edgar"} {
			_, err := v.Peer(name).Node.Await(ctx, v.Committee().ID(), func(r p2p.Readiness) bool { return !r.QuorumReachable() })
			require.NoError(t, err)
		}
		id := payCents(t, ctx, alice, bob, 100)
		require.NoError(t, errors.Join(alice.Stop(), bob.Stop()))
		require.Equal(t, fastpay.StageAccepted, stage(dave, id))
		v.net.Heal()
		waitBoard(t, ctx, dave, "settlement", func(b *fastpay.Board) bool { return b.Stage(id) == fastpay.StageFinalized })
	})
}

// A validator loses power after the payee has its vote, but before it has gossiped that vote. The other validator obtains the
// vote from whichever of the two remains, and settles the payment.
func TestPaymentSettlesAfterACrashWithinARound(t *testing.T) {
	t.Parallel()
	for _, lane := range []netfile.Lane{netfile.PaymentLane, netfile.VaultLane} {
		for _, source := range []string{"validator", "payee"} {
			t.Run(string(lane)+"/"+source, func(t *testing.T) {
				inBubble(t, func(t *testing.T, ctx context.Context) {
					v := startReady(t, ctx, 12, func(c *testnet.Config) { c.Aggregators, c.Lane = 0, lane })
					defer v.close(t)
					alice, bob, dave := v.Peer("alice"), v.Peer("bob"), v.Peer("dave")
					first := payCents(t, ctx, alice, bob, 100)
					// The gossip of the first vote ends a round, so the next round is a long one.
					waitBoard(t, ctx, dave, "the first QC", func(b *fastpay.Board) bool { _, held := b.QC(first); return held })
					id := payCents(t, ctx, alice, bob, 100)
					disk := v.crash(t, "edgar")
					require.NoError(t, alice.Stop())
					if source == "validator" {
						require.NoError(t, bob.Stop())
					}
					require.Equal(t, fastpay.StageAccepted, stage(dave, id))
					if source == "validator" {
						v.restart(t, "edgar", disk)
					}
					waitStage(t, ctx, dave, id, fastpay.StageFinalized)
					require.NotNil(t, qc(t, dave, id))
				})
			})
		}
	}
}

// requireAgreement waits until every running peer has the payments in the same terminal stage with their QCs, and all
// full peers hold the same data (I9).
func (v *virtual) requireAgreement(t *testing.T, ctx context.Context, ids ...fastpay.ID) {
	t.Helper()
	full := v.Peers[0]
	require.Nil(t, full.Client, "a wallet holds only its own payments")
	for _, p := range v.Peers {
		select {
		case <-p.Done():
			continue
		default:
		}
		for _, id := range ids {
			stop := pollPayment(ctx, p, id)
			waitBoard(t, ctx, p, "a final stage of "+id.String(), func(b *fastpay.Board) bool { return b.Stage(id).Terminal() })
			waitSame(t, ctx, p, full, "the stage of "+id.String(), func(b *fastpay.Board) fastpay.Stage { return b.Stage(id) })
			waitSame(t, ctx, p, full, "the QC of "+id.String(), func(b *fastpay.Board) bool { _, held := b.QC(id); return held })
			stop()
		}
		if p.Client == nil {
			waitSame(t, ctx, p, full, "all evidence", (*fastpay.Board).Digests)
		}
	}
}

// An aggregator and a payee start with empty disks after payments were certified, executed, expired and convicted. They
// reach the same state as the other peers, and the payee can spend its money.
func TestLateJoinersSeeTheSame(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 13, func(cfg *testnet.Config) {
			attacked(cfg)
			cfg.EditFile = shortLives
		})
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		for _, name := range []string{"mallory", "bob", "olivia"} {
			require.NoError(t, v.Peer(name).Stop())
		}
		mallory := v.manualPayer(t, "mallory")
		hand := v.stranger(t, ctx, "stranger", nil)
		to := bob.Client.Address()

		settled := payNow(t, ctx, alice, bob, 300)
		waitStage(t, ctx, alice, settled, fastpay.StageFinalized)
		lost, conflicting := mallory.sign(t, mallory.envelope(to, 1)), mallory.sign(t, mallory.envelope(alice.Client.Address(), 1))
		hand.split(t, ctx, lost, conflicting)
		findStage(t, ctx, alice, lost.ID(), fastpay.StageExpired)
		fresh := payNow(t, ctx, alice, bob, 700)

		for _, name := range []string{"bob", "olivia"} {
			v.restart(t, name, vfs.NewCrashableMem())
		}
		late := v.Peer("bob")
		require.NoError(t, late.Client.WaitReady(ctx))
		requireStage(t, ctx, late, fresh, fastpay.StageCertified)
		for _, p := range []*testnet.Peer{late, v.Peer("olivia")} {
			waitStage(t, ctx, p, settled, fastpay.StageFinalized)
			waitStage(t, ctx, p, lost.ID(), fastpay.StageExpired)
			findStage(t, ctx, p, conflicting.ID(), fastpay.StageExpired)
			waitBoard(t, ctx, p, "evidence", func(b *fastpay.Board) bool { return len(b.Evidence()) == 1 })
		}
		next := payNow(t, ctx, late, alice, 1500)
		waitStage(t, ctx, alice, next, fastpay.StageFinalized)
		v.requireAgreement(t, ctx, settled, fresh, next, lost.ID())
		v.requireBalances(t, ctx, alice, map[string]uint64{"alice": 20 * testnet.Dollar, "bob": 0})
		v.requireSound(t, mallory.address)
	})
}

// A validator receives payments before their dependencies. It keeps them, fetches the missing predecessor or parent by
// sync, and votes without another submission. It also fetches and votes for a payment that it knows only from another
// validator's vote.
func TestPaymentsInAnyOrder(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 14, func(cfg *testnet.Config) {
			attacked(cfg)
			cfg.Aggregators = 0
		})
		defer v.close(t)
		require.NoError(t, v.Peer("mallory").Stop())
		require.NoError(t, v.Peer("alice").Stop())
		require.NoError(t, v.Peer("bob").Stop())
		mallory, alice, bob := v.manualPayer(t, "mallory"), v.manualPayer(t, "alice"), v.manualPayer(t, "bob")
		hand := v.stranger(t, ctx, "stranger", nil)
		majority := []string{"edgar", "frank", "grace"}
		voted := func(name string, tx *fastpay.Tx) func(*fastpay.Board) bool {
			return func(b *fastpay.Board) bool {
				_, ok := b.Certificate(tx.ID(), v.signer(name))
				return ok
			}
		}

		// Only Edgar receives the payment, and no peer gossips it.
		one := mallory.sign(t, mallory.envelope(bob.address, 1))
		hand.vote(t, ctx, "edgar", one)
		waitBoard(t, ctx, v.Peer("edgar"), "dave's vote", voted("dave", one))
		waitBoard(t, ctx, v.Peer("edgar"), "the quorum", func(b *fastpay.Board) bool { _, ok := b.QC(one.ID()); return ok })

		// Dave is alone while the others certify the predecessor and the parent.
		v.net.Partition([]string{"dave"}, majority)
		first := alice.sign(t, alice.envelope(bob.address, 15))
		second := bob.sign(t, func() fastpay.Envelope {
			env := bob.envelope(mallory.address, 20)
			env.Parents, env.ValidBefore = []fastpay.ID{first.ID()}, first.Envelope().ValidBefore
			return env
		}())
		third := bob.sign(t, func() fastpay.Envelope {
			env := bob.after(second, alice.address, 1)
			env.Parents, env.ValidBefore = []fastpay.ID{one.ID()}, second.Envelope().ValidBefore
			return env
		}())
		for _, tx := range []*fastpay.Tx{first, second, third} {
			for _, name := range majority {
				hand.vote(t, ctx, name, tx)
			}
			for _, name := range majority {
				waitBoard(t, ctx, v.Peer(name), "the quorum", func(b *fastpay.Board) bool { _, ok := b.QC(tx.ID()); return ok })
			}
		}
		require.True(t, hand.refused(t, ctx, "dave", fastpay.NonceSeqTooHigh, third).Retryable)
		require.True(t, hand.refused(t, ctx, "dave", fastpay.MissingParentQC, second).Retryable)
		v.net.Heal()
		// The parent executes later, so Dave needs its QC to vote.
		for _, tx := range []*fastpay.Tx{second, third} {
			waitBoard(t, ctx, v.Peer("dave"), "its own vote", voted("dave", tx))
		}
		waitBoard(t, ctx, v.Peer("dave"), "the end", func(b *fastpay.Board) bool { return b.Stage(third.ID()) == fastpay.StageFinalized })
		v.requireSound(t)
	})
}

// A wallet's network returns just after its dials have failed, at their longest backoff. A payment does not wait for that.
func TestPaymentEndsTheBackoff(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 1, func(cfg *testnet.Config) {
			cfg.EditPeer = func(_ string, c *peer.Config) { c.Node.Limits.DialTimeout = 200 * time.Millisecond }
		})
		defer v.close(t)
		alice := v.Peer("alice")
		v.cutOff("alice")
		time.Sleep(time.Minute)
		failed := metric(t, alice, "allegro_dials_total", nil)
		require.Eventually(t, func() bool { return metric(t, alice, "allegro_dials_total", nil) > failed }, time.Minute, 100*time.Millisecond)
		v.net.Heal()

		began := time.Now()
		requireStage(t, ctx, alice, pay(t, ctx, alice, v.Peer("bob"), 1), fastpay.StageCertified)
		require.Less(t, time.Since(began), time.Second) // in virtual time
	})
}
