package planner

import (
	"errors"
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// maxAhead limits the lanes, and the transfers, that one read includes for other callers.
const maxAhead = 256

// Expect announces that the caller is about to plan an order, or to read the account's funds if the order has no payee. A
// turn that reads the chain node before done is called also reads all state for this order, which saves round trips
// and lets concurrent callers share their requests. It has no effect without [Config.State].
func (p *Planner) Expect(from common.Address, o Order) (done func()) {
	if p.cfg.State == nil || !p.lists(o.Asset) {
		return func() {}
	}
	t := fastpay.Transfer{Asset: o.Asset, Sender: from, Recipient: o.To}
	// The order has not been checked yet, and another turn may still read its parents after done.
	o.Parents.IDs = slices.Clone(o.Parents.IDs[:min(len(o.Parents.IDs), fastpay.MaxParents)])
	p.expected.add(t, o)
	return func() { p.expected.remove(t) }
}

// expectations holds the arguments of the calls of [Planner.Expect] that are not done, so each entry belongs to a caller that
// waits. A missing entry only costs that caller a request. It is safe for concurrent use.
type expectations struct {
	mu     sync.Mutex
	orders map[fastpay.Transfer]Order
}

func (e *expectations) add(t fastpay.Transfer, o Order) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.orders == nil {
		e.orders = make(map[fastpay.Transfer]Order)
	}
	e.orders[t] = o
}

func (e *expectations) remove(transfers ...fastpay.Transfer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range transfers {
		delete(e.orders, t)
	}
}

func (e *expectations) list() map[fastpay.Transfer]Order {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.orders)
}

// readAhead returns need together with the state that expected orders lack, and those orders.
func (t *Turn) readAhead(need *fastpay.NeedError) (all *fastpay.NeedError, orders []fastpay.Transfer) {
	all = &fastpay.NeedError{Lanes: slices.Clone(need.Lanes), Transfers: slices.Clone(need.Transfers)}
	for order, state := range t.expectedState() {
		before := len(all.Lanes) + len(all.Transfers)
		all.Lanes = extend(all.Lanes, len(need.Lanes), state.Lanes, t.planner.hasRead)
		all.Transfers = extend(all.Transfers, len(need.Transfers), state.Transfers, t.planner.snap.HasPolicy)
		if len(all.Lanes)+len(all.Transfers) > before {
			orders = append(orders, order)
		}
	}
	return all, orders
}

// extend appends up to maxAhead unread items to a list that began with needed items.
func extend[T comparable](list []T, needed int, items []T, read func(T) bool) []T {
	for _, item := range items {
		if len(list) < needed+maxAhead && !read(item) && !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// expectedState yields each expected order with the state that planning and deciding it read.
func (t *Turn) expectedState() iter.Seq2[fastpay.Transfer, fastpay.NeedError] {
	return func(yield func(fastpay.Transfer, fastpay.NeedError) bool) {
		// An evaluation stops at a lane without its tip, which a search for another caller may have found.
		t.planner.complete(slices.Collect(maps.Keys(t.planner.partial)))
		selected := make(map[fastpay.Lane]bool) // selecting credits examines all those of an account, so once is enough
		for order, o := range t.planner.expected.list() {
			lanes, transfers := t.stateOf(order)
			if payer := lanes[0]; len(o.Parents.IDs) > 0 || o.Parents.Auto && !selected[payer] {
				selected[payer] = selected[payer] || o.Parents.Auto
				credits := t.creditState(payer, &o)
				lanes, transfers = append(lanes, credits.Lanes...), append(transfers, credits.Transfers...)
			}
			if !yield(order, fastpay.NeedError{Lanes: lanes, Transfers: transfers}) {
				return
			}
		}
	}
}

// stateOf returns the state that planning and deciding an order read, apart from that of the payer's credits. The first lane
// is the payer's.
func (t *Turn) stateOf(order fastpay.Transfer) (lanes []fastpay.Lane, transfers []fastpay.Transfer) {
	payer := fastpay.Lane{ChainID: t.committee.ChainID(), Asset: order.Asset, Sender: order.Sender}
	lanes = []fastpay.Lane{payer}
	if order.Recipient == (common.Address{}) {
		return lanes, nil
	}
	if fees := t.committee.Fees(); !fees.Surcharge.IsZero() {
		lanes = append(lanes, fastpay.Lane{ChainID: payer.ChainID, Asset: order.Asset, Sender: order.Recipient})
	}
	transfers = []fastpay.Transfer{order}
	if sponsor := t.committee.FeeRecipient(payer); sponsor != (common.Address{}) {
		transfers = append(transfers, fastpay.Transfer{Asset: order.Asset, Sender: order.Sender, Recipient: sponsor})
	}
	return lanes, transfers
}

// creditState returns unread state of the credits that an order would cite, or that its pending predecessors cite. Reading it
// can reveal more.
func (t *Turn) creditState(payer fastpay.Lane, o *Order) fastpay.NeedError {
	var amount *uint256.Int
	if o.Parents.Auto {
		amount = &o.Amount
	}
	var err error
	t.planner.cfg.Replica.Read(func(*fastpay.Board) {
		if _, err = t.ledger().Next(payer, t.planner.snap, amount, 0); err == nil && !o.Parents.Auto {
			_, err = t.ledger().CreditLack(payer, t.planner.snap, o.Parents.IDs)
		}
	})
	if need, ok := errors.AsType[*fastpay.NeedError](err); ok {
		return *need
	}
	return fastpay.NeedError{} // the order's own turn reports any other error
}
