package orders_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// burst is the number of accepted orders that one block makes final.
const burst = 400

// acceptBurst has a shop accept one payment from each of burst payers, and returns their outcomes in the next block.
func acceptBurst(s *shop) (txs []*fastpay.Tx, outcomes []tx76.Outcome) {
	s.block(0)
	for payer := range burst {
		tx := s.w.tx(payer, 5, "")
		txs, outcomes = append(txs, tx), append(outcomes, s.w.settles(tx, s.w.height+1))
	}
	s.certify(txs...)
	return txs, outcomes
}

// eventsAfterBurst returns the ids of the messages that were created after the burst's acceptances, in order.
func eventsAfterBurst(s *shop) (ids []string) {
	events, err := s.book.Events(burst, 10*burst)
	require.NoError(s.w.t, err)
	for _, e := range events {
		ids = append(ids, orders.MessageID(e.Order.ID, e.Message.Kind))
	}
	return ids
}

// A payment that arrives with a block is accepted before most of that block's final messages are created. It can use the
// limit that the block has freed.
func TestAcceptanceDoesNotWaitForABlockOfFinalOrders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cfg.Policy = acceptance.Policy{{At: fastpay.StageCertified, Total: uint256.NewInt(5 * burst)}}
		s := w.start(newReceiver())
		txs, outcomes := acceptBurst(s)
		next := w.tx(burst, 5*burst, "")
		s.certify(next)
		require.Equal(t, []orders.State{orders.Waiting}, s.states(next))
		time.Sleep(time.Second) // after which waiting payments are checked at once

		s.block(0, outcomes...)
		events := eventsAfterBurst(s)
		require.Len(t, events, burst+1)
		require.Contains(t, events[:burst/2], message(next, orders.KindAccepted))
		require.Equal(t, slices.Repeat([]orders.State{orders.Final}, burst), s.states(txs...))
		s.close()
	})
}

// failingStore refuses all writes after a number of them.
type failingStore struct {
	orders.Store
	left int
}

func (s *failingStore) Put(values map[string][]byte, sync bool) error {
	if s.left--; s.left < 0 {
		return errDown
	}
	return s.Store.Put(values, sync)
}

func TestDeferredFinalOrdersSurviveARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, store := newWorld(t), &failingStore{left: 10 * burst}
		w.wrapStore = func(s orders.Store) orders.Store { store.Store = s; return store }
		s := w.start(nil)
		txs, outcomes := acceptBurst(s)
		store.left = 1
		s.block(0, outcomes...)
		s.stop()
		s.ended.Wait()
		require.ErrorIs(t, s.failure, errDown)
		require.NoError(t, s.store.Close())

		w.wrapStore = nil
		s = w.open()
		require.Subset(t, s.states(txs...), []orders.State{orders.Accepted, orders.Final})
		require.NoError(t, s.store.Close())
		s = w.start(nil)
		s.block(0)
		require.Equal(t, slices.Repeat([]orders.State{orders.Final}, burst), s.states(txs...))
		require.Len(t, eventsAfterBurst(s), burst)
		s.close()
	})
}

// With a slow receiver, an acceptance overtakes the final messages of other payers, but not those of its own. Final
// messages keep half of the turns.
func TestAcceptancesOvertakeFinalMessages(t *testing.T) {
	const delay, concurrent = time.Second, 16
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		s := w.start(orders.DelivererFunc(func(ctx context.Context, id fastpay.ID, m orders.Message) error {
			time.Sleep(delay)
			return r.Deliver(ctx, id, m)
		}))
		txs, outcomes := acceptBurst(s)
		time.Sleep(burst * delay)
		s.block(0, outcomes...)

		last := burst - 1
		stranger, regular := w.tx(burst, 5, ""), w.next(last, txs[last], 5)
		s.certify(stranger, regular)
		time.Sleep(3 * delay)
		synctest.Wait()
		received := r.list()[burst:]
		require.Contains(t, received, message(stranger, orders.KindAccepted))
		require.Contains(t, received, message(regular, orders.KindAccepted))
		require.Contains(t, received[:slices.Index(received, message(regular, orders.KindAccepted))], message(txs[last], orders.KindFinal))

		for payer := range burst {
			s.certify(w.tx(burst+1+payer, 5, ""))
		}
		time.Sleep(delay)
		synctest.Wait()
		before := len(r.list())
		time.Sleep(delay)
		synctest.Wait()
		finals := slices.DeleteFunc(r.list()[before:], func(id string) bool { return !strings.HasSuffix(id, string(orders.KindFinal)) })
		require.Len(t, finals, concurrent/2)
		time.Sleep(burst * delay)
		require.Len(t, r.once(), 3*burst+2)
		s.close()
	})
}

func TestConcurrencyBoundsTheDeliveries(t *testing.T) {
	for configured, want := range map[int]int{0: orders.DefaultConcurrency, 1: 1, 40: 40} {
		synctest.Test(t, func(t *testing.T) {
			w, started := newWorld(t), make(chan struct{}, 50)
			w.cfg.Concurrency = configured
			s := w.start(orders.DelivererFunc(func(ctx context.Context, _ fastpay.ID, _ orders.Message) error {
				started <- struct{}{}
				<-ctx.Done()
				return ctx.Err()
			}))
			defer s.close()
			for payer := range cap(started) {
				s.certify(w.tx(payer, 5, ""))
			}
			require.Len(t, started, want)
		})
	}
	_, err := orders.Open(orders.Config{Replica: new(node), Store: new(failingStore), Now: time.Now, Concurrency: orders.MaxConcurrency + 1})
	require.ErrorContains(t, err, "concurrency")
}
