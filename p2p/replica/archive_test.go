package replica_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/stretchr/testify/require"
)

// settled adds a new payment that the next block settles.
func (a *wallet) settled(payer int) *fastpay.Tx {
	tx := a.pay(payer, 0)
	a.block(tx)
	return tx
}

// requestedIDs returns the payments that were requested by id.
func requestedIDs(n *fakeNet) (ids []fastpay.ID) {
	for _, req := range n.requests("") {
		ids = append(ids, req.IDs...)
	}
	return ids
}

func TestFullWalletFetchesTheFinalPaymentsThatItsHistoryLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, shop := newWallet(w, fastpay.DefaultBoardLimits()), forgetfulWallet(w)
		defer func() { require.NoError(t, errors.Join(source.store.Close(), shop.store.Close())) }()
		evicted, missed := source.settled(0), source.settled(1)
		require.NoError(t, shop.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(evicted))) }))
		shop.block(evicted)
		shop.block()
		require.NoError(t, shop.Save())
		held, _ := holds(shop.Replica, evicted)
		require.False(t, held)

		require.NoError(t, shop.CatchUp(t.Context(), n, n.join("validator", w.key(0), serve(source.Replica))))
		require.Equal(t, []fastpay.ID{missed.ID()}, requestedIDs(n))
		_, certified := holds(shop.Replica, missed)
		require.True(t, certified)
	})
}

// emptyArchive has no payments, and would keep them for an hour.
type emptyArchive struct{}

func (emptyArchive) HasFinal(fastpay.ID, bool) (bool, error) { return false, nil }
func (emptyArchive) MaxAge() (time.Duration, error)          { return time.Hour, nil }

// archiveWithoutQCs has every payment, but none of their QCs.
type archiveWithoutQCs struct{ emptyArchive }

func (archiveWithoutQCs) HasFinal(_ fastpay.ID, withQC bool) (bool, error) { return !withQC, nil }

func TestFullPeerStoresOnlyTheFinalPaymentsThatItsArchiveKeeps(t *testing.T) {
	for name, tc := range map[string]struct {
		archive replica.Archive
		from    p2p.Role
		stored  bool
	}{
		"from a validator":   {emptyArchive{}, p2p.RoleValidator, true},
		"for its QC":         {archiveWithoutQCs{}, p2p.RoleValidator, true},
		"from a wallet":      {emptyArchive{}, p2p.RoleClient, false},
		"without an archive": {nil, p2p.RoleValidator, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, n := newWorld(t), newFakeNet()
				source := newWallet(w, fastpay.DefaultBoardLimits())
				defer func() { require.NoError(t, source.store.Close()) }()
				pruned := source.settled(0)
				time.Sleep(2 * time.Hour)
				missed := source.settled(1)
				r := w.replica(func(cfg *replica.Config) { cfg.Limits.Settled = 0 })
				r.SetArchive(tc.archive)
				now := fastpay.Block{Number: 9, Time: uint64(time.Now().Unix())}
				r.Advance(fastpay.ChainView{Latest: now, Finalized: now}, time.Now())

				peer := n.join("source", nil, serve(source.Replica))
				peer.Role = tc.from
				require.NoError(t, r.CatchUp(t.Context(), n, peer))
				held, _ := holds(r, missed)
				require.Equal(t, tc.stored, held)
				held, _ = holds(r, pruned)
				require.False(t, held)
			})
		})
	}
}

// The peer receives no gossip, and the payment is final before the first comparison of digests.
func TestRepairFindsFinalPaymentsForAnArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, r := newWallet(w, fastpay.DefaultBoardLimits()), w.replica(nil)
		defer func() { require.NoError(t, source.store.Close()) }()
		r.SetArchive(emptyArchive{})
		n.join("validator", w.key(0), serve(source.Replica))
		defer running(t, r, n)()
		missed := source.settled(0)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.NoError(t, r.Wait(ctx, func(b *fastpay.Board) bool { return b.Proved(missed.ID()) }))
	})
}

// A partition has left each peer with two votes of a settled payment. Three form a QC.
func TestCatchUpMergesTheVotesOfAnExecutedPayment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(t), newFakeNet()
		source, shop := newWallet(w, fastpay.DefaultBoardLimits()), newWallet(w, fastpay.DefaultBoardLimits())
		defer func() { require.NoError(t, errors.Join(source.store.Close(), shop.store.Close())) }()
		tx := source.made(0, 0)
		for i, peer := range []*wallet{source, shop} {
			add(t, peer.Replica, tx)
			require.NoError(t, peer.Update(func(b *fastpay.Board) {
				require.NoError(t, errors.Join(b.AddBatch(w.batch(2*i, tx.ID())), b.AddBatch(w.batch(2*i+1, tx.ID()))))
			}))
			peer.block(tx)
			peer.Read(func(b *fastpay.Board) {
				require.Equal(t, fastpay.StageFinalized, b.Stage(tx.ID()))
				require.False(t, b.Proved(tx.ID()))
			})
		}

		require.NoError(t, shop.CatchUp(t.Context(), n, n.join("validator", w.key(0), serve(source.Replica))))
		shop.Read(func(b *fastpay.Board) { require.True(t, b.Proved(tx.ID())) })
	})
}
