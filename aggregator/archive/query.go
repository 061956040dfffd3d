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

// maxScan is the number of payments that one page of a filtered list looks at: a few
// milliseconds. A page may be short, or empty, and yet have a next one.
const maxScan = 4_096

// Filter selects payments.
type Filter struct {
	Stage   fastpay.Stage   // empty: all
	Address *common.Address // payer or payee; nil: all
	// Since and Until bound when a payment was first seen, the second from above; zero: no bound.
	Since, Until time.Time
	Limit        int // at least 1
	// Before continues a list behind a [Page.Next]. 0 begins with the newest.
	Before uint64
	// Hash is that of a payment's note, of the chain transaction that used its slot, or of that one's block; nil: all.
	Hash *common.Hash
	// Block is the height of that block; 0: all.
	Block uint64
}

// Page is a part of a list of payments. The order is that in which they were archived
// first, which never changes, so that no page misses or repeats one.
type Page struct {
	Records []replica.Record
	// Next is the place of the last one that was looked at, at least 1; 0: the list
	// ends.
	Next uint64
}

// found is a payment as it is stored, still to be verified unless it is cached.
type candidate struct {
	entry  *entry
	stored *storedEntry
}

// Record returns what is known of a payment. The error is the store's.
func (a *Archive) Record(id fastpay.ID) (replica.Record, bool, error) {
	a.visible.RLock()
	f, err := a.find(id)
	a.visible.RUnlock()
	if err != nil || f == nil {
		return replica.Record{}, false, err
	}
	r, ok := a.verify(f)
	return r, ok, nil
}

// Resolve returns the tx id of the payment that a hash names: its tx id, or the hash of
// the chain transaction that executed it. The error is the store's.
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

// Records returns a page of payments, the newest first. The error is the store's.
func (a *Archive) Records(f Filter) (Page, error) {
	list, next, err := a.list(f)
	if err != nil {
		return Page{}, err
	}
	page := Page{Next: next}
	for _, found := range list {
		if r, ok := a.verify(found); ok {
			page.Records = append(page.Records, r)
		}
	}
	return page, nil
}

// list returns the payments of a page as they are stored.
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

// placeAt returns the place from which on payments were first seen at a time or later. The caller holds
// visible.
func (a *Archive) positionAt(t time.Time) (position uint64, err error) {
	n := sort.Search(int(a.state.Positions), func(n int) bool {
		later := true // if there is none from here on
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

// get returns a value, unless the archive has failed. The caller holds visible.
func (a *Archive) get(key []byte) ([]byte, error) {
	if a.failed != nil {
		return nil, a.failed
	}
	return a.cfg.Store.Get(key)
}

// find returns a payment, nil if it is not archived. The caller holds visible.
func (a *Archive) find(id fastpay.ID) (*candidate, error) {
	if a.failed != nil {
		return nil, a.failed
	}
	if e, ok := a.cache.Get(id); ok {
		return &candidate{entry: e}, nil
	}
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

// stage is the payment's stage.
func (f *candidate) stage() fastpay.Stage {
	if f.entry != nil {
		return f.entry.record.Stage
	}
	return fastpay.Stage(f.stored.Stage)
}

// seen is when the payment was first seen, zero if that is not known.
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

// verify returns the payment if it verifies under the rules, which may have changed since
// it was archived.
func (a *Archive) verify(f *candidate) (replica.Record, bool) {
	if f.entry != nil {
		return f.entry.record, true
	}
	e, err := f.stored.entry(a.cfg.Rules)
	if err != nil {
		return replica.Record{}, false
	}
	return e.record, true
}

// Version is the number of the last change of this run. It rises with each.
func (a *Archive) Version() uint64 {
	a.visible.RLock()
	defer a.visible.RUnlock()
	return a.recent.version
}

// Since returns up to max payments that changed after a version, the earliest change
// first, and the version up to which the answer is complete. It knows the last changes
// of the 16,384 payments that changed last, in this run. The error is the store's.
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
		if r, ok := a.verify(f); ok {
			records = append(records, r)
		}
	}
	return records, upTo, nil
}

// Changed is closed at the next change. Take it before reading, so that no change is
// missed.
func (a *Archive) Changed() <-chan struct{} { return a.changed.Next() }
