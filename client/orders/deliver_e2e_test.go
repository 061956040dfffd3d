//go:build e2e

package orders_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// No message is lost after ErrGone. A redelivery or a restart resumes delivery.
func TestGoneReceiverGetsNoMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		var attempts atomic.Int64
		gone := func(fastpay.ID, orders.Message) error {
			attempts.Add(1)
			return fmt.Errorf("410: %w", orders.ErrGone)
		}
		s := w.start(r)
		s.block(0)
		taken := w.tx(0, 5, "")
		s.certify(taken)
		r.setRefuse(gone)
		s.certify(w.tx(1, 5, ""))
		require.ErrorIs(t, s.book.Gone(), orders.ErrGone)
		for payer := range 20 {
			s.certify(w.tx(2+payer, 5, ""))
		}
		time.Sleep(24 * time.Hour)
		synctest.Wait()
		require.EqualValues(t, 1, attempts.Load())

		require.NoError(t, s.book.Redeliver(taken.ID())) // the receiver still refuses
		time.Sleep(time.Hour)
		synctest.Wait()
		require.EqualValues(t, 2, attempts.Load())
		s.close()

		s = w.start(r)
		s.block(0)
		time.Sleep(time.Hour)
		synctest.Wait()
		require.LessOrEqual(t, attempts.Load(), int64(2+16), "concurrent deliveries")
		require.ErrorIs(t, s.book.Gone(), orders.ErrGone)

		r.setRefuse(nil)
		require.NoError(t, s.book.Redeliver(taken.ID()))
		synctest.Wait()
		require.NoError(t, s.book.Gone())
		require.Len(t, r.list(), 23)
		s.close()
	})
}
