package orders_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

// moment is the state at one simulated crash.
type moment struct {
	disk     *vfs.MemFS
	received []string
}

// isLogSync reports whether an operation makes a commit durable.
func isLogSync(op errorfs.Op) bool {
	sync := op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData || op.Kind == errorfs.OpFileSyncTo
	return sync && strings.HasSuffix(op.Path, ".log")
}

// killer snapshots the disk at every sync and at every delivered message.
type killer struct {
	mem      *vfs.MemFS
	receiver *receiver

	mu      sync.Mutex
	moments []moment
}

func (k *killer) strike(delivered []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, unsynced := range []int{0, 100} { // a power loss, and a killed process
		k.moments = append(k.moments, moment{k.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsynced, RNG: rand.New(rand.NewPCG(1, 1))}), delivered})
	}
}

// MaybeError implements [errorfs.Injector].
func (k *killer) MaybeError(op errorfs.Op) error {
	if isLogSync(op) {
		k.strike(k.receiver.list())
	}
	return nil
}

func (k *killer) String() string { return "killer" }

// Deliver implements [orders.Deliverer].
func (k *killer) Deliver(ctx context.Context, id fastpay.ID, m orders.Message) error {
	if err := k.receiver.Deliver(ctx, id, m); err != nil {
		return err
	}
	k.strike(k.receiver.list())
	return nil
}

// After a crash at any sync or message, the shop delivers the remaining messages in order. It has never delivered one
// that was not durable.
func TestNothingIsLostOrNewOverAnyCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		good, bad := w.tx(1, 5, "INV-1"), w.tx(2, 5, "INV-1")
		more := w.next(1, good, 5)
		w.request("INV-1", 5, 0)
		k := &killer{mem: vfs.NewCrashableMem(), receiver: r}
		w.disk = errorfs.Wrap(k.mem, k)
		s := w.start(k)
		s.block(0)
		s.certify(good)
		s.certify(bad, more)
		s.block(1, w.settles(good, w.height+1), w.fails(bad, w.height+1))
		s.block(0, w.settles(more, w.height+1))
		s.block(0)
		s.close()
		require.Len(t, r.list(), 6)
		require.Greater(t, len(k.moments), 20)
		bodies, height := r.bodies, w.height

		for i, m := range k.moments {
			again := newReceiver()
			again.received = slices.Clone(m.received)
			for _, name := range m.received {
				again.bodies[name] = bodies[name]
			}
			w.disk, w.height = m.disk, 0
			s := w.start(again)
			for _, tx := range []*fastpay.Tx{good, bad, more} { // sync recovers the lost payments
				require.NoError(t, s.replica.Update(func(b *fastpay.Board) { _ = b.AddQC(w.qc(tx)) }))
			}
			w.height = height
			s.block(0, w.settles(good, 2), w.fails(bad, 2), w.settles(more, 3))
			time.Sleep(time.Minute)
			synctest.Wait()
			once := again.once()
			position := func(tx *fastpay.Tx, kind orders.Kind) int { return slices.Index(once, message(tx, kind)) }
			for _, tx := range []*fastpay.Tx{good, more} {
				require.Less(t, -1, position(tx, orders.KindAccepted), "moment %d", i)
				require.Less(t, position(tx, orders.KindAccepted), position(tx, orders.KindFinal), "moment %d", i)
			}
			if slices.Contains(once, message(bad, orders.KindAccepted)) {
				require.Less(t, position(bad, orders.KindAccepted), position(bad, orders.KindReversed), "moment %d", i)
				require.Len(t, once, 6, "moment %d", i)
			} else {
				require.Len(t, once, 4, "moment %d: a payment that fails before acceptance is not an order", i)
			}
			require.Zero(t, s.gauge("allegro_orders_untold"))
			s.close()
		}
	})
}

// A failed sync stops the book before it delivers the message.
func TestNothingIsDeliveredBeforeItIsDurable(t *testing.T) {
	w := newWorld(t) // no synctest bubble: Pebble leaks goroutines after a disk failure
	w.now = func() time.Time { return time.Unix(genesis, 0) }
	broken := false
	w.disk = errorfs.Wrap(vfs.NewCrashableMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if broken && isLogSync(op) {
			return errorfs.ErrInjected
		}
		return nil
	}))
	s := w.open()
	require.NoError(t, s.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddQC(w.qc(w.tx(1, 5, "")))) }))
	s.replica.Advance(fastpay.ChainView{Latest: s.at(0), Finalized: s.at(0)}, time.Now())
	require.NoError(t, s.replica.Update(s.replica.answer))
	broken = true
	require.ErrorIs(t, s.book.Run(t.Context()), replica.ErrStoreFailed)
	require.Zero(t, s.gauge("allegro_orders_untold"))
	require.ErrorIs(t, s.store.Close(), replica.ErrStoreFailed)
}

// A payer's next message waits until the previous one is acknowledged. Other payers do not wait.
func TestOnePayersMessagesKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		first := w.tx(1, 5, "")
		second, other := w.next(1, first, 5), w.tx(2, 5, "")
		r.setRefuse(func(id fastpay.ID, _ orders.Message) error {
			if id == first.ID() {
				return errDown
			}
			return nil
		})
		s := w.start(r)
		s.block(0)
		s.certify(first)
		s.certify(second)
		s.certify(other)
		s.block(0, w.settles(first, w.height+1), w.settles(second, w.height+1))
		require.Equal(t, []string{message(other, orders.KindAccepted)}, r.list())
		m := s.show(first).Messages[0]
		require.Equal(t, 1, m.Attempts)
		require.Equal(t, errDown.Error(), m.Problem)
		require.True(t, m.Delivered.IsZero())
		require.EqualValues(t, 4, s.gauge("allegro_orders_untold"))

		// The backoff doubles: attempts are at 0, 1, 3 and 7 seconds.
		time.Sleep(6 * time.Second)
		synctest.Wait()
		require.Equal(t, 3, s.show(first).Messages[0].Attempts)
		r.setRefuse(nil)
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, []string{
			message(other, orders.KindAccepted), message(first, orders.KindAccepted), message(second, orders.KindAccepted),
			message(first, orders.KindFinal), message(second, orders.KindFinal),
		}, r.list())
		m = s.show(first).Messages[0]
		require.Zero(t, m.Attempts)
		require.False(t, m.Delivered.IsZero())
		s.close()
	})
}

// A payment that arrives before its predecessor does not overtake it, whether it waited for it or both are already on
// the chain.
func TestLaneIsDeliveredInOrder(t *testing.T) {
	want := func(first, second, third *fastpay.Tx) []string {
		return []string{message(first, orders.KindAccepted), message(second, orders.KindAccepted), message(third, orders.KindAccepted)}
	}
	t.Run("before a block", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			s := w.start(r)
			s.block(0)
			first := w.tx(1, 5, "")
			second := w.next(1, first, 5)
			third := w.next(1, second, 5)
			s.certify(third)
			s.certify(second)
			require.Empty(t, r.list(), "their predecessors are unknown")
			s.certify(first)
			time.Sleep(time.Second)
			synctest.Wait()
			require.Equal(t, want(first, second, third), r.list())
			s.close()
		})
	})
	t.Run("after a restart", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
			s := w.start(r)
			first, other := w.tx(1, 5, ""), w.tx(2, 5, "")
			second := w.next(1, first, 5)
			third := w.next(1, second, 5)
			s.replica.behind.Store(true)
			s.block(0, w.settles(first, 1), w.settles(second, 1), w.settles(third, 1), w.settles(other, 1))
			s.certify(third, second, other)
			s.block(0)
			require.Equal(t, []string{message(other, orders.KindAccepted), message(other, orders.KindFinal)}, r.list(), "it has no predecessor")
			s.certify(first)
			s.block(0)
			s.replica.behind.Store(false)
			s.block(0)
			var accepted []string
			for _, m := range r.list()[2:] {
				if strings.HasSuffix(m, string(orders.KindAccepted)) {
					accepted = append(accepted, m)
				}
			}
			require.Equal(t, want(first, second, third), accepted)
			s.close()
		})
	})
	t.Run("the predecessor is executed without its votes", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
			s := w.start(r)
			first := w.tx(1, 5, "")
			second := w.next(1, first, 5)
			s.block(0)
			require.NoError(t, s.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddTx(first)) }))
			s.certify(second)
			s.block(1, w.settles(first, 2), w.settles(second, 2))
			require.Empty(t, r.list())
			s.certify(first)
			s.block(2)
			require.Equal(t, []string{message(first, orders.KindAccepted), message(second, orders.KindAccepted)}, r.list())
			s.close()
		})
	})
	t.Run("a pending payment does not wait for the votes of an executed one", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			s := w.start(r)
			first := w.tx(1, 5, "")
			second := w.next(1, first, 5)
			third := w.next(1, second, 5)
			s.block(0)
			require.NoError(t, s.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddTx(first)) }))
			s.block(1, w.settles(first, 2), w.settles(second, 2))
			s.certify(second)
			s.certify(third)
			require.Equal(t, []string{message(third, orders.KindAccepted)}, r.list())
			s.close()
		})
	})
	t.Run("the wait is bounded", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
			s := w.start(r)
			first := w.tx(1, 5, "")
			second := w.next(1, first, 5)
			s.replica.behind.Store(true)
			s.block(0, w.settles(first, 1), w.settles(second, 1))
			s.certify(second)
			time.Sleep(29 * time.Second)
			s.block(0)
			require.Empty(t, r.list())
			time.Sleep(time.Second)
			s.block(0)
			require.Equal(t, []string{message(second, orders.KindAccepted), message(second, orders.KindFinal)}, r.list())
			s.close()
		})
	})
}

// The third payment has waited longest. When its wait ends, it must not overtake the second, which still waits for the first.
func TestEndOfAWaitKeepsTheLaneInOrder(t *testing.T) {
	for name, lateVote := range map[string]bool{"at a block": false, "between blocks": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, r := newWorld(t), newReceiver()
				w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
				s := w.start(r)
				defer s.close()
				first := w.tx(1, 5, "")
				second := w.next(1, first, 5)
				third := w.next(1, second, 5)
				s.replica.behind.Store(true)
				s.block(0, w.settles(first, 1), w.settles(second, 1), w.settles(third, 1))
				require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: third}))
				if !lateVote {
					s.certify(third)
				}
				time.Sleep(10 * time.Second)
				s.certify(second)
				s.block(0)
				time.Sleep(20 * time.Second)
				require.Empty(t, r.list())
				if lateVote {
					s.certify(third)
				}
				s.block(0)
				require.Equal(t, []string{
					message(second, orders.KindAccepted), message(second, orders.KindFinal),
					message(third, orders.KindAccepted), message(third, orders.KindFinal),
				}, r.list())
			})
		})
	}
}

// The third payment waited for its predecessors long ago. That must not end the second one's wait for the first one's votes.
func TestEarlierWaitDoesNotShortenALaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
		s := w.start(r)
		defer s.close()
		first := w.tx(1, 5, "")
		second := w.next(1, first, 5)
		third := w.next(1, second, 5)
		s.replica.behind.Store(true)
		s.block(0)
		s.certify(third)
		s.replica.behind.Store(false)
		require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: first}))
		s.certify(second)
		s.block(0)
		time.Sleep(30 * time.Second)
		s.block(1, w.settles(first, w.height+1), w.settles(second, w.height+1))
		require.Empty(t, r.list())
		s.certify(first)
		s.block(2)
		require.Equal(t, []string{message(first, orders.KindAccepted), message(second, orders.KindAccepted)}, r.list())
	})
}

// An executed payment waits for its predecessor only as long as necessary, although the policy accepts nothing before a block.
func TestExecutedPaymentDoesNotWaitForAnotherBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Policy = acceptance.Policy{{At: fastpay.StageIncluded}}
		s := w.start(r)
		defer s.close()
		first := w.tx(1, 5, "")
		second := w.next(1, first, 5)
		require.NoError(t, s.replica.AddPayment(fastpay.Payment{Tx: first}))
		s.certify(second)
		s.block(1, w.settles(first, w.height+1), w.settles(second, w.height+1))
		require.Empty(t, r.list())
		s.certify(first)
		require.Equal(t, []string{message(first, orders.KindAccepted), message(second, orders.KindAccepted)}, r.list())
	})
}

// During an outage each payer's first message is tried once. Then single messages probe the receiver, and all others
// follow when it is back.
func TestUnreachableReceiverIsNotFlooded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		var attempts atomic.Int64
		r.setRefuse(func(fastpay.ID, orders.Message) error { attempts.Add(1); return errDown })
		s := w.start(r)
		s.block(0)
		var txs []*fastpay.Tx
		for payer := range 40 {
			txs = append(txs, w.tx(payer, 5, ""))
		}
		s.certify(txs...)
		before := attempts.Load()
		require.EqualValues(t, 40, before)
		time.Sleep(time.Hour)
		synctest.Wait()
		require.Less(t, attempts.Load()-before, int64(30), "the longest backoff allows twelve attempts an hour")
		require.Greater(t, attempts.Load()-before, int64(11))
		r.setRefuse(nil)
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		require.Len(t, r.list(), 40)
		s.close()
	})
}

// A receiver's requested delay is honored, up to a bound.
func TestBusyReceiverIsLeftAlone(t *testing.T) {
	for asked, kept := range map[time.Duration]time.Duration{20 * time.Minute: 20 * time.Minute, 1e6 * time.Hour: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t), newReceiver()
			var attempts atomic.Int64
			r.setRefuse(func(fastpay.ID, orders.Message) error {
				attempts.Add(1)
				return fmt.Errorf("delivered: %w", &orders.BusyError{Err: errDown, After: asked})
			})
			s := w.start(r)
			s.block(0)
			s.certify(w.tx(0, 5, ""))
			for payer := range 20 {
				s.certify(w.tx(1+payer, 5, ""))
			}
			time.Sleep(kept - time.Second)
			synctest.Wait()
			require.EqualValues(t, 1, attempts.Load())
			time.Sleep(time.Second)
			synctest.Wait()
			require.EqualValues(t, 2, attempts.Load(), "a single message probes the receiver")
			r.setRefuse(nil)
			time.Sleep(kept)
			synctest.Wait()
			require.Len(t, r.list(), 21)
			s.close()
		})
	}
}

// Jitter adds up to half of the backoff.
func TestAttemptsAreSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Jitter = func() float64 { return 0.5 }
		var at []time.Duration
		began := time.Now()
		r.setRefuse(func(fastpay.ID, orders.Message) error {
			at = append(at, time.Since(began))
			return errDown
		})
		s := w.start(r)
		s.block(0)
		s.certify(w.tx(0, 5, ""))
		time.Sleep(10 * time.Second)
		synctest.Wait()
		require.Equal(t, []time.Duration{0, 1250 * time.Millisecond, 3750 * time.Millisecond, 8750 * time.Millisecond}, at)
		s.close()
	})
}

// Repeated failures of one payer's message do not count as an outage.
func TestOneUnacknowledgedMessageDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		poison := w.tx(0, 5, "")
		r.setRefuse(func(id fastpay.ID, _ orders.Message) error {
			if id == poison.ID() {
				return errDown
			}
			return nil
		})
		s := w.start(r)
		s.block(0)
		s.certify(poison)
		time.Sleep(time.Hour)
		for payer := range 3 {
			s.certify(w.tx(1+payer, 5, ""))
			require.Len(t, r.list(), payer+1, "at once")
		}
		s.close()
	})
}

// Enough failing queues to look like an outage do not block other payers, and the successes of others do not shorten
// their backoff.
func TestUnacknowledgedMessagesDoNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		poison := make(map[fastpay.ID]bool)
		var attempts atomic.Int64
		r.setRefuse(func(id fastpay.ID, _ orders.Message) error {
			if poison[id] {
				attempts.Add(1)
				return errDown
			}
			return nil
		})
		var txs []*fastpay.Tx
		for payer := range 20 {
			txs = append(txs, w.tx(payer, 5, ""))
			poison[txs[payer].ID()] = true
		}
		s := w.start(r)
		s.block(0)
		s.certify(txs...)
		time.Sleep(time.Hour)
		before := attempts.Load()
		for payer := range 30 {
			s.certify(w.tx(100+payer, 5, ""))
			require.Len(t, r.list(), payer+1, "at once")
		}
		require.LessOrEqual(t, attempts.Load()-before, int64(2*len(poison)), "the receiver may have been down once")
		s.close()
	})
}

// Redeliver queues the same bytes again, after the payer's other messages.
func TestRedeliver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		s := w.start(r)
		s.block(0)
		tx := w.tx(1, 5, "")
		s.certify(tx)
		s.block(0, w.settles(tx, w.height+1))
		both := []string{message(tx, orders.KindAccepted), message(tx, orders.KindFinal)}
		require.Equal(t, both, r.list())
		require.ErrorIs(t, s.book.Redeliver(fastpay.ID{1}), orders.ErrUnknown)
		require.NoError(t, s.book.Redeliver(tx.ID()))
		synctest.Wait()
		require.Equal(t, append(both, both...), r.list(), "their bytes are the same, or the receiver had refused them")

		// A queued message is not duplicated, even across a crash.
		r.setRefuse(func(fastpay.ID, orders.Message) error { return errDown })
		require.NoError(t, s.book.Redeliver(tx.ID()))
		synctest.Wait()
		require.NoError(t, s.book.Redeliver(tx.ID()))
		synctest.Wait()
		require.Len(t, r.list(), 4)
		s.crash()
		r.setRefuse(nil)
		s = w.start(r)
		require.Len(t, r.list(), 6)
		require.Zero(t, s.gauge("allegro_orders_untold"))
		s.close()

		// Redeliver cancels the backoff.
		r.setRefuse(func(fastpay.ID, orders.Message) error { return errDown })
		s = w.start(r)
		require.NoError(t, s.book.Redeliver(tx.ID()))
		time.Sleep(20 * time.Minute)
		r.setRefuse(nil)
		before := time.Now()
		require.NoError(t, s.book.Redeliver(tx.ID()))
		synctest.Wait()
		require.Len(t, r.list(), 8)
		require.Equal(t, before, time.Now())
		s.close()

		w.cfg.Told = false
		s = w.start(nil)
		require.ErrorIs(t, s.book.Redeliver(tx.ID()), orders.ErrNobody)
		s.close()
	})
}

// A book without a receiver queues no messages, but keeps them with the orders for Redeliver.
func TestReceiverCanBeAddedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t), newReceiver()
		w.cfg.Told = false
		s := w.start(nil)
		s.block(0)
		tx := w.tx(1, 5, "")
		s.certify(tx)
		require.Equal(t, orders.Accepted, s.show(tx).State)
		require.Zero(t, s.gauge("allegro_orders_untold"))
		s.crash()
		w.cfg.Told = true
		s = w.start(r)
		require.Empty(t, r.list())
		require.NoError(t, s.book.Redeliver(tx.ID()))
		synctest.Wait()
		require.Equal(t, []string{message(tx, orders.KindAccepted)}, r.list())
		s.close()
	})
}

func TestMessageAcknowledgedDuringShutdownIsNotRedelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		tx := w.tx(1, 5, "")
		s := w.start(orders.DelivererFunc(func(ctx context.Context, _ fastpay.ID, _ orders.Message) error {
			<-ctx.Done()
			return nil // the acknowledgement arrives during the shutdown
		}))
		s.block(0)
		s.certify(tx)
		s.close()
		r := newReceiver()
		s = w.start(r)
		require.Empty(t, r.list())
		require.False(t, s.show(tx).Messages[0].Delivered.IsZero())
		s.close()
	})
}

func TestAtMostSixteenAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var mu sync.Mutex
		now, most := 0, 0
		s := w.start(orders.DelivererFunc(func(_ context.Context, id fastpay.ID, _ orders.Message) error {
			mu.Lock()
			now++
			most = max(most, now)
			mu.Unlock()
			time.Sleep(time.Second)
			mu.Lock()
			now--
			mu.Unlock()
			return nil
		}))
		s.block(0)
		var txs []*fastpay.Tx
		for payer := range 40 {
			txs = append(txs, w.tx(payer, 5, ""))
		}
		s.certify(txs...)
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Equal(t, 16, most)
		require.Zero(t, s.gauge("allegro_orders_untold"))
		s.close()
	})
}

// The disk hangs after the first message, and the power fails after the last one.
func TestDeliveryDoesNotWaitForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r, mem, released := newWorld(t), newReceiver(), vfs.NewCrashableMem(), make(chan struct{})
		w.disk = errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if isLogSync(op) && len(r.list()) > 0 {
				<-released
			}
			return nil
		}))
		s := w.start(nil)
		s.block(0)
		first := w.tx(1, 5, "")
		second := w.next(1, first, 5)
		s.certify(first, second)
		s.close()

		s = w.start(r)
		delivered := r.list()
		w.disk = mem.CrashClone(vfs.CrashCloneCfg{})
		close(released)
		s.close()
		require.Equal(t, []string{message(first, orders.KindAccepted), message(second, orders.KindAccepted)}, delivered)

		w.start(r).close()
		require.Equal(t, slices.Repeat(delivered, 2), r.list())
	})
}

// A busy payee syncs each order before it delivers it, but the acknowledgements share their syncs.
func TestAcknowledgementsShareSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const payments = 100
		w, r := newWorld(t), newReceiver()
		var syncs atomic.Int64
		w.disk = errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if isLogSync(op) {
				syncs.Add(1)
			}
			return nil
		}))
		s := w.start(r)
		defer s.close()
		s.block(0)
		syncs.Store(0)
		for payer := range payments {
			s.certify(w.tx(1+payer, 5, ""))
		}
		require.Len(t, r.list(), payments, "no delivery waits for the pause")
		time.Sleep(time.Second)
		require.Zero(t, s.gauge("allegro_orders_untold"))
		require.Less(t, syncs.Load(), int64(payments*3/2))
	})
}
