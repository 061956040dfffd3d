package orders_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/disktest"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// While the book waits for the disk, readers get the orders that are durable, and only those.
func TestReadersWaitOnlyForTheSyncOfTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		disk := disktest.Wrap(w.disk)
		w.disk = disk
		w.request("INV-1", 4, 0)
		s := w.start(nil)
		defer s.close()
		included, closing, arriving := w.tx(1, 4, "INV-1"), w.tx(2, 5, ""), w.tx(3, 6, "")
		s.certify(included, closing)
		s.block(1, w.settles(closing, 1))
		s.block(2, w.settles(included, 2))

		for _, change := range []struct {
			tx    *fastpay.Tx
			apply func()
			state orders.State
		}{
			{arriving, func() { s.certify(arriving) }, orders.Accepted},
			{closing, func() { s.block(2) }, orders.Final},
		} {
			durable, _ := s.book.LastEvent()
			release := disk.Hold()
			change.apply()

			assert.Equal(t, fastpay.StageIncluded, s.show(included).Stage)
			paid, err := s.book.OfRequest(fastpay.NoteHash("INV-1"), time.Time{})
			assert.NoError(t, err)
			assert.Len(t, paid, 1)
			first, err := s.book.Events(0, 1)
			assert.NoError(t, err)
			assert.Len(t, first, 1)
			last, _ := s.book.LastEvent()
			assert.Equal(t, durable, last)

			shown := make(chan orders.State, 1)
			go func() {
				o, _, err := s.book.Show(change.tx.ID())
				assert.NoError(t, err)
				shown <- o.State
			}()
			synctest.Wait()
			assert.Empty(t, shown, "the order is not durable")
			release()
			require.Equal(t, change.state, <-shown)
		}
		require.Equal(t, fastpay.StageFinalized, s.show(closing).Stage)
	})
}
