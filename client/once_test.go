package client

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// startOn creates a client on a disk and shows it a block.
func startOn(t *testing.T, w *world, disk vfs.FS) *Client {
	store := w.store(disk)
	t.Cleanup(func() { require.NoError(t, store.Close()) })
	c := w.client(store)
	w.showBlock(c, 1, 1_000)
	return c
}

// paidBefore repeats a key, asserts that it was used before, and returns its payment.
func paidBefore(t *testing.T, c *Client, key string, o Order) fastpay.ID {
	t.Helper()
	id, before, err := c.PayOnce(t.Context(), key, o)
	require.NoError(t, err)
	require.True(t, before)
	return id
}

// A repeated key pays once: concurrently, sequentially and after a power failure.
func TestRepeatedCallPaysOnce(t *testing.T) {
	w := newWorld(t, 1)
	mem := vfs.NewCrashableMem()
	c := startOn(t, w, mem)
	var g sync.WaitGroup
	var mu sync.Mutex
	made := make(map[fastpay.ID]int)
	for range 20 {
		g.Go(func() {
			id, before, err := c.PayOnce(t.Context(), "invoice 7", w.order(5))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Error(err)
			} else if made[id]++; !before {
				made[fastpay.ID{}]++
			}
		})
	}
	g.Wait()
	require.Len(t, made, 2, "one payment")
	require.Equal(t, 1, made[fastpay.ID{}], "one caller has made it")

	first := paidBefore(t, c, "invoice 7", w.order(5))
	other, before, err := c.PayOnce(t.Context(), "invoice 8", w.order(5))
	require.NoError(t, err)
	require.False(t, before)
	require.NotEqual(t, first, other)

	disk := mem.CrashClone(vfs.CrashCloneCfg{})
	c = startOn(t, w, disk)
	require.Equal(t, first, paidBefore(t, c, "invoice 7", w.order(5)))

	more, err := c.PayAgain(t.Context(), "invoice 7", w.order(5))
	require.NoError(t, err)
	require.NotEqual(t, first, more)
	require.Equal(t, more, paidBefore(t, c, "invoice 7", w.order(5)))
}

func TestPayOnceRejectsTheKeyOfAnotherPayment(t *testing.T) {
	w := newWorld(t, 1)
	mem := vfs.NewCrashableMem()
	c := startOn(t, w, mem)
	first, _, err := c.PayOnce(t.Context(), "1001", w.order(5))
	require.NoError(t, err)
	for _, c := range []*Client{c, startOn(t, w, mem.CrashClone(vfs.CrashCloneCfg{}))} {
		for name, change := range map[string]func(o *Order){
			"payer":  func(o *Order) { o.From = common.Address{1} },
			"payee":  func(o *Order) { o.To = common.Address{1} },
			"token":  func(o *Order) { o.Asset = common.Address{1} },
			"amount": func(o *Order) { o.Amount = *uint256.NewInt(6) },
			"note":   func(o *Order) { o.Note = "tea" },
			"payout": func(o *Order) { o.Payout = true },
		} {
			other := w.order(5)
			change(&other)
			_, _, err := c.PayOnce(t.Context(), "1001", other)
			require.ErrorIs(t, err, ErrKeyReused, name)
		}
		require.Equal(t, first, paidBefore(t, c, "1001", w.order(5)))
	}

	_, _, err = c.PayOnce(t.Context(), "", w.order(5))
	require.ErrorContains(t, err, "key is empty")
	_, err = c.PayAgain(t.Context(), "", w.order(5))
	require.ErrorContains(t, err, "key is empty")
}

// Repeats detects an order that is identical to a pending payment, also after a restart. Different orders, and one that
// follows immediately, are not repeats.
func TestAnOrderIsRepeated(t *testing.T) {
	w := newWorld(t, 1)
	var late atomic.Int64
	mem := vfs.NewCrashableMem()
	open := func(fs vfs.FS) *Client {
		store := w.store(fs)
		t.Cleanup(func() { require.NoError(t, store.Close()) })
		cfg := w.config(store)
		cfg.Now = func() time.Time { return time.Unix(1_000, 0).Add(time.Duration(late.Load())) }
		c, err := New(cfg)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, c.node.Close()) })
		c.guard.source = noHistory{}
		return c
	}
	c := open(mem)
	w.showBlock(c, 1, 1_000)
	order := w.order(5)
	order.Note = "coffee"
	repeats := func(c *Client, o Order) fastpay.ID {
		id, repeats := c.Repeats(o)
		require.Equal(t, id != fastpay.ID{}, repeats)
		return id
	}
	require.Zero(t, repeats(c, order))
	first, err := c.Pay(t.Context(), order)
	require.NoError(t, err)
	late.Store(int64(repeatedAfter - 1))
	require.Zero(t, repeats(c, order), "an order that follows immediately is not a repeat")
	late.Store(int64(repeatedAfter))
	require.Equal(t, first, repeats(c, order))
	for _, change := range []func(o *Order){
		func(o *Order) { o.From = common.Address{1} },
		func(o *Order) { o.To = common.Address{1} },
		func(o *Order) { o.Asset = common.Address{1} },
		func(o *Order) { o.Amount = *uint256.NewInt(6) },
		func(o *Order) { o.Note = "tea" },
	} {
		other := order
		change(&other)
		require.Zero(t, repeats(c, other))
	}
	again := order
	again.From, again.Parents = c.Address(), Parents{}
	require.Equal(t, first, repeats(open(mem.CrashClone(vfs.CrashCloneCfg{})), again))

	second, err := c.Pay(t.Context(), order)
	require.NoError(t, err, "Pay does not check for repeats")
	require.NoError(t, c.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddCertificate(w.vote(0, first, 1))) }))
	require.Zero(t, repeats(c, order), "the first is certified, the second has just been made")

	// The validators settle the second payment before their votes reach the wallet.
	late.Store(int64(2 * repeatedAfter))
	require.Equal(t, second, repeats(c, order))
	require.NoError(t, c.replica.Update(func(b *fastpay.Board) {
		view := fastpay.ChainView{Latest: fastpay.Block{Number: 2, Hash: common.Hash{2}, Time: 1_004}, Finalized: b.Finalized()}
		for _, id := range []fastpay.ID{first, second} {
			tx, _ := b.Tx(id)
			view.Outcomes = append(view.Outcomes, w.outcome(tx, 2, true))
		}
		b.ApplyChain(view)
		require.Equal(t, fastpay.StageIncluded, b.Stage(second))
	}))
	require.Zero(t, repeats(c, order), "an included payment does not wait for its quorum")
	_, err = c.QC(second)
	require.ErrorIs(t, err, ErrNoQC)
}

// An unrelated sync stores the payment, and the power fails before the payment's own sync.
func TestKeyIsOnDiskWheneverItsPaymentIs(t *testing.T) {
	w := newWorld(t, 1)
	mem := vfs.NewCrashableMem()
	c := startOn(t, w, mem)
	var disk *vfs.MemFS
	c.journal.commit = func([]entry) error {
		err := c.commit(nil)
		disk = mem.CrashClone(vfs.CrashCloneCfg{})
		return err
	}
	first, _, err := c.PayOnce(t.Context(), "invoice 7", w.order(5))
	require.NoError(t, err)
	c = startOn(t, w, disk)
	require.Equal(t, first, paidBefore(t, c, "invoice 7", w.order(5)))
}
