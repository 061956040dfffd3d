package archive

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"sort"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
)

// maxScan bounds the payments that are scanned for one page, which takes a few milliseconds. A page can therefore be
// short or empty and still have a successor.
const maxScan = 4_096

// Filter selects payments.
type Filter struct {
	Stage   fastpay.Stage   // empty for all
	Address *common.Address // payer or payee; nil for all
	// Since (inclusive) and Until (exclusive) bound the time at which a payment was first seen. Zero means no bound.
	Since, Until time.Time
	Limit        int // at least 1
	// Before is the [Page.Next] of the previous page, or 0 to start with the newest payment.
	Before uint64
	// Hash, if not nil, must be the hash of a payment's note, of the chain transaction that used its slot, or of that
	// transaction's block.
	Hash *common.Hash
	// Block, if not 0, must be the height of that block.
	Block uint64
}

// Page is one page of payments. They are sorted by the order in which they were first archived. That order never
// changes, so paging neither skips nor repeats a payment.
type Page struct {
	Records []replica.Record
	// Next is the position of the last payment scanned, or 0 at the end of the list.
	Next uint64
}

// candidate is a payment that a query has read: either a cached entry, or a stored form that is not parsed yet.
type candidate struct {
	entry  *entry
	stored *storedEntry
}

// Record returns an archived payment. Errors come from the store.
func (a *Archive) Record(id fastpay.ID) (replica.Record, bool, error) {
	a.visible.RLock()
	f, err := a.find(id)
	a.visible.RUnlock()
	if err != nil || f == nil {
		return replica.Record{}, false, err
	}
	r, ok := a.parse(f)
	return r, ok, nil
}

// HasFinal implements [replica.Archive].
func (a *Archive) HasFinal(id fastpay.ID, withQC bool) (bool, error) {
	a.visible.RLock()
	defer a.visible.RUnlock()
	if certified, final := a.finals.Peek(id); final && a.failed == nil {
		return certified || !withQC, nil
	}
	f, err := a.read(id)
	return f != nil && f.stored.Final && (!withQC || len(f.stored.QC) > 0), err
}

// Resolve returns the tx id for a hash, which is either a tx id or the hash of the chain transaction that executed a
// payment. Errors come from the store.
func (a *Archive) Resolve(hash common.Hash) (fastpay.ID, bool, error) {
	a.visible.RLock()
	defer a.visible.RUnlock()
	if entry, err := a.get(keyOf(storekey.AggregatorEntry, hash)); entry != nil || err != nil {
		return hash, entry != nil, err
	}
	id, err := a.get(keyOf(storekey.AggregatorChainTx, hash))
	if id == nil || err != nil {
		return fastpay.ID{}, false, err
	}
	return fastpay.ID(id), true, nil
}

// Records returns a page of payments, newest first. Errors come from the store.
func (a *Archive) Records(f Filter) (Page, error) {
	list, next, err := a.list(f)
	if err != nil {
		return Page{}, err
	}
	page := Page{Next: next}
	for _, found := range list {
		if r, ok := a.parse(found); ok {
			page.Records = append(page.Records, r)
		}
	}
	return page, nil
}

// list returns the unparsed payments of a page.
func (a *Archive) list(f Filter) (list []*candidate, next uint64, err error) {
	a.visible.RLock()
	defer a.visible.RUnlock()
	scanned := 0
	var last uint64
	if a.failed != nil {
		return nil, 0, a.failed
	}
	if !f.Until.IsZero() {
		end, err := a.positionAt(f.Until)
		if err != nil {
			return nil, 0, err
		}
		if f.Before == 0 || end < f.Before {
			f.Before = end
		}
	}
	lower, upper := a.keyIn(&f, 1), a.keyIn(&f, cmp.Or(f.Before, 1<<64-1))
	err = a.cfg.Store.Range(lower, upper, true, func(key, id []byte) (bool, error) {
		if len(list) == f.Limit || scanned == maxScan {
			next = last
			return false, nil
		}
		scanned, last = scanned+1, binary.BigEndian.Uint64(key[len(key)-8:])
		found, err := a.find(fastpay.ID(id))
		if err != nil || found == nil {
			return true, err
		}
		if seen := found.firstSeen(); !seen.IsZero() && seen.Before(f.Since) {
			return false, nil
		}
		matches, err := f.matches(found)
		if matches {
			list = append(list, found)
		}
		return true, err
	})
	return list, next, err
}

// positionAt returns the first position whose payment was first seen at or after t. The caller holds visible.
func (a *Archive) positionAt(t time.Time) (position uint64, err error) {
	n := sort.Search(int(a.state.Positions), func(n int) bool {
		later := true // if no payment follows
		err = cmp.Or(err, a.cfg.Store.Range(keyPosition(uint64(n)+1), []byte{storekey.AggregatorPosition + 1}, false, func(_, id []byte) (bool, error) {
			found, err := a.find(fastpay.ID(id))
			if found != nil {
				later = !found.firstSeen().Before(t)
			}
			return false, err
		}))
		return later
	})
	return uint64(n) + 1, err
}

// get reads a key, unless the archive has failed. The caller holds visible.
func (a *Archive) get(key []byte) ([]byte, error) {
	if a.failed != nil {
		return nil, a.failed
	}
	return a.cfg.Store.Get(key)
}

// find returns a payment, or nil if it is not archived. The caller holds visible.
func (a *Archive) find(id fastpay.ID) (*candidate, error) {
	if a.failed != nil {
		return nil, a.failed
	}
	if e, ok := a.cache.Get(id); ok {
		return &candidate{entry: e}, nil
	}
	return a.read(id)
}

// read is like [Archive.find], but always reads the store.
func (a *Archive) read(id fastpay.ID) (*candidate, error) {
	value, err := a.get(keyOf(storekey.AggregatorEntry, id))
	if value == nil || err != nil {
		return nil, err
	}
	s, err := decodeStored(value)
	if err != nil {
		return nil, fmt.Errorf("payment %s: %w", id, err)
	}
	return &candidate{stored: s}, nil
}

func (f *candidate) stage() fastpay.Stage {
	if f.entry != nil {
		return f.entry.record.Stage
	}
	return fastpay.Stage(f.stored.Stage)
}

// firstSeen returns the zero time if the payment's timeline lacks the event.
func (f *candidate) firstSeen() time.Time {
	if f.entry != nil {
		return f.entry.record.Timeline.FirstSeen
	}
	for _, e := range f.stored.Events {
		if replica.EventKind(e.Kind) == replica.EventFirstSeen {
			return fromMicros(e.At)
		}
	}
	return time.Time{}
}

// parse returns the payment if it is valid under the current rules, which may have changed since it was archived.
func (a *Archive) parse(f *candidate) (replica.Record, bool) {
	if f.entry != nil {
		return f.entry.record, true
	}
	e, err := f.stored.entry(a.cfg.Rules)
	if err != nil {
		return replica.Record{}, false
	}
	return e.record, true
}

// Version returns the number of the latest change in this run. Every change increases it.
func (a *Archive) Version() uint64 {
	a.visible.RLock()
	defer a.visible.RUnlock()
	return a.recent.version
}

// Since returns up to max payments that changed after a version, earliest change first, and the version up to which the
// result is complete. It covers the 16,384 most recently changed payments of this run. Errors come from the store.
func (a *Archive) Since(version uint64, max int) (records []replica.Record, upTo uint64, err error) {
	a.visible.RLock()
	ids, upTo := a.recent.since(version, max)
	list := make([]*candidate, len(ids))
	for i, id := range ids {
		if list[i], err = a.find(id); err != nil {
			break
		}
	}
	a.visible.RUnlock()
	if err != nil {
		return nil, version, err
	}
	for _, f := range list {
		if r, ok := a.parse(f); ok {
			records = append(records, r)
		}
	}
	return records, upTo, nil
}

// Changed returns a channel that is closed at the next change. Call it before reading, so that no change is missed.
func (a *Archive) Changed() <-chan struct{} { return a.changed.Next() }
