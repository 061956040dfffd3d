package replica

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// Filter selects payments.
type Filter struct {
	Stage   fastpay.Stage   // empty: all
	Address *common.Address // payer or payee; nil: all
	// Since and Until bound when a payment was first seen, the second from above; zero: no bound.
	Since, Until time.Time
	Limit        int // at least 1
	// Before continues a list behind a [Page.Next]. 0 begins with the newest.
	Before uint64
}

// Page is a part of a list of payments, the newest first. The order never changes where it is on disk,
// so that no page misses or repeats one.
type Page struct {
	Records []Record
	// Next is the place of the last one that was looked at, at least 1; 0: the list ends. A page may be
	// short, or empty, and yet have a next one.
	Next uint64
}

// full reports whether a page has no room for a payment, and says then where the next page begins.
func (p *Page) full(f *Filter, last uint64) bool {
	if len(p.Records) == f.Limit {
		p.Next = last
		return true
	}
	return false
}

// takes reports whether a filter lets a payment between two accounts pass, but for its time.
func (f *Filter) matches(stage fastpay.Stage, payer, payee common.Address) bool {
	return (f.Stage == "" || f.Stage == stage) && (f.Address == nil || *f.Address == payer || *f.Address == payee)
}

// Records returns a page of payments. A wallet has all payments that its accounts ever made or got, in
// the order in which they were first seen. Another peer has what it holds, the latest change first. The
// error is the store's.
func (r *Replica) Records(f Filter) (Page, error) {
	if r.history == nil {
		return r.boardPage(f), nil
	}
	if err := r.save(nil, false); err != nil { // what is new is in the list
		return Page{}, err
	}
	lower, upper := historyKey(1), []byte{storekey.PeerHistory + 1}
	if !f.Since.IsZero() {
		lower = historyKey(positionAt(f.Since))
	}
	if !f.Until.IsZero() {
		upper = historyKey(positionAt(f.Until))
	}
	if next := historyKey(f.Before); f.Before > 0 && string(next) < string(upper) {
		upper = next
	}
	var page Page
	if string(lower) >= string(upper) {
		return page, nil
	}
	last := f.Before
	err := r.history.store.Range(lower, upper, true, func(key, value []byte) (bool, error) {
		e, err := decodeEntry(value)
		if err != nil {
			return false, err
		}
		rec, ok := r.historyRecord(&f, e)
		if !ok {
			return true, nil
		}
		if page.full(&f, last) {
			return false, nil
		}
		page.Records, last = append(page.Records, rec), binary.BigEndian.Uint64(key[1:])
		return true, nil
	})
	return page, err
}

// listed returns what is known of a payment of the past, if a filter takes it.
func (r *Replica) historyRecord(f *Filter, e *historyEntry) (rec Record, ok bool) {
	if e.Evicted != nil {
		if !f.matches(fastpay.Stage(e.Evicted.Stage), e.Payer, e.Payee) {
			return rec, false
		}
		return e.record(r)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if i, held := r.board.Item(e.ID); held && f.matches(i.Stage(), e.Payer, e.Payee) {
		return r.record(e.ID)
	}
	return rec, false
}

// placeAt is the first place of a moment.
func positionAt(t time.Time) uint64 { return uint64(max(t.UnixMicro(), 1)) }

// held returns a page of what the Board holds.
func (r *Replica) boardPage(f Filter) (page Page) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var items []fastpay.Item
	r.board.Changes(0, func(i fastpay.Item) {
		if (f.Before == 0 || i.Version() < f.Before) && f.matches(i.Stage(), i.Tx().Sender(), i.Tx().Recipient()) {
			items = append(items, i)
		}
	})
	last := f.Before
	for _, i := range slices.Backward(items) {
		rec, _ := r.record(i.ID())
		seen := rec.Timeline.FirstSeen // zero, and so before all others, if it was in an earlier run
		if seen.Before(f.Since) || !f.Until.IsZero() && !seen.Before(f.Until) {
			continue
		}
		if page.full(&f, last) {
			return page
		}
		page.Records, last = append(page.Records, rec), i.Version()
	}
	return page
}
