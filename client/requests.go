package client

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/internal/expiry"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
)

// MaxRequests limits the active payment requests. Each takes less than a kilobyte of memory.
const MaxRequests = walletapi.MaxRequests

// Errors of [Requests.Add]: the request has no note, an unexpired request has the same note, or [MaxRequests] requests
// are unexpired.
var (
	ErrNoNote          = walletapi.ErrNoNote
	ErrNoteTaken       = walletapi.ErrNoteTaken
	ErrTooManyRequests = walletapi.ErrTooManyRequests
)

// ErrNotePaid is the case of [ErrNoteTaken] in which the other request has been paid. It also matches ErrNoteTaken.
var ErrNotePaid = walletapi.ErrNotePaid

// ErrRequestTooSmall means that a request asks for less than any payment of the network can be.
var ErrRequestTooSmall = walletapi.ErrRequestTooSmall

// KeptRequest is a stored payment request. [Requests.Paid] returns how much of it has been paid.
type KeptRequest struct {
	request.Request
	Made    time.Time
	Removed bool // by [Requests.Remove]

	paidBefore uint256.Int  // total that its note had received, for earlier requests, when it was created
	paid       *uint256.Int // amount paid when it was archived, or later when its note was reused; nil while it is active
	shop       *shopSigner
}

// Expired reports whether the request has expired at the given time.
func (k *KeptRequest) Expired(now time.Time) bool { return expiry.Passed(k.Expires, now) }

// Requests holds a client's payment requests, so that incoming payments can be matched to them. The active ones are in
// memory. Evicted and removed requests stay in the store permanently, and a payment counts toward the newest request
// with its note. It is safe for concurrent use.
type Requests struct {
	store   *replica.Store
	dropped prometheus.Counter
	book    paymentTotals
	minimum map[common.Address]uint256.Int // the network's minimum amount, by token
	shop    *shopSigner

	// notes is locked for a note until its change is durable. The book does not wait for that: it writes to the same store, so
	// an order is never durable before its request.
	notes wake.KeyMutex[common.Hash]

	mu            wake.Mutex // guards the fields below; it is acquired after the book's lock, and never held during a sync
	byNote        map[common.Hash]KeptRequest
	expiries      expiry.Queue
	creationTimes map[int64]bool // in Unix microseconds
	legacy        []common.Hash  // notes of requests that an earlier version stored without paidBefore
}

// paymentTotals reports how much was paid with a note. [orders.Book] implements it.
type paymentTotals interface {
	Paid(note common.Hash, asset common.Address) (uint256.Int, error)
	Still(f func() error) error
}

// requestRecord is the stored form of a request.
type requestRecord struct {
	URI    string
	Micros uint64       // creation time, in Unix microseconds
	Before *uint256.Int `rlp:"optional"` // see the private fields of KeptRequest
	Paid   *uint256.Int `rlp:"optional"`
}

// parse decodes a stored record and returns its request.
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

// parse decodes an archived request.
func (l *Requests) parse(value []byte) (KeptRequest, error) {
	kept, err := new(requestRecord).parse(value)
	kept.shop = l.shop
	return kept, err
}

func (k *KeptRequest) encode() ([]byte, error) {
	value, err := rlp.EncodeToBytes(&requestRecord{k.String(), uint64(k.Made.UnixMicro()), &k.paidBefore, k.paid})
	if err != nil {
		return nil, fmt.Errorf("encoding payment request: %w", err)
	}
	return value, nil
}

func loadRequests(store *replica.Store, dropped prometheus.Counter, shop *shopSigner) (*Requests, error) {
	l := &Requests{store: store, dropped: dropped, shop: shop, byNote: make(map[common.Hash]KeptRequest), creationTimes: make(map[int64]bool)}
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
	return l, errors.Join(err, l.indexArchive())
}

// attachBook sets the source of the paid amounts. It also computes paidBefore, from the book's orders, for the requests
// that an earlier version stored without it.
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
	return l.store.Commit(w, false) // after a crash they are computed again
}

// Add stores a new request and returns once it is durable. Show the request to the payer only after that. If there are
// already [MaxRequests], the one that expired first is evicted. The error wraps [ErrNoNote], [ErrNoteTaken],
// [ErrNotePaid], [ErrRequestTooSmall] or [ErrTooManyRequests], or describes an invalid request or a failure of the store.
func (l *Requests) Add(r request.Request, now time.Time) error {
	if err := r.Validate(); err != nil {
		return err
	}
	if r.Note == "" {
		return ErrNoNote
	}
	if minimum := l.minimum[r.Asset]; r.Amount.Lt(&minimum) {
		return &walletapi.MinimumError{Asset: r.Asset, Minimum: minimum}
	}
	note := fastpay.NoteHash(r.Note)
	l.notes.Lock(note)
	defer l.notes.Unlock(note)
	if err := l.change(func() error { return l.add(note, r, now) }); err != nil {
		return err
	}
	if err := l.store.Put(nil, true); err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.drop(note)
		return fmt.Errorf("storing the payment request: %w", err)
	}
	return nil
}

// change calls f with mu held, while no payment can be accepted or reversed. f must not wait for a sync, which would delay
// all payments.
func (l *Requests) change(f func() error) error {
	return l.book.Still(func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		return f()
	})
}

// add writes a request without a sync.
func (l *Requests) add(note common.Hash, r request.Request, now time.Time) error {
	earlier, known := l.byNote[note]
	if known && !earlier.Expired(now) {
		if paid, err := l.paidSince(&earlier); err != nil {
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
		if evicted, ok = l.expiries.FirstPassed(now); !ok {
			return ErrTooManyRequests
		}
	}
	if known || full {
		if err := l.archive(w, l.byNote[evicted]); err != nil {
			return fmt.Errorf("evicting an expired payment request: %w", err)
		}
	}
	if !known {
		if err := l.freezeArchived(w, note); err != nil {
			return err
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
	if err := errors.Join(w.Set(requestKey(note), value), l.store.Commit(w, false)); err != nil {
		return fmt.Errorf("storing the payment request: %w", err)
	}
	if full {
		l.drop(evicted)
		l.dropped.Inc()
	}
	l.insert(note, kept)
	return nil
}

// uniqueTime returns the first microsecond from at on that is not the creation time of an active request. Creation
// times must be unique because they serve as page cursors.
func (l *Requests) uniqueTime(at time.Time) time.Time {
	for l.creationTimes[at.UnixMicro()] {
		at = at.Add(time.Microsecond)
	}
	return at
}

// Paid returns the amount that accepted payments have paid for a request, in token units. It leaves out payments that
// failed or expired later, and payments for an earlier request with the same note.
func (l *Requests) Paid(k *KeptRequest) (uint256.Int, error) {
	if k.paid != nil {
		if last, _, err := l.last(fastpay.NoteHash(k.Note)); err != nil || !last.Made.Equal(k.Made) {
			return *k.paid, err
		}
	}
	return l.paidSince(k)
}

// paidSince returns the amount paid for a request that is the newest with its note.
func (l *Requests) paidSince(k *KeptRequest) (uint256.Int, error) {
	sum, err := l.book.Paid(fastpay.NoteHash(k.Note), k.Asset)
	return saturatingSub(sum, k.paidBefore), err
}

// Remove removes the request with a note hash and returns it; ok is false if there is none. Its note can then be
// reused, and it is listed only if [RequestFilter.Removed] is set. Anyone who has its URI can still pay it. Such a
// payment appears in its invoice, so that it can be refunded, but its messages do not name the request.
func (l *Requests) Remove(note common.Hash) (kept KeptRequest, ok bool, err error) {
	l.notes.Lock(note)
	defer l.notes.Unlock(note)
	err = l.change(func() error {
		if kept, ok = l.byNote[note]; !ok {
			return nil
		}
		return l.remove(note, kept)
	})
	if ok && err == nil {
		err = l.store.Put(nil, true)
	}
	if err != nil {
		return kept, ok, fmt.Errorf("removing a payment request: %w", err)
	}
	return kept, ok, nil
}

// remove archives an active request without a sync.
func (l *Requests) remove(note common.Hash, kept KeptRequest) error {
	w := l.store.NewWrite()
	kept.Removed = true
	if err := l.archive(w, kept); err != nil {
		return err
	}
	if err := l.store.Commit(w, false); err != nil {
		return err
	}
	l.drop(note)
	return nil
}

// insert adds a request to the active set, replacing one with the same note.
func (l *Requests) insert(note common.Hash, kept KeptRequest) {
	l.drop(note)
	kept.shop = l.shop
	l.byNote[note], l.creationTimes[kept.Made.UnixMicro()] = kept, true
	l.expiries.Add(note, kept.Expires)
}

func (l *Requests) drop(note common.Hash) {
	if kept, ok := l.byNote[note]; ok {
		delete(l.creationTimes, kept.Made.UnixMicro())
		delete(l.byNote, note)
		l.expiries.Remove(note, kept.Expires)
	}
}

// ByNote returns the active request with the note hash that a payment carries. The request may have expired.
func (l *Requests) ByNote(note common.Hash) (KeptRequest, bool) {
	l.notes.Lock(note)
	defer l.notes.Unlock(note)
	return l.active(note)
}

// active is like ByNote, but may return a request that is not durable yet.
func (l *Requests) active(note common.Hash) (KeptRequest, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	kept, ok := l.byNote[note]
	return kept, ok
}

// List returns all active requests, newest first.
func (l *Requests) List() []KeptRequest {
	l.mu.Lock()
	list := slices.AppendSeq(make([]KeptRequest, 0, len(l.byNote)), maps.Values(l.byNote))
	l.mu.Unlock()
	l.notes.AwaitHolders() // the newest may not be durable yet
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
	// Since (inclusive) and Until (exclusive) limit the creation time. Zero means no limit.
	Since, Until time.Time
	Limit        int // at least 1
	// Before is the position that [Requests.Page] returned for the previous page, or 0 for the first page.
	Before uint64
	// Removed includes removed requests.
	Removed bool
}

// Page returns a page of all requests that the client has made, newest first, and the position of the next page, which
// is 0 after the last. The error comes from the store.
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
			kept, err := l.parse(value)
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

func requestKey(note common.Hash) []byte { return append([]byte{storekey.ClientRequest}, note[:]...) }

// Requests returns the payment requests of all of the client's accounts.
func (c *Client) Requests() *Requests { return c.requests }

// NewRequest returns a payment request for the first account. Store it with [Requests.Add]. The request lists this
// peer's addresses, which no network file has, and then those of validators. expires is in chain seconds, or 0 for no
// expiry.
func (c *Client) NewRequest(asset common.Address, amount uint256.Int, note string, expires uint64) request.Request {
	return c.newRequest(c.address, asset, amount, note, expires)
}

// NewRequestTo is [Client.NewRequest] for any of the client's accounts. A note must be unique among the open requests
// of all accounts. The error wraps [ErrUnknownAccount].
func (c *Client) NewRequestTo(account, asset common.Address, amount uint256.Int, note string, expires uint64) (request.Request, error) {
	if err := c.checkAccount(account); err != nil {
		return request.Request{}, err
	}
	return c.newRequest(account, asset, amount, note, expires), nil
}

func (c *Client) newRequest(payee, asset common.Address, amount uint256.Int, note string, expires uint64) request.Request {
	addrs := c.node.Addrs()
	for _, m := range c.cfg.Node.Members {
		addrs = append(addrs, m.Addrs...)
	}
	return request.Request{
		Network: c.cfg.Node.NetworkDigest, Payee: payee, Asset: asset, Amount: amount, Note: note, Expires: expires,
		Peers: request.ChoosePeers(addrs),
	}
}

// requestLookup adapts Requests to [orders.Requests].
type requestLookup struct{ requests *Requests }

func (a requestLookup) ByNote(note common.Hash) (orders.Asked, bool) {
	r, ok, err := a.requests.last(note)
	if err != nil {
		logger.Errorw("cannot read an archived payment request; its payments are not matched to it", "note_hash", note, "error", err)
	}
	return orders.Asked{
		Note: r.Note, Payee: r.Payee, Asset: r.Asset, Amount: r.Amount, Expires: r.Expires, Made: r.Made, PaidBefore: r.paidBefore, Removed: r.Removed,
	}, ok
}
