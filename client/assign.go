package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// AssignOrder counts an order toward the newest invoice with a number. Use it for money that has missed its invoice, for
// example because of a mistyped memo. An order that belongs to another invoice moves, unless refunds depend on it. See
// [orders.Book.Assign] for the messages.
//
// The error wraps [ErrNoInvoice], [orders.ErrUnknown] or [orders.ErrNotAssignable], or comes from the store.
func (c *Client) AssignOrder(ctx context.Context, order fastpay.ID, number string) error {
	if _, err := c.requests.newest(number, time.Time{}); err != nil {
		return err
	}
	return c.moveOrder(ctx, order, fastpay.NoteHash(number))
}

// UnassignOrder removes an order from its invoice. Its errors are those of [Client.AssignOrder].
func (c *Client) UnassignOrder(ctx context.Context, order fastpay.ID) error {
	return c.moveOrder(ctx, order, common.Hash{})
}

func (c *Client) moveOrder(ctx context.Context, id fastpay.ID, note common.Hash) (err error) {
	ctx, finish := c.untilClosed(ctx)
	defer finish(&err)
	from, unlock, err := c.lockScope(ctx, func() (refundScope, error) { return c.scopeOfOrder(id) })
	if err != nil {
		return err
	}
	defer unlock()
	if from.key != note && from.refundsDependOn(id) {
		return fmt.Errorf("%w: it has been refunded in full or in part", orders.ErrNotAssignable)
	}
	return c.orders.Assign(id, note)
}

// refundsDependOn reports whether an order was refunded, or whether the refunds to its payer would exceed the finalized
// orders that remain without it.
func (s *refundScope) refundsDependOn(id fastpay.ID) bool {
	at := slices.IndexFunc(s.orders, func(o orders.Order) bool { return o.ID == id })
	if at < 0 {
		return false
	}
	order := &s.orders[at]
	uncovered := s.refunded(order.Payer, order.Asset)
	for _, o := range s.paid(order.Payer, order.Asset) {
		if o.ID != id && o.State == orders.Final {
			uncovered = saturatingSub(uncovered, o.Amount)
		}
	}
	return !uncovered.IsZero() || slices.ContainsFunc(s.refunds, func(r Refund) bool { return r.Order == id && !r.Void })
}
