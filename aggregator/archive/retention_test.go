package archive_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// Retention by age and by size drops final payments, oldest first, and never others. A dropped payment is not archived
// again, even if the Board still has it or after a restart.
func TestRetentionDropsTheOldestFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.retention.Time = time.Hour
		r := w.start()
		open, first, second := w.tx(0), w.tx(1), w.tx(2)
		r.pay(open, first, second)
		r.certify(open, first, second)
		r.block(2, 2, first)
		time.Sleep(40 * time.Minute)
		r.block(3, 3, second)
		require.True(t, r.has(first))
		time.Sleep(25 * time.Minute)
		synctest.Wait()
		require.False(t, r.has(first))
		require.True(t, r.has(second))
		final, err := r.HasFinal(first.ID(), false)
		require.NoError(t, err)
		require.False(t, final)
		hash := settles(w.committee, first, 2).TxHash
		_, ok, err := r.Resolve(hash)
		require.NoError(t, err)
		require.False(t, ok)
		require.Equal(t, ids(second, open), r.list(archive.Filter{}))
		payer := first.Sender()
		require.Empty(t, r.list(archive.Filter{Address: &payer}))
		require.EqualValues(t, 1, r.metric("allegro_archive_dropped_total"))
		r.crash()

		r = w.start()
		require.Equal(t, ids(second, open), r.list(archive.Filter{}))
		require.NoError(t, r.board.Update(func(b *fastpay.Board) { b.NoteNonce(first.Lane(), 1, fastpay.Block{Number: 4, Time: 4}) }))
		synctest.Wait()
		require.Equal(t, ids(second, open), r.list(archive.Filter{}))
		require.EqualValues(t, 2, r.metric("allegro_archive_payments"))
		r.stop()

		w.retention.Bytes = 1
		r = w.start()
		defer r.stop()
		require.Equal(t, ids(open), r.list(archive.Filter{}), "payments that are not final are kept")
		require.Positive(t, r.metric("allegro_archive_bytes"))
	})
}

// Retention continues where it has stopped, but also finds what was stored before that point because the clock was set back.
func TestRetentionSurvivesAClockThatGoesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var back atomic.Int64
		w.retention.Time, w.now = time.Hour, func() time.Time { return time.Now().Add(-time.Duration(back.Load())) }
		r := w.start()
		for i := range 2 {
			tx := w.tx(i)
			r.pay(tx)
			r.certify(tx)
			r.block(uint64(2+i), uint64(2+i), tx)
			r.remember(byte(i), w.tx(2+i))
			time.Sleep(2 * time.Minute) // retention runs every minute
			back.Add(int64(10 * time.Minute))
		}
		require.Len(t, r.list(archive.Filter{}), 2)
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		require.Empty(t, r.list(archive.Filter{}))
		require.Nil(t, r.plannedFor(0))
		require.Nil(t, r.plannedFor(1))
	})
}

// The archive serves payments that the Board has evicted.
func TestEvictedPaymentsAreStillShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limits.Settled = 1
		r := w.start()
		var txs []*fastpay.Tx
		for i := range 4 {
			txs = append(txs, w.tx(i))
		}
		r.pay(txs...)
		r.certify(txs...)
		r.block(2, 1, txs...)
		r.block(3, 2)
		r.block(4, 3)
		held := 0
		r.board.Read(func(b *fastpay.Board) { held = b.Len() })
		require.Less(t, held, 4)
		for range 2 {
			require.Len(t, r.list(archive.Filter{}), 4)
			r.crash()
			r = w.start()
		}
		r.stop()
	})
}

// Uncertified payments cost nothing to create, so they must not fill the disk.
func TestUncertifiedPaymentsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limits.Open = 8
		r := w.start()
		kept := w.tx(1000)
		r.pay(kept)
		r.certify(kept)
		for i := range 50 {
			r.pay(w.tx(i))
			require.LessOrEqual(t, r.metric("allegro_archive_payments"), 8.0+4)
		}
		require.True(t, r.has(kept))
		require.True(t, r.has(w.tx(49)))
		require.False(t, r.has(w.tx(0)))
		r.crash()
		r = w.start()
		defer r.stop()
		for i := range 50 {
			r.pay(w.tx(100 + i))
		}
		require.LessOrEqual(t, r.metric("allegro_archive_payments"), 8.0+4)
		require.True(t, r.has(kept))
	})
}

func TestMaxAgeIsThatOfTheOldestPaymentOnceRoomIsScarce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		r, tx := w.start(), w.tx(0)
		r.pay(tx)
		r.certify(tx)
		r.block(2, 2, tx)
		time.Sleep(time.Hour)
		age, err := r.MaxAge()
		require.NoError(t, err)
		require.Equal(t, w.retention.Time, age)
		w.retention.Bytes = uint64(r.metric("allegro_archive_bytes"))
		r.stop()

		r = w.start()
		defer r.stop()
		age, err = r.MaxAge()
		require.NoError(t, err)
		require.Equal(t, time.Hour, age.Round(time.Second))
	})
}
