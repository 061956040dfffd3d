package orders

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// Filter selects orders.
type Filter struct {
	State State          // empty for all
	Payee common.Address // zero for all
	// Since (inclusive) and Until (exclusive) bound the time of acceptance. Zero means no bound. Waiting payments count
	// as newer than any bound.
	Since, Until time.Time
	// ByPayment applies Since and Until to [Order.Time] instead. The order of the list stays that of acceptance.
	ByPayment bool
	Limit     int // at least 1
	// Before is the [Page.Next] of the previous page, or 0 to start with the newest order.
	Before uint64
}

// ParseState parses the state of a [Filter], which may be empty. The error lists the valid states.
func ParseState(text string) (State, error) {
	switch s := State(text); s {
	case "", Waiting, Accepted, Reversed, Final:
		return s, nil
	}
	return "", fmt.Errorf("state %q: expected waiting, accepted, reversed or final", text)
}

// fits applies all of the filter except its time bounds.
func (f *Filter) fits(o *Order) bool {
	return (f.State == "" || f.State == o.State) && (f.Payee == (common.Address{}) || f.Payee == o.Payee)
}

// Page is one page of orders: waiting ones first, then accepted ones, each newest first.
type Page struct {
	Orders []Order
	Next   uint64 // 0 at the end of the list
}

// List returns the first [Page] of at most max orders in a state, or in any state if state is empty.
func (b *Book) List(state State, max int) ([]Order, error) {
	page, err := b.Page(Filter{State: state, Limit: max})
	return page.Orders, err
}

// waitingPosition is the list position above which waiting payments are numbered. An accepted order's position is its
// number plus one.
const waitingPosition = 1 << 63

// Page returns a page of orders. Errors come from the store.
func (b *Book) Page(f Filter) (page Page, err error) {
	add := func(o Order, position uint64) (more bool) {
		if len(page.Orders) == f.Limit {
			page.Next = f.Before
			return false
		}
		page.Orders, f.Before = append(page.Orders, o), position
		return true
	}
	if f.Before == 0 {
		f.Before = 1<<64 - 1
	}
	if f.Before > waitingPosition && (f.State == "" || f.State == Waiting) && f.Until.IsZero() {
		for _, w := range b.listWaiting(f.Before) {
			if err := b.addText(&w.order); err != nil {
				return page, err
			}
			if f.fits(&w.order) && !add(w.order, w.position) {
				return page, nil
			}
		}
	}
	if f.State == Waiting {
		return page, nil
	}
	until := f.Until
	if f.ByPayment {
		until = b.acceptanceBound(until)
	}
	last, err := b.acceptedBefore(until)
	if err != nil {
		return page, err
	}
	upper := numberKey(storekey.ClientOrderPosition, min(f.Before-1, last), fastpay.ID{})
	err = b.cfg.Store.Range([]byte{storekey.ClientOrderPosition}, upper, true, func(key, _ []byte) (bool, error) {
		o, known, err := b.Show(fastpay.ID(key[9:]))
		if err != nil || !known {
			return true, err
		}
		if o.Messages[0].At.Before(f.Since) {
			return false, nil
		}
		if !f.fits(&o) || f.ByPayment && !o.paidIn(f.Since, f.Until) {
			return true, nil
		}
		return add(o, binary.BigEndian.Uint64(key[1:9])+1), nil
	})
	return page, err
}

// acceptedBefore returns the lowest order number that was not accepted before until; a zero time covers all orders.
// Orders are numbered in the order of acceptance.
func (b *Book) acceptedBefore(until time.Time) (number uint64, err error) {
	b.mu.Lock()
	next := b.nextOrder
	b.mu.Unlock()
	if until.IsZero() {
		return next, nil
	}
	return uint64(sort.Search(int(next), func(n int) bool {
		late := true // if no order follows
		from := numberKey(storekey.ClientOrderPosition, uint64(n), fastpay.ID{})
		err = cmp.Or(err, b.cfg.Store.Range(from, []byte{storekey.ClientOrderPosition + 1}, false, func(key, _ []byte) (bool, error) {
			s, known, err := b.get(fastpay.ID(key[9:]))
			if known && s != nil {
				late = s.Messages[0].At >= until.UnixMicro()
			}
			return false, err
		}))
		return late
	})), err
}

type listed struct {
	order    Order
	position uint64
}

// listWaiting returns the waiting payments below a position, newest first.
func (b *Book) listWaiting(before uint64) (out []listed) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cfg.Replica.Read(func(board *fastpay.Board) {
		for id, w := range b.waiting {
			position := waitingPosition + w.number + 1
			if tx, held := board.Tx(id); held && position < before {
				out = append(out, listed{waitingOrder(board, tx, w.decision), position})
			}
		}
	})
	slices.SortFunc(out, func(x, y listed) int { return cmp.Compare(y.position, x.position) })
	return out
}
