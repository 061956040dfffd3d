package replica_test

import (
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

func forgetfulWallet(w *world) *wallet {
	limits := fastpay.DefaultBoardLimits()
	limits.Settled = 0
	return newWallet(w, limits)
}

// dropPages deletes the saved pages, as a compaction does with evicted payments.
func (a *wallet) dropPages() {
	pages := a.store.NewWrite()
	require.NoError(a.w.t, pages.DeleteRange([]byte{storekey.PeerPage}, []byte{storekey.PeerPage + 1}))
	require.NoError(a.w.t, a.store.Commit(pages, true))
}

// afterCompaction restarts a wallet whose Board is empty without its pages, and calls f with a snapshot of one lane.
func (a *wallet) afterCompaction(lane fastpay.Lane, account fastpay.Account, f func(*fastpay.Ledger, *fastpay.Snapshot)) {
	a.block() // evicts
	require.NoError(a.w.t, a.Save())
	a.dropPages()
	a.Read(func(b *fastpay.Board) { require.Zero(a.w.t, b.Len()) })
	a.restart(true)
	a.block()
	a.Read(func(b *fastpay.Board) {
		snap := fastpay.NewSnapshot(b.Finalized())
		snap.SetAccount(lane, account)
		f(fastpay.NewLedger(b, a.w.committee), snap)
	})
}

func TestEvictedExpiredPaymentStillBindsItsSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		a := forgetfulWallet(w)
		expired := a.pay(0, 0)
		time.Sleep(24 * time.Hour)
		a.block()
		require.NoError(t, a.Update(func(b *fastpay.Board) { b.NoteNonce(expired.Lane(), 0, b.Finalized()) }))
		a.block()
		account := fastpay.Account{Tip: expired.Lane().Genesis(), Balance: *uint256.NewInt(1 << 40)}
		a.afterCompaction(expired.Lane(), account, func(l *fastpay.Ledger, snap *fastpay.Snapshot) {
			rival, now := a.made(0, 0), snap.Block().Time
			_, err := l.Decide(rival, snap, now)
			require.ErrorIs(t, err, fastpay.Equivocation)
			require.ErrorContains(t, err, "has expired")

			plan, err := l.Plan(expired.Lane(), snap, nil)
			require.NoError(t, err)
			env := rival.Envelope()
			env.Prev, env.Restart = plan.Prev, plan.Restart
			restart, err := w.rules.SignTx(env, w.payer(0))
			require.NoError(t, err)
			snap.SetPolicy(fastpay.Transfer{Asset: env.Asset, Sender: env.Sender, Recipient: env.Recipient}, nil)
			_, err = l.Decide(restart, snap, now)
			require.NoError(t, err)
		})
		a.Read(func(b *fastpay.Board) { require.True(t, b.Forgotten(expired)) })
		rec, listed := a.Record(expired.ID())
		require.True(t, listed && rec.Final && rec.CameToNothing())
		require.NoError(t, a.store.Close())
	})
}

func TestEvictedPaymentPassesOnItsGeneration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		a := forgetfulWallet(w)
		env := a.made(0, 0).Envelope()
		env.Prev, env.Restart = env.Lane().Restart(0, 77), 77
		last, err := w.rules.SignTx(env, w.payer(0))
		require.NoError(t, err)
		add(t, a.Replica, last)
		a.block(last)
		a.afterCompaction(last.Lane(), fastpay.Account{Nonce: 1, Tip: last.ID()}, func(l *fastpay.Ledger, snap *fastpay.Snapshot) {
			plan, err := l.Plan(last.Lane(), snap, nil)
			require.NoError(t, err)
			require.Equal(t, uint64(77), plan.Restart)
		})
		require.NoError(t, a.store.Close())
	})
}

// Allocated bytes stand in for work.
func TestPageCostsTheSameOnALargeBoard(t *testing.T) {
	w := newWorld(t)
	cost := func(payments int) uint64 {
		r := w.replica(nil)
		add(t, r, w.txs(payments)...)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range 1_000 {
			resp, err := r.Sync(t.Context(), "", p2p.SyncRequest{Kind: p2p.SyncAccount, Account: payee, Limit: 1})
			require.NoError(t, err)
			require.True(t, resp.More)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	require.Less(t, cost(500), 3*cost(2))
}

func TestStoreOutlastsAShortageOfDescriptors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refusals atomic.Int64
		store := newWorld(t).store(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if (op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpReuseForWrite) && refusals.Add(-1) >= 0 {
				return syscall.EMFILE
			}
			return nil
		})))
		synctest.Wait()
		refusals.Store(100)
		require.NoError(t, store.Put(map[string][]byte{"key": make([]byte, 1<<20)}, true)) // it starts a new log
		require.Negative(t, refusals.Load())
		require.NoError(t, store.Close())
	})
}

func TestAuditChargesPaymentsWithoutVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r, txs, charged := w.replica(nil), w.txs(2), make(chan p2p.PeerID, 2)
		go r.Audit(t.Context(), func(from p2p.PeerID) { charged <- from })
		require.NoError(t, r.GossipPayment("honest", fastpay.Payment{Tx: txs[0]}))
		require.NoError(t, r.GossipPayment("stranger", fastpay.Payment{Tx: txs[1]}))
		time.Sleep(time.Second)
		require.NoError(t, r.GossipBatch("", w.batch(0, txs[0].ID())))
		require.Equal(t, p2p.PeerID("stranger"), <-charged)
	})
}

func TestProofAgainstAFundedPayerDisplacesFreeOnes(t *testing.T) {
	w := newWorld(t)
	r := w.replica(func(c *replica.Config) { c.Limits.PayerEvidence = 1 })
	require.NoError(t, r.GossipEvidence("", w.evidence(0)))
	funded := w.evidence(1)
	require.ErrorIs(t, r.GossipEvidence("", funded), fastpay.ErrBusy)
	one, other := funded.Payments()
	add(t, r, one, other)
	require.NoError(t, r.GossipBatch("", w.batch(0, one.ID())))
	r.Read(func(b *fastpay.Board) {
		require.Len(t, b.Evidence(), 1)
		require.Equal(t, funded.Key(), b.Evidence()[0].Key())
	})
}
