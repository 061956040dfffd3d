package planner

import (
	"maps"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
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
	p.expected.add(t)
	return func() { p.expected.remove(t) }
}

// expectations holds the arguments of the calls of [Planner.Expect] that are not done, so each entry belongs to a caller that
// waits. A missing entry only costs that caller a request. It is safe for concurrent use.
type expectations struct {
	mu        sync.Mutex
	transfers map[fastpay.Transfer]struct{}
}

func (e *expectations) add(t fastpay.Transfer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.transfers == nil {
		e.transfers = make(map[fastpay.Transfer]struct{})
	}
	e.transfers[t] = struct{}{}
}

func (e *expectations) remove(transfers ...fastpay.Transfer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range transfers {
		delete(e.transfers, t)
	}
}

func (e *expectations) list() []fastpay.Transfer {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Collect(maps.Keys(e.transfers))
}

// readAhead returns need together with the state that expected orders lack, and those orders.
func (t *Turn) readAhead(need *fastpay.NeedError) (all *fastpay.NeedError, orders []fastpay.Transfer) {
	all = &fastpay.NeedError{Lanes: slices.Clone(need.Lanes), Transfers: slices.Clone(need.Transfers)}
	for _, order := range t.planner.expected.list() {
		before := len(all.Lanes) + len(all.Transfers)
		lanes, transfers := t.stateOf(order)
		all.Lanes = extend(all.Lanes, len(need.Lanes), lanes, t.planner.hasRead)
		all.Transfers = extend(all.Transfers, len(need.Transfers), transfers, t.planner.snap.HasPolicy)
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

// stateOf returns the state that planning and deciding an order read, apart from that of the payer's credits.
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
