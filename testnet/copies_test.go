//go:build e2e

package testnet_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/testnet"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// A wallet whose store is older than its last payments does not reuse their slots.
func TestRestoredWalletContinuesAfterItsSignedPayments(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 18, nil)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		old := v.disks["alice"].CrashClone(vfs.CrashCloneCfg{})
		first := pay(t, ctx, alice, bob, 4)
		requireStage(t, ctx, bob, first, fastpay.StageCertified)
		require.NoError(t, alice.Stop())

		v.restart(t, "alice", old)
		second := pay(t, ctx, v.Peer("alice"), bob, 5)
		waitStage(t, ctx, bob, first, fastpay.StageFinalized)
		waitStage(t, ctx, bob, second, fastpay.StageFinalized)
		v.requireSound(t)
	})
}

// A wallet that sees a payment which it did not make stops signing, also after a restart, until its owner confirms that
// the other wallet is gone.
func TestTwoWalletsOfOneAccountDoNotConvictIt(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 19, nil)
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitStage(t, ctx, bob, pay(t, ctx, alice, bob, 1), fastpay.StageFinalized)

		v.share("alice", "copy")
		require.NoError(t, v.Add(ctx, "copy", p2p.RoleClient))
		theirs := pay(t, ctx, v.Peer("copy"), bob, 2)
		waitStage(t, ctx, alice, theirs, fastpay.StageCertified) // unlike Client.Wait, this requests nothing
		refused := func() {
			t.Helper()
			_, err := v.Peer("alice").Client.Pay(ctx, orderOf(bob, 100))
			require.ErrorIs(t, err, client.ErrRival)
			require.ErrorContains(t, err, theirs.Hex())
		}
		refused()
		waitStage(t, ctx, bob, theirs, fastpay.StageFinalized)
		v.restart(t, "alice", v.crash(t, "alice"))
		refused()

		require.NoError(t, v.Remove("copy"))
		require.NoError(t, v.Peer("alice").Client.Resume(v.Peer("alice").Client.Address()))
		waitStage(t, ctx, bob, pay(t, ctx, v.Peer("alice"), bob, 3), fastpay.StageFinalized)
		v.requireSound(t)
	})
}

// An order waits for the next committee, and meanwhile a payment of another wallet appears.
func TestWaitingOrderIsRefusedAfterARivalPayment(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, ctx context.Context) {
		v := startReady(t, ctx, 93, func(cfg *testnet.Config) { quickEpochs(cfg); cfg.Validators, cfg.Aggregators = 2, 0 })
		defer v.close(t)
		alice, bob := v.Peer("alice"), v.Peer("bob")
		waitStage(t, ctx, alice, payCents(t, ctx, alice, bob, 1), fastpay.StageFinalized)
		next := v.File().Committees[0]
		next.Epoch, next.Start = 2, uint64(time.Now().Unix())+40
		proposal, err := v.Peer("dave").Validator.Propose(ctx, next, nil)
		require.NoError(t, err)
		v.approve(t, ctx, proposal, v.validators())
		time.Sleep(time.Until(time.Unix(int64(next.Start)-3, 0)))

		result := make(chan error)
		go func() {
			_, err := alice.Client.Pay(ctx, orderOf(bob, 100))
			result <- err
		}()
		synctest.Wait()
		rival := v.manualPayer(t, "alice")
		env := rival.envelope(bob.Client.Address(), 1)
		env.Seq = 5
		tx := rival.sign(t, env)
		require.NoError(t, alice.Replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddTx(tx)) }))
		require.ErrorIs(t, <-result, client.ErrRival)
	})
}
