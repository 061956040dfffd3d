package orders_test

import (
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/stretchr/testify/require"
)

func TestEventsGoOnOverACrashWithAndWithoutAReceiver(t *testing.T) {
	for _, receiver := range []orders.Deliverer{nil, newReceiver()} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			s := w.start(receiver)
			events := func(after uint64, limit int) (ids []string) {
				list, err := s.book.Events(after, limit)
				require.NoError(t, err)
				for i, e := range list {
					require.Equal(t, after+uint64(i)+1, e.Number)
					ids = append(ids, orders.MessageID(e.Order.ID, e.Message.Kind))
				}
				return ids
			}
			first, second := w.tx(1, 4, ""), w.tx(2, 6, "")
			_, more := s.book.LastEvent()
			s.certify(first)
			<-more
			s.crash()
			s = w.start(receiver)
			s.certify(second)
			s.block(0, w.fails(first, 1))
			all := []string{message(first, orders.KindAccepted), message(second, orders.KindAccepted), message(first, orders.KindReversed)}
			require.Equal(t, all, events(0, 10))
			require.Equal(t, all[1:2], events(1, 1))
			require.Empty(t, events(3, 10))
			s.close()
		})
	}
}
