package archive_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// Payments are listed newest first. Pages neither skip nor repeat one while payments arrive and change, and filters
// select by payer, payee and stage.
func TestListIsStable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		var txs []*fastpay.Tx
		for i := range 5 {
			txs = append(txs, w.tx(i))
			r.pay(txs[i])
		}
		page, err := r.Records(archive.Filter{Limit: 2})
		require.NoError(t, err)
		require.Len(t, page.Records, 2)
		late := w.tx(9)
		r.pay(late)
		r.certify(txs[0])
		require.Equal(t, ids(txs[2], txs[1], txs[0]), r.list(archive.Filter{Limit: 2, Before: page.Next}))
		require.Equal(t, ids(late, txs[4], txs[3], txs[2], txs[1], txs[0]), r.list(archive.Filter{Limit: 4}))

		payer, payee := txs[3].Sender(), txs[3].Envelope().Recipient
		require.Equal(t, ids(txs[3]), r.list(archive.Filter{Address: &payer}))
		require.Len(t, r.list(archive.Filter{Address: &payee, Limit: 1}), 6)
		require.Equal(t, ids(txs[0]), r.list(archive.Filter{Stage: fastpay.StageCertified, Limit: 1}))
		require.Empty(t, r.list(archive.Filter{Address: &common.Address{1}}))
	})
}

// Lists filter by the time at which a payment was first seen, also after a restart, across gaps left by retention, and
// together with other filters.
func TestListsBeginAtAnyDate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		var txs []*fastpay.Tx
		var seen []time.Time
		for i := range 6 {
			time.Sleep(time.Hour)
			txs, seen = append(txs, w.tx(i)), append(seen, r.now())
			r.pay(txs[i])
		}
		for range 2 {
			require.Equal(t, ids(txs[3], txs[2], txs[1]), r.list(archive.Filter{Since: seen[1], Until: seen[4], Limit: 2}))
			require.Equal(t, ids(txs[5], txs[4]), r.list(archive.Filter{Since: seen[3].Add(time.Second)}))
			require.Empty(t, r.list(archive.Filter{Until: seen[0]}))
			require.Len(t, r.list(archive.Filter{Until: seen[5].Add(time.Second)}), 6)
			payer := txs[2].Sender()
			require.Equal(t, ids(txs[2]), r.list(archive.Filter{Address: &payer, Until: seen[3]}))
			require.Empty(t, r.list(archive.Filter{Address: &payer, Until: seen[2]}))
			r.crash()
			r = w.start()
		}
		r.stop()
	})
}

// A QC that formed after a block keeps that order, even if it was archived before the peer had read the block.
func TestQCAfterABlockIsShownAfterIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		r.block(1, 0)
		seen := r.now()
		time.Sleep(40 * time.Millisecond)
		tx := w.tx(1)
		r.pay(tx)
		r.certify(tx)
		require.EqualValues(t, 1, r.record(tx).Timeline.HeightAtQC)
		r.board.Advance(fastpay.ChainView{Latest: fastpay.Block{Number: 2}}, seen)
		synctest.Wait()
		require.EqualValues(t, 2, r.record(tx).Timeline.HeightAtQC)
		_, known := r.record(tx).Timeline.Lead()
		require.False(t, known)
		time.Sleep(time.Second)
		r.block(3, 0)
		lead, known := r.record(tx).Timeline.Lead()
		require.True(t, known)
		require.Equal(t, time.Second, lead)
	})
}

// A subscriber is woken for every changed payment and sees its latest state.
func TestChangesComeOnceAndInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		one, two := w.tx(0), w.tx(1)
		changed := r.Changed()
		r.pay(one, two)
		<-changed
		records, upTo, err := r.Since(0, 1)
		require.NoError(t, err)
		require.Len(t, records, 1)
		require.Equal(t, one.ID(), records[0].Tx.ID())
		records, upTo, err = r.Since(upTo, 5)
		require.NoError(t, err)
		require.Len(t, records, 1)
		require.Equal(t, two.ID(), records[0].Tx.ID())
		require.Equal(t, r.Version(), upTo)
		r.certify(one)
		records, upTo, err = r.Since(upTo, 5)
		require.NoError(t, err)
		require.Len(t, records, 1, "two votes count as one changed payment")
		require.Equal(t, fastpay.StageCertified, records[0].Stage)
		records, upTo, err = r.Since(upTo, 5)
		require.NoError(t, err)
		require.Empty(t, records)
		require.Equal(t, r.Version(), upTo)
	})
}

// A reorganization removes a payment from its block.
func TestReorganisationIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		tx := w.tx(0)
		r.pay(tx)
		r.certify(tx)
		require.NoError(t, r.board.Update(func(b *fastpay.Board) { b.NoteNonce(tx.Lane(), 0, fastpay.Block{Number: 3, Time: 3}) }))
		r.block(5, 3, tx)
		hash := r.record(tx).Outcome.TxHash
		r.board.Advance(fastpay.ChainView{Latest: fastpay.Block{Number: 5}, Finalized: fastpay.Block{Number: 3}, Reverted: 5}, r.now())
		synctest.Wait()
		rec := r.record(tx)
		require.Equal(t, fastpay.StageCertified, rec.Stage)
		require.Zero(t, rec.Timeline.Included)
		require.Empty(t, r.terms())
		_, ok, err := r.Resolve(hash)
		require.NoError(t, err)
		require.False(t, ok)
	})
}

func TestPaymentIsNotEvictedBeforeItIsArchived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limits.Settled, w.delay = 0, time.Minute
		r, tx := w.start(), w.tx(0)
		defer r.stop()
		r.pay(tx)
		r.certify(tx)
		r.block(2, 2, tx)
		r.block(3, 3)
		time.Sleep(w.delay)
		synctest.Wait()
		require.Equal(t, fastpay.StageFinalized, r.record(tx).Stage)
		r.block(4, 4)
		_, held := r.board.Tx(tx.ID())
		require.False(t, held, "it is evicted once it is archived")
	})
}

// Anyone can send a payment again, without its votes, after the Board has evicted it.
func TestRepeatedPaymentKeepsItsVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limits.Settled = 0
		r, tx := w.start(), w.tx(0)
		r.pay(tx)
		r.certify(tx)
		r.block(2, 2, tx)
		r.block(3, 3)
		before := snapshotOf(r.record(tx))
		time.Sleep(time.Second)
		r.pay(tx)
		r.vote(1, tx)
		r.stop()

		r = w.start()
		defer r.stop()
		require.Equal(t, before, snapshotOf(r.record(tx)))
	})
}

func TestHasFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		open, certified, uncertified, unknown := w.tx(0), w.tx(1), w.tx(2), w.tx(3)
		r.pay(open, certified, uncertified)
		r.certify(open, certified)
		r.block(2, 2, certified, uncertified)
		check := func() {
			t.Helper()
			for tx, want := range map[*fastpay.Tx][2]bool{open: {}, certified: {true, true}, uncertified: {true, false}, unknown: {}} {
				for i, withQC := range []bool{false, true} {
					has, err := r.HasFinal(tx.ID(), withQC)
					require.NoError(t, err)
					require.Equal(t, want[i], has)
				}
			}
		}
		check()
		r.stop()
		r = w.start() // with an empty cache
		defer r.stop()
		check()
	})
}

// A repair checks each payment once per validator, after the Board and the cache of entries have evicted it.
func TestHasFinalDoesNotReadRecentPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		txs := make([]*fastpay.Tx, archive.MaxCached+8)
		for i := range txs {
			txs[i] = w.tx(i)
		}
		r.pay(txs...)
		r.block(2, 2, txs[0])
		r.block(3, 3, txs[1:]...)
		var has bool
		var err error
		require.Zero(t, testing.AllocsPerRun(100, func() { has, err = r.HasFinal(txs[0].ID(), false) }))
		require.NoError(t, err)
		require.True(t, has)
	})
}

// An update subtracts the size of the previous version, which is in the cache or only in the store.
func TestSizeDoesNotDependOnRestarts(t *testing.T) {
	sizes := make(map[bool]float64)
	for _, restarts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			r, tx := w.start(), w.tx(0)
			for _, change := range []func(){func() { r.pay(tx) }, func() { r.vote(0, tx) }, func() { r.vote(1, tx) }} {
				if restarts {
					r.stop()
					r = w.start()
				}
				change()
			}
			sizes[restarts] = r.metric("allegro_archive_bytes")
			r.stop()
		})
	}
	require.Positive(t, sizes[false])
	require.Equal(t, sizes[false], sizes[true])
}

// The block executes more payments than fit in one commit, and omits another one.
func TestLeadIsArchivedAfterALargeBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r := w.start()
		defer r.stop()
		r.block(1, 1)
		txs := make([]*fastpay.Tx, 520)
		for i := range txs {
			txs[i] = w.tx(i)
		}
		r.pay(txs...)
		r.certify(txs[0], txs[len(txs)-1])
		time.Sleep(time.Second)
		r.block(2, 2, txs[1:]...)
		for _, tx := range []*fastpay.Tx{txs[0], txs[len(txs)-1]} {
			lead, known := r.record(tx).Timeline.Lead()
			require.True(t, known)
			require.Equal(t, time.Second, lead)
		}
	})
}
