package testnet_test

import (
	"context"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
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
