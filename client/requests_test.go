package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

// testRequest returns a request with a note and an expiry, or 0 for none.
func testRequest(note string, expires uint64) request.Request {
	return request.Request{Payee: common.Address{1}, Asset: asset, Amount: *uint256.NewInt(10), Note: note, Expires: expires}
}

// notesOf returns the notes of the active requests, in list order.
func notesOf(l *Requests) (notes []string) {
	for _, kept := range l.List() {
		notes = append(notes, kept.Note)
	}
	return notes
}

// Every request for which Add has returned survives a power failure.
func TestARequestIsKeptBeforeItIsShown(t *testing.T) {
	w := newWorld(t, 1)
	disk := vfs.NewCrashableMem()
	store := w.store(disk)
	c := w.client(store)
	first, second := time.Unix(1000, 1000), time.Unix(1001, 0)
	require.NoError(t, c.Requests().Add(testRequest("INV-1", 2000), first))
	require.NoError(t, c.Requests().Add(testRequest("INV-2", 0), second))
	left := disk.CrashClone(vfs.CrashCloneCfg{})
	require.NoError(t, store.Close())

	store = w.store(left)
	defer func() { require.NoError(t, store.Close()) }()
	l := w.client(store).Requests()
	require.Equal(t, []string{"INV-2", "INV-1"}, notesOf(l), "the newest first")
	kept, ok := l.ByNote(fastpay.NoteHash("INV-1"))
	require.True(t, ok)
	require.Equal(t, testRequest("INV-1", 2000), kept.Request)
	require.True(t, first.Equal(kept.Made))
	_, ok = l.ByNote(fastpay.NoteHash("INV-3"))
	require.False(t, ok)

	removed, known, err := l.Remove(fastpay.NoteHash("INV-1"))
	require.NoError(t, err)
	require.True(t, known)
	require.Equal(t, kept, removed)
	_, known, err = l.Remove(fastpay.NoteHash("INV-1"))
	require.NoError(t, err)
	require.False(t, known)
	require.NoError(t, l.Add(testRequest("INV-1", 0), first), "its note is free again")
}

// Two open requests cannot share a note, because a payment could then belong to either.
func TestNoteBelongsToOneOpenRequest(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	l := w.client(store).Requests()
	require.NoError(t, l.Add(testRequest("INV-1", 2000), time.Unix(1000, 0)))
	require.ErrorIs(t, l.Add(testRequest("INV-1", 3000), time.Unix(1999, 0)), ErrNoteTaken)
	require.NoError(t, l.Add(testRequest("INV-1", 3000), time.Unix(2000, 0)), "it has expired")
	kept, ok := l.ByNote(fastpay.NoteHash("INV-1"))
	require.True(t, ok)
	require.EqualValues(t, 3000, kept.Expires)
	require.ErrorIs(t, l.Add(testRequest("", 0), time.Unix(1000, 0)), ErrNoNote)
	require.ErrorContains(t, l.Add(testRequest("a\nb", 0), time.Unix(1000, 0)), "not printable")
	require.Len(t, l.List(), 1)
}

// The request that expired first is evicted, and never an open one.
func TestExpiredRequestsMakeRoom(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	c := w.client(store)
	l := c.Requests()
	for i := range MaxRequests - 2 {
		r := testRequest(fmt.Sprint("open ", i), 0)
		l.byNote[fastpay.NoteHash(r.Note)] = KeptRequest{Request: r, Made: time.Unix(900, 0)} // Add would need 10,000 syncs
	}
	require.NoError(t, l.Add(testRequest("later", 1200), time.Unix(1000, 0)))
	require.NoError(t, l.Add(testRequest("sooner", 1100), time.Unix(1000, 0)))
	require.ErrorIs(t, l.Add(testRequest("new", 0), time.Unix(1000, 0)), ErrTooManyRequests)
	require.ErrorIs(t, l.Add(testRequest("new", 0), time.Unix(1099, 0)), ErrTooManyRequests)
	require.NoError(t, l.Add(testRequest("new", 0), time.Unix(1300, 0)))
	_, ok := l.ByNote(fastpay.NoteHash("sooner"))
	require.False(t, ok)
	require.NoError(t, l.Add(testRequest("later", 0), time.Unix(1300, 0)), "an expired request with the same note is replaced without an eviction")
	require.Len(t, l.List(), MaxRequests)
	require.ErrorIs(t, l.Add(testRequest("newer", 0), time.Unix(1300, 0)), ErrTooManyRequests)
	require.EqualValues(t, 1, testutil.ToFloat64(c.metrics.requestsDropped))

	again, err := loadRequests(store, c.metrics.requestsDropped, nil)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"later", "new"}, notesOf(again), "the evicted request is no longer active")
	again.book = c.orders
	var notes []string
	for f := (RequestFilter{Limit: 1}); ; {
		page, next, err := again.Page(f)
		require.NoError(t, err)
		for _, kept := range page {
			notes = append(notes, kept.Note)
		}
		if f.Before = next; next == 0 {
			break
		}
	}
	require.Equal(t, []string{"later", "new", "sooner", "later"}, notes, "the list includes the evicted and the replaced request")
}

// fakeNotes holds the amounts paid, by note hash.
type fakeNotes map[common.Hash]uint64

func (n fakeNotes) Paid(note common.Hash, _ common.Address) (uint256.Int, error) {
	return *uint256.NewInt(n[note]), nil
}

func (n fakeNotes) Still(f func() error) error { return f() }

// The paid amount excludes payments for an earlier request with the same note that has expired or was removed.
func TestRequestTracksThePaidAmount(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	l, note, paid := w.client(store).Requests(), fastpay.NoteHash("INV-1"), fakeNotes{}
	l.book = paid
	requirePaid := func(want uint64) {
		t.Helper()
		for range 2 {
			kept, ok := l.ByNote(note)
			require.True(t, ok)
			sum, err := l.Paid(&kept)
			require.NoError(t, err)
			require.Equal(t, want, sum.Uint64())
			l.byNote = nil // also after a restart
			again, err := loadRequests(store, l.dropped, nil)
			require.NoError(t, err)
			again.book, l = paid, again
		}
	}
	require.NoError(t, l.Add(testRequest("INV-1", 2000), time.Unix(1000, 0)))
	requirePaid(0)
	paid[note] = 4
	requirePaid(4)
	require.NotErrorIs(t, l.Add(testRequest("INV-1", 0), time.Unix(1001, 0)), ErrNotePaid)
	paid[note] = 10
	err := l.Add(testRequest("INV-1", 0), time.Unix(1001, 0))
	require.ErrorIs(t, err, ErrNotePaid)
	require.ErrorIs(t, err, ErrNoteTaken)

	require.NoError(t, l.Add(testRequest("INV-1", 0), time.Unix(2000, 0)), "it has expired")
	requirePaid(0)
	paid[note] = 13
	requirePaid(3)
	_, _, err = l.Remove(note)
	require.NoError(t, err)
	require.NoError(t, l.Add(testRequest("INV-1", 0), time.Unix(2001, 0)))
	requirePaid(0)
	page, _, err := l.Page(RequestFilter{Limit: 5})
	require.NoError(t, err)
	require.Len(t, page, 2)
	sum, err := l.Paid(&page[1])
	require.NoError(t, err)
	require.EqualValues(t, 10, sum.Uint64(), "the first request keeps its paid amount")

	page, next, err := l.Page(RequestFilter{Limit: 5, Removed: true})
	require.NoError(t, err)
	require.Zero(t, next)
	require.Len(t, page, 3)
	require.True(t, page[1].Removed && !page[0].Removed && !page[2].Removed, "the second one was removed and is still listed")
	sum, err = l.Paid(&page[1])
	require.NoError(t, err)
	require.EqualValues(t, 3, sum.Uint64(), "it also keeps its paid amount")
}

// A request that could not be stored must not be visible, because a crash would lose it.
func TestARequestThatIsNotDurableIsNotMade(t *testing.T) {
	w := newWorld(t, 1)
	disk := &unsyncable{}
	store := w.store(errorfs.Wrap(vfs.NewMem(), disk))
	l := w.client(store).Requests()
	require.NoError(t, l.Add(testRequest("old", 0), time.Unix(1000, 0)))
	disk.broken.Store(true)
	err := l.Add(testRequest("INV-1", 0), time.Unix(1000, 0))
	require.ErrorContains(t, err, "storing the payment request")
	require.ErrorIs(t, err, replica.ErrStoreFailed)
	require.Equal(t, []string{"old"}, notesOf(l))
	require.ErrorIs(t, store.Close(), replica.ErrStoreFailed)
}

// A payer validates a request against its own peer's state.
func TestOrderOf(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	c := w.client(store)
	r := c.NewRequest(asset, *uint256.NewInt(10), "INV-1", 0)
	_, err := c.OrderOf(&r)
	require.ErrorIs(t, err, request.ErrOwnAccount)
	r.Payee = common.Address{7}
	order, err := c.OrderOf(&r)
	require.NoError(t, err)
	require.Equal(t, Order{To: r.Payee, Asset: asset, Amount: r.Amount, Note: "INV-1", HashOnly: true, Parents: Parents{Auto: true}}, order)
	r.Expires = uint64(c.cfg.Now().Unix())
	_, err = c.OrderOf(&r)
	require.ErrorIs(t, err, request.ErrExpired)
	require.ErrorContains(t, err, "this machine's clock")
	c.replica.Advance(fastpay.ChainView{
		Latest: fastpay.Block{Number: 1, Hash: common.Hash{1}, Time: r.Expires}, Finalized: fastpay.Block{Number: 1, Hash: common.Hash{1}, Time: r.Expires},
	}, c.cfg.Now())
	_, err = c.OrderOf(&r)
	require.ErrorContains(t, err, "chain time")
}

// Records of an earlier version lack the amount that was paid before. It is computed from the stored orders.
func TestRequestsOfAnEarlierVersionKeepThePaidAmount(t *testing.T) {
	w := newWorld(t, 1)
	store := w.store(vfs.NewMem())
	defer func() { require.NoError(t, store.Close()) }()
	write := store.NewWrite()
	set := func(key, value []byte) { require.NoError(t, write.Set(key, value)) }
	note, made := fastpay.NoteHash("INV-1"), time.Unix(1000, 0)
	again := testRequest("INV-1", 0)
	record, err := rlp.EncodeToBytes([]any{again.String(), uint64(made.UnixMicro())})
	require.NoError(t, err)
	set(requestKey(note), record)
	total := 0
	for i, order := range []struct {
		amount int
		state  orders.State
		at     time.Time
	}{{4, orders.Final, made.Add(-2 * time.Second)}, {9, orders.Reversed, made.Add(-time.Second)}, {3, orders.Final, made.Add(time.Second)}} {
		id := fastpay.ID{byte(i + 1)}
		set(append([]byte{'k', 0, 0, 0, 0, 0, 0, 0, byte(i)}, id[:]...), nil)
		set(append([]byte{'t'}, id[:]...), fmt.Appendf(nil,
			`{"number":%d,"asset":%q,"amount":"%d","note":%q,"state":%q,"match":{"Note":"INV-1"},"over":true,"messages":[{"kind":"accepted","body":{},"at":%d}]}`,
			i, asset.Hex(), order.amount, note.Hex(), order.state, order.at.UnixMicro()))
		if order.state != orders.Reversed {
			total += order.amount
		}
	}
	set(append(append([]byte{'w'}, note[:]...), asset[:]...), []byte{byte(total)})
	require.NoError(t, store.Commit(write, true))
	for range 2 {
		l := w.client(store).Requests()
		kept, ok := l.ByNote(note)
		require.True(t, ok)
		paid, err := l.Paid(&kept)
		require.NoError(t, err)
		require.EqualValues(t, 3, paid.Uint64())
	}
}
