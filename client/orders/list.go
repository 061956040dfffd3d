package orders

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// Filter selects orders.
type Filter struct {
	State State          // empty: all
	Payee common.Address // zeros: all
	// Since and Until bound when an order was accepted, the second from above; zero: no bound. What
	// waits is of now.
	Since, Until time.Time
	Limit        int // at least 1
	// Before continues a list behind a [Page.Next]. 0 begins with the newest.
	Before uint64
}

// ParseState reads the state of a [Filter], which may be empty. The error lists the states.
func ParseState(text string) (State, error) {
	switch s := State(text); s {
	case "", Waiting, Accepted, Reversed, Final:
		return s, nil
	}
	return "", fmt.Errorf("state %q: expected waiting, accepted, reversed or final", text)
}

// fits reports whether an order is selected, whenever it was accepted.
func (f *Filter) fits(o *Order) bool {
	return (f.State == "" || f.State == o.State) && (f.Payee == (common.Address{}) || f.Payee == o.Payee)
}

// Page is a part of a list of orders: those that wait, then those that were accepted, the newest
// first.
type Page struct {
	Orders []Order
	Next   uint64 // 0: the list ends
}

// List returns at most max orders of a state, or of all if that is empty: the first [Page].
func (b *Book) List(state State, max int) ([]Order, error) {
	page, err := b.Page(Filter{State: state, Limit: max})
	return page.Orders, err
}

// waitingPlace is where those that wait begin in the list, above all that were accepted. An order's
// place is the one behind its number.
const waitingPosition = 1 << 63

// Page returns a page of orders. The error is the store's.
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
	last, err := b.acceptedBefore(f.Until)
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
		if !f.fits(&o) {
			return true, nil
		}
		return add(o, binary.BigEndian.Uint64(key[1:9])+1), nil
	})
	return page, err
}

// acceptedBefore returns the number below which the orders stand that were accepted before a time;
// zero: all. Orders are numbered as they are accepted.
func (b *Book) acceptedBefore(until time.Time) (number uint64, err error) {
	b.mu.Lock()
	next := b.nextOrder
	b.mu.Unlock()
	if until.IsZero() {
		return next, nil
	}
	return uint64(sort.Search(int(next), func(n int) bool {
		late := true // if there is none from here on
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

// listed is an order with its place in the list.
type listed struct {
	order    Order
	position uint64
}

// listWaiting returns the payments that are no order yet and stand before a place, the newest first.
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

func waitingOrder(board *fastpay.Board, tx *fastpay.Tx, d acceptance.Decision) Order {
	env := tx.Envelope()
	return Order{
		ID: tx.ID(), Payer: env.Sender, Payee: env.Recipient, Asset: env.Asset, Amount: env.Amount, Fee: env.Fee, Note: env.Note,
		State: Waiting, Stage: board.Stage(tx.ID()), Decision: d,
	}
}

// Show returns one order. It reports false for a payment that is none, and for one whose
// details were let go.
func (b *Book) Show(id fastpay.ID) (Order, bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if w := b.waiting[id]; w != nil {
		var o Order
		held := false
		b.cfg.Replica.Read(func(board *fastpay.Board) {
			var tx *fastpay.Tx
			if tx, held = board.Tx(id); held {
				o = waitingOrder(board, tx, w.decision)
			}
		})
		err := b.addText(&o)
		return o, held && err == nil, err
	}
	return b.show(id)
}

// show returns an accepted order. The caller holds mu.
func (b *Book) show(id fastpay.ID) (Order, bool, error) {
	s, known, err := b.get(id)
	if err != nil || !known || s == nil {
		return Order{}, false, err
	}
	o := b.view(id, s)
	if current, open := b.open[id]; open {
		o.Stage = current.Stage
	}
	for i := range o.Messages {
		m := &o.Messages[i]
		tried := b.failures[messageKey{id, m.Kind}]
		m.Attempts, m.Problem = tried.attempts, tried.problem
	}
	err = b.addText(&o)
	return o, err == nil, err
}
