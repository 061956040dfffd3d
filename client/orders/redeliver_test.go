//go:build e2e

package orders_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

func (s *shop) redeliverAll(r orders.Redelivery) int {
	s.w.t.Helper()
	n, err := s.book.RedeliverAll(s.w.t.Context(), r)
	require.NoError(s.w.t, err)
	synctest.Wait()
	return n
}

func TestAllMissedPaymentsAreDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Told = false
		s := w.start(nil)
		var txs []*fastpay.Tx
		var accepted []string
		for payer := range 300 { // more than a batch
			txs = append(txs, w.tx(payer, 5, ""))
			accepted = append(accepted, message(txs[payer], orders.KindAccepted))
		}
		s.certify(txs...)
		_, err := s.book.RedeliverAll(t.Context(), orders.Redelivery{})
		require.ErrorIs(t, err, orders.ErrNobody)
		s.close()

		time.Sleep(time.Minute)
		then := time.Now()
		w.cfg.Told = true
		s = w.start(r)
		s.block(0, w.fails(txs[0], 1))
		reversed := message(txs[0], orders.KindReversed)
		r.setRefuse(func(fastpay.ID, orders.Message) error { return orders.ErrGone })
		require.Equal(t, 299, s.redeliverAll(orders.Redelivery{}), "accepted is never delivered after reversed")
		s.crash()
		s = w.start(r)
		require.EqualValues(t, 299, s.gauge("allegro_orders_untold"))
		require.Error(t, s.book.Gone())

		r.setRefuse(nil)
		s.redeliverAll(orders.Redelivery{})
		require.ElementsMatch(t, append(accepted[1:], reversed), r.list(), "each once")
		require.Zero(t, s.redeliverAll(orders.Redelivery{}))

		require.Equal(t, 1, s.redeliverAll(orders.Redelivery{Taken: true, Since: then}), "the dates select by message time")
		require.Equal(t, []string{reversed}, r.list()[300:])
		require.Equal(t, 299, s.redeliverAll(orders.Redelivery{Taken: true, Until: then}), "accepted is not delivered without its reversed")
		require.Equal(t, 301, s.redeliverAll(orders.Redelivery{Taken: true}))
		s.close()
	})
}
