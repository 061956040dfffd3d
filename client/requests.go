package client

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// MaxRequests bounds the payment requests that payments are tied to: all are in memory, less than a
// kilobyte each.
const MaxRequests = walletapi.MaxRequests

// Why a payment request is not kept.
var (
	ErrNoNote          = walletapi.ErrNoNote
	ErrNoteTaken       = walletapi.ErrNoteTaken
	ErrTooManyRequests = walletapi.ErrTooManyRequests
)

// ErrNotePaid is the [ErrNoteTaken] of a note whose request was paid.
var ErrNotePaid = walletapi.ErrNotePaid

// KeptRequest is a payment request that a client made. [Requests.Paid] tells what was paid of it.
type KeptRequest struct {
	request.Request
	Made    time.Time
	Removed bool // [Requests.Remove] took it back

	paidBefore uint256.Int  // what its note had been paid when it was made, for an earlier request
	paid       *uint256.Int // what it was paid before it made room or was removed; nil if it was neither
}

// Expired reports whether the request is void at a time.
func (k *KeptRequest) Expired(now time.Time) bool {
	return k.Expires != 0 && now.Unix() >= 0 && uint64(now.Unix()) >= k.Expires
}

// Requests are the payment requests that a client made, so that a payment can be tied to
// what was asked for. Expired ones are too while there is room: money may come late. One that made room
// or was removed stays in the store for good, see [Requests.Page]. Safe for concurrent use.
type Requests struct {
	store   *replica.Store
	dropped prometheus.Counter
	book    paymentTotals

	mu            sync.Mutex // held while one is written: a note is given once
	byNote        map[common.Hash]KeptRequest
	creationTimes map[int64]bool // the microseconds in which they were made
	legacy        []common.Hash  // notes of requests of which an earlier version did not keep what they had been paid before
}

// paidNotes tells what notes were paid. [orders.Book] does.
type paymentTotals interface {
	Paid(note common.Hash, asset common.Address) (uint256.Int, error)
	Still(f func() error) error
}

// requestRecord is the stored form of a request.
type requestRecord struct {
	URI    string
	Micros uint64       // when it was made, of the Unix epoch
	Before *uint256.Int `rlp:"optional"` // as [KeptRequest] has them
	Paid   *uint256.Int `rlp:"optional"`
}

// parse returns the request of a stored record.
func (rec *requestRecord) parse(value []byte) (kept KeptRequest, err error) {
	if err := rlp.DecodeBytes(value, rec); err != nil {
		return kept, fmt.Errorf("store is damaged: payment request: %w", err)
	}
	if kept.Request, err = request.Parse(rec.URI); err != nil {
		return kept, fmt.Errorf("store holds a request that cannot be read: %w", err)
	}
	kept.Made, kept.paid = time.UnixMicro(int64(rec.Micros)), rec.Paid
	if rec.Before != nil {
		kept.paidBefore = *rec.Before
	}
	return kept, nil
}

// encode returns the stored form.
func (k *KeptRequest) encode() ([]byte, error) {
	value, err := rlp.EncodeToBytes(&requestRecord{k.String(), uint64(k.Made.UnixMicro()), &k.paidBefore, k.paid})
	if err != nil {
		return nil, fmt.Errorf("encoding payment request: %w", err)
	}
	return value, nil
}

// loadRequests returns what the store holds.
func loadRequests(store *replica.Store, dropped prometheus.Counter) (*Requests, error) {
	l := &Requests{store: store, dropped: dropped, byNote: make(map[common.Hash]KeptRequest), creationTimes: make(map[int64]bool)}
	err := store.Each([]byte{storekey.ClientRequest}, func(_, value []byte) error {
		rec := new(requestRecord)
		kept, err := rec.parse(value)
		note := fastpay.NoteHash(kept.Note)
		l.insert(note, kept)
		if rec.Before == nil {
			l.legacy = append(l.legacy, note)
		}
		return err
	})
	return l, err
}

// countBy lets a book tell what was paid, and learns from it what the notes of requests that an earlier
// version has kept had been paid before.
func (l *Requests) attachBook(book *orders.Book) error {
	l.book = book
	before := make(map[common.Hash]uint256.Int)
	for _, note := range l.legacy {
		if sum, err := book.Paid(note, l.byNote[note].Asset); err != nil {
			return err
		} else if !sum.IsZero() {
			before[note] = uint256.Int{}
		}
	}
	for f := (orders.Filter{Limit: 1_000}); len(before) > 0; {
		page, err := book.Page(f)
		if err != nil {
			return err
		}
		for _, o := range page.Orders {
			sum, asked := before[o.Note]
			kept := l.byNote[o.Note]
			if !asked || o.Match == nil || o.State == orders.Reversed || o.Asset != kept.Asset || !o.Messages[0].At.Before(kept.Made) {
				continue
			}
			sum.Add(&sum, &o.Amount)
			before[o.Note] = sum
		}
		if f.Before = page.Next; f.Before == 0 {
			break
		}
	}
	w := l.store.NewWrite()
	for _, note := range l.legacy {
		kept := l.byNote[note]
		kept.paidBefore = before[note]
		l.byNote[note] = kept
		value, err := kept.encode()
		if err := errors.Join(err, w.Set(requestKey(note), value)); err != nil {
			return err
		}
	}
	l.legacy = nil
	if w.Empty() {
		return nil
	}
	return l.store.Commit(w, false) // a crash counts them again
}

// Add keeps a request that is made now, and returns once that is durable: only then may
// anybody see it. Of MaxRequests, the one that expired first makes room. The error wraps
// [ErrNoNote], [ErrNoteTaken], which [ErrNotePaid] does too, or [ErrTooManyRequests], or says what is
// wrong with the request or the store.
func (l *Requests) Add(r request.Request, now time.Time) error {
	if err := r.Validate(); err != nil {
		return err
	}
	if r.Note == "" {
		return ErrNoNote
	}
	return l.book.Still(func() error { return l.add(r, now) })
}

func (l *Requests) add(r request.Request, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	note := fastpay.NoteHash(r.Note)
	earlier, known := l.byNote[note]
	if known && !earlier.Expired(now) {
		if paid, err := l.Paid(&earlier); err != nil {
			return err
		} else if !paid.Lt(&earlier.Amount) {
			return fmt.Errorf("%w: %s", ErrNotePaid, r.Note)
		}
		return fmt.Errorf("%w: %s", ErrNoteTaken, r.Note)
	}
	w := l.store.NewWrite()
	evicted, full := note, !known && len(l.byNote) >= MaxRequests
	if full {
		var ok bool
		if evicted, ok = l.firstExpired(now); !ok {
			return ErrTooManyRequests
		}
	}
	if known || full {
		if err := l.archive(w, evicted, storekey.ClientOldRequest); err != nil {
			return fmt.Errorf("evicting an expired payment request: %w", err)
		}
	}
	r.Peers = slices.Clone(r.Peers)
	kept := KeptRequest{Request: r, Made: l.uniqueTime(now)}
	var err error
	if kept.paidBefore, err = l.book.Paid(note, r.Asset); err != nil {
		return err
	}
	value, err := kept.encode()
	if err != nil {
		return err
	}
	if err := errors.Join(w.Set(requestKey(note), value), l.store.Commit(w, true)); err != nil {
		return fmt.Errorf("storing the payment request: %w", err)
	}
	if full {
		l.drop(evicted)
		l.dropped.Inc()
	}
	l.insert(note, kept)
	return nil
}

// putAside adds to a write that no payment is tied to a request from now on, and that it is with
// those of a prefix.
func (l *Requests) archive(w *replica.Write, note common.Hash, prefix byte) error {
	old := l.byNote[note]
	paid, err := l.Paid(&old)
	if err != nil {
		return err
	}
	old.paid = &paid
	value, err := old.encode()
	if err != nil {
		return err
	}
	return errors.Join(w.Delete(requestKey(note)), w.Set(append(archiveKey(prefix, old.Made), note[:]...), value))
}

// free is the first microsecond from a moment on in which no other request was made: pages of the list
// begin at one.
func (l *Requests) uniqueTime(at time.Time) time.Time {
	for l.creationTimes[at.UnixMicro()] {
		at = at.Add(time.Microsecond)
	}
	return at
}

// Paid is what accepted payments have paid of a request, in token units, less what came to nothing. What
// its note was paid for an earlier request does not count.
func (l *Requests) Paid(k *KeptRequest) (uint256.Int, error) {
	if k.paid != nil {
		return *k.paid, nil
	}
	sum, err := l.book.Paid(fastpay.NoteHash(k.Note), k.Asset)
	if _, underflow := sum.SubOverflow(&sum, &k.paidBefore); underflow {
		sum.Clear()
	}
	return sum, err
}

// Remove takes the request of a note back and returns it, ok is false if there is none: payments are
// not tied to it any more, and its note is free. Whoever has its URI can still pay it. Only a
// [RequestFilter] that asks for removed ones finds it from now on.
func (l *Requests) Remove(note common.Hash) (kept KeptRequest, ok bool, err error) {
	err = l.book.Still(func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		if kept, ok = l.byNote[note]; !ok {
			return nil
		}
		w := l.store.NewWrite()
		err := l.archive(w, note, storekey.ClientRemovedRequest)
		if err == nil {
			err = l.store.Commit(w, true)
		}
		if err != nil {
			return fmt.Errorf("removing a payment request: %w", err)
		}
		l.drop(note)
		return nil
	})
	return kept, ok, err
}

// keep puts a request into the list, in the place of an earlier one with the same note.
func (l *Requests) insert(note common.Hash, kept KeptRequest) {
	l.drop(note)
	l.byNote[note], l.creationTimes[kept.Made.UnixMicro()] = kept, true
}

func (l *Requests) drop(note common.Hash) {
	if kept, ok := l.byNote[note]; ok {
		delete(l.creationTimes, kept.Made.UnixMicro())
		delete(l.byNote, note)
	}
}

// ByNote returns the request whose note has a hash, as a payment carries it; expired or
// not.
func (l *Requests) ByNote(note common.Hash) (KeptRequest, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	kept, ok := l.byNote[note]
	return kept, ok
}

// List returns all requests that payments are tied to, the newest first.
func (l *Requests) List() []KeptRequest {
	l.mu.Lock()
	defer l.mu.Unlock()
	list := make([]KeptRequest, 0, len(l.byNote))
	for _, kept := range l.byNote {
		list = append(list, kept)
	}
	sortRequests(list)
	return list
}

func sortRequests(list []KeptRequest) {
	slices.SortFunc(list, func(a, b KeptRequest) int {
		return cmp.Or(b.Made.Compare(a.Made), cmp.Compare(a.Note, b.Note))
	})
}

// RequestFilter selects payment requests.
type RequestFilter struct {
	// Since and Until bound when a request was made, the second from above; zero: no bound.
	Since, Until time.Time
	Limit        int // at least 1
	// Before continues a list behind what [Requests.Page] returned. 0 begins with the newest.
	Before uint64
	// Removed asks for those that were removed too.
	Removed bool
}

// Page returns some of all requests that this client made, the newest first, and
// where the next page begins; 0: the list ends. The error is the store's.
func (l *Requests) Page(f RequestFilter) (page []KeptRequest, next uint64, err error) {
	until := f.Until
	if last := time.UnixMicro(int64(f.Before)); f.Before > 0 && (until.IsZero() || last.Before(until)) {
		until = last
	}
	page = slices.DeleteFunc(l.List(), func(k KeptRequest) bool {
		return k.Made.Before(f.Since) || !until.IsZero() && !k.Made.Before(until)
	})
	prefixes := []byte{storekey.ClientOldRequest}
	if f.Removed {
		prefixes = append(prefixes, storekey.ClientRemovedRequest)
	}
	for _, prefix := range prefixes {
		upper := []byte{prefix + 1}
		if !until.IsZero() {
			upper = archiveKey(prefix, until)
		}
		found := 0
		err := l.store.Range([]byte{prefix}, upper, true, func(_, value []byte) (bool, error) {
			kept, err := new(requestRecord).parse(value)
			if err != nil || kept.Made.Before(f.Since) || found > f.Limit {
				return false, err
			}
			kept.Removed = prefix == storekey.ClientRemovedRequest
			page, found = append(page, kept), found+1
			return true, nil
		})
		if err != nil {
			return nil, 0, err
		}
	}
	sortRequests(page)
	if len(page) > f.Limit {
		page = page[:f.Limit]
		next = uint64(page[f.Limit-1].Made.UnixMicro())
	}
	return page, next, nil
}

// firstExpired is the note hash of the request that expired the longest ago. Call it with
// the lock held.
func (l *Requests) firstExpired(now time.Time) (note common.Hash, ok bool) {
	var at uint64
	for hash, kept := range l.byNote {
		if kept.Expired(now) && (!ok || kept.Expires < at || kept.Expires == at && hash.Cmp(note) < 0) {
			note, at, ok = hash, kept.Expires, true
		}
	}
	return note, ok
}

func requestKey(note common.Hash) []byte { return append([]byte{storekey.ClientRequest}, note[:]...) }

func archiveKey(prefix byte, made time.Time) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefix}, uint64(max(made.UnixMicro(), 0)))
}

// Requests are the payment requests that this client made, for any of its accounts.
func (c *Client) Requests() *Requests { return c.requests }

// askedOf shows the requests to the book of orders.
type requestLookup struct{ requests *Requests }

// ByNote implements [orders.Requests].
func (a requestLookup) ByNote(note common.Hash) (orders.Asked, bool) {
	r, ok := a.requests.ByNote(note)
	return orders.Asked{Note: r.Note, Payee: r.Payee, Asset: r.Asset, Amount: r.Amount, Expires: r.Expires, Made: r.Made, PaidBefore: r.paidBefore}, ok
}
