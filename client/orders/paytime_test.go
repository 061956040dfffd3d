package orders_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/stretchr/testify/require"
)

// One payment is certified in time and accepted in a later block. Another is made while the shop is offline.
func TestOrdersHaveTheTimeOfTheirPayment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
		w.request("INV-1", 10, genesis+20)
		w.request("INV-2", 10, genesis+20)
		s := w.start(nil)
		s.block(0)
		time.Sleep(15 * time.Second)
		online, offline := w.tx(1, 10, "INV-1"), w.tx(2, 10, "INV-2")
		s.certify(online)
		time.Sleep(time.Minute)
		outcome := w.settles(online, 2)
		outcome.BlockTime = genesis + 75
		s.block(0, outcome)
		s.close()

		outcome = w.settles(offline, 1)
		outcome.BlockTime = genesis + 1
		w.use(outcome)
		time.Sleep(48 * time.Hour)
		s = w.start(nil)
		s.certify(offline)
		s.block(0)
		s.crash()
		s = w.start(nil)
		defer s.close()
		at := func(seconds int64) time.Time { return time.Unix(genesis+seconds, 0) }
		for tx, want := range map[*fastpay.Tx]time.Time{online: at(15), offline: at(1)} {
			require.Equal(t, want, s.show(tx).Time)
			require.False(t, s.show(tx).Match.Late)
		}

		paid := func(since, until time.Time) (ids []fastpay.ID) {
			require.NoError(t, s.book.EachPaid(since, until, func(o orders.Order) error { ids = append(ids, o.ID); return nil }))
			page, err := s.book.Page(orders.Filter{Since: since, Until: until, ByPayment: true, Limit: 10})
			require.NoError(t, err)
			require.Len(t, page.Orders, len(ids))
			return ids
		}
		require.Equal(t, []fastpay.ID{offline.ID(), online.ID()}, paid(time.Time{}, at(16)))
		require.Equal(t, []fastpay.ID{offline.ID()}, paid(at(1), at(15)))
		require.Empty(t, paid(at(16), time.Time{}))
		page, err := s.book.Page(orders.Filter{Since: at(3_600), Limit: 10})
		require.NoError(t, err)
		require.Len(t, page.Orders, 1, "a program that polls by the time of acceptance misses nothing")
	})
}
