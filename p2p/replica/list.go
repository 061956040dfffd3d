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
	Stage   fastpay.Stage   // empty matches all stages
	Address *common.Address // payer or payee; nil matches all
	// Since (inclusive) and Until (exclusive) limit when a payment was first seen. Zero means no limit.
	Since, Until time.Time
	Limit        int // at least 1
	// Before continues a list at [Page.Next]. With 0 the list starts at the newest payment.
	Before uint64
}

// Page is one page of a list of payments, newest first. The order of a wallet's stored history is stable, so paging
// never skips or repeats a payment.
type Page struct {
	Records []Record
	// Next is the value of [Filter.Before] for the next page, or 0 at the end of the list. A short or empty page may
	// still have a next page.
	Next uint64
}

// full reports whether the page has reached the limit, and sets Next if so.
func (p *Page) full(f *Filter, last uint64) bool {
	if len(p.Records) == f.Limit {
		p.Next = last
		return true
	}
	return false
}

// matches applies the filter, except for its time range.
func (f *Filter) matches(stage fastpay.Stage, payer, payee common.Address) bool {
	return (f.Stage == "" || f.Stage == stage) && (f.Address == nil || *f.Address == payer || *f.Address == payee)
}

// Records returns a page of payments. A wallet lists the whole history of its accounts, ordered by when it first saw
// each payment. Unless the filter names a stage, it omits incoming payments that have no vote and are not executed.
// Other peers list their Board, latest change first. An error comes from the store.
func (r *Replica) Records(f Filter) (Page, error) {
	if r.history == nil {
		return r.boardPage(f), nil
	}
	if err := r.saveAll(); err != nil { // so that the list includes the newest payments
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
		if !ok || f.Stage == "" && r.unsolicited(&rec) {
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

// unsolicited reports whether a stranger's payment has neither a vote nor a transfer. Anybody can create those for free.
func (r *Replica) unsolicited(rec *Record) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, own := r.history.accounts[rec.Tx.Sender()]
	if i, held := r.board.Item(rec.Tx.ID()); held && i.Promised() {
		return false
	}
	return !own && len(rec.Certificates) == 0 && !rec.Stage.Executed()
}

// historyRecord returns the record of a history entry if the filter matches it.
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
		partial, known := r.record(e.ID)
		return partial.complete(), known
	}
	return rec, false
}

// positionAt returns the first history position at or after t.
func positionAt(t time.Time) uint64 { return uint64(max(t.UnixMicro(), 1)) }

// boardPage returns a page of the payments on the Board.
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
		seen := rec.Timeline.FirstSeen // zero, and thus earliest, for a payment from an earlier run
		if seen.Before(f.Since) || !f.Until.IsZero() && !seen.Before(f.Until) {
			continue
		}
		if page.full(&f, last) {
			return page
		}
		page.Records, last = append(page.Records, rec.complete()), i.Version()
	}
	return page
}
