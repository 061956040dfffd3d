package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// refundScope is a set of orders and the refunds that count against them: an invoice, or one order that has none.
type refundScope struct {
	invoice *Invoice    // nil for an order without one
	key     common.Hash // the invoice's note hash, or the order's id
	made    time.Time   // of the invoice, or zero
	asset   common.Address
	orders  []orders.Order
	refunds []Refund
}

// scopeOf returns the scope of the invoice or the order that a refund selects.
func (c *Client) scopeOf(o *RefundOrder) (refundScope, error) {
	if o.Order == (fastpay.ID{}) {
		return c.scopeOfInvoice(o.Invoice, o.Until)
	}
	if o.Invoice != "" {
		return refundScope{}, errors.New("a refund must select an invoice or an order, not both")
	}
	return c.scopeOfOrder(o.Order)
}

func (c *Client) scopeOfInvoice(number string, until time.Time) (refundScope, error) {
	inv, err := c.Invoice(number, until)
	return inv.scope(), err
}

func (inv *Invoice) scope() refundScope {
	return refundScope{inv, fastpay.NoteHash(inv.Note), inv.Made, inv.Asset, inv.Orders, inv.Refunds}
}

func (c *Client) scopeOfOrder(id fastpay.ID) (refundScope, error) {
	o, known, err := c.orders.Show(id)
	if !known {
		return refundScope{}, cmp.Or(err, fmt.Errorf("%w: %s", orders.ErrUnknown, id))
	}
	if o.State == orders.Waiting { // it may still turn out to belong to an invoice
		return refundScope{key: id}, nil
	}
	if inv, err := c.InvoiceOf(&o); !errors.Is(err, ErrNoInvoice) {
		return inv.scope(), err
	}
	refunds, err := c.refunds.of(id, time.Time{})
	return refundScope{key: id, asset: o.Asset, orders: []orders.Order{o}, refunds: refunds}, err
}

// lockScope locks the scope that read returns, and returns its state under that lock. An order can move to another scope
// until then.
func (c *Client) lockScope(ctx context.Context, read func() (refundScope, error)) (_ refundScope, unlock func(), _ error) {
	scope, err := read()
	for err == nil {
		key := scope.key
		if err := c.refundLocks.LockContext(ctx, key); err != nil {
			return scope, nil, err
		}
		if scope, err = read(); err == nil && scope.key == key {
			return scope, func() { c.refundLocks.Unlock(key) }, nil
		}
		c.refundLocks.Unlock(key)
	}
	return scope, nil, err
}

// paid returns a payer's orders in a token that are not reversed. The zero address selects all payers.
func (s *refundScope) paid(payer, asset common.Address) []orders.Order {
	return slices.DeleteFunc(slices.Clone(s.orders), func(p orders.Order) bool {
		return p.State == orders.Reversed || p.Asset != asset || cmp.Or(payer, p.Payer) != p.Payer
	})
}

// refunded returns the sum of the refunds to a payer in a token. The zero address selects all payers.
func (s *refundScope) refunded(payer, asset common.Address) uint256.Int {
	return sumOf(s.refunds, func(r *Refund) bool { return cmp.Or(payer, r.Payer) == r.Payer && r.Asset == asset })
}

// left returns the amount that a payer has paid in a token and that was not refunded.
func (s *refundScope) left(payer, asset common.Address) (sum uint256.Int) {
	for _, p := range s.paid(payer, asset) {
		sum.Add(&sum, &p.Amount)
	}
	return saturatingSub(sum, s.refunded(payer, asset))
}

// RefundsOf returns the refunds that were made for one order, oldest first. Refunds of its whole invoice are not among
// them. The error wraps [orders.ErrUnknown] or comes from the store.
func (c *Client) RefundsOf(order fastpay.ID) ([]Refund, error) {
	scope, err := c.scopeOfOrder(order)
	return slices.DeleteFunc(scope.refunds, func(r Refund) bool { return r.Order != order }), err
}
