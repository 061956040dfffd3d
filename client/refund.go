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
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// RefundOrder is a refund to be made. If only Invoice is set, it refunds everything that the invoice's single payer has
// paid. If only Order is set, it refunds that order.
type RefundOrder struct {
	Invoice string    // invoice number
	Until   time.Time // as for [Client.Invoice]

	Payer  common.Address // payer to refund; zero selects the only one
	To     common.Address // destination; zero selects the payer, unless it paid by an ordinary transfer
	Asset  common.Address // zero selects the invoice's token
	Amount *uint256.Int   // in token units; nil refunds all that is left
	// Key is an idempotency key, unique among the refunds of the invoice. Orders without a key count as the same refund
	// if they have the same payer, token and amount.
	Key string

	// Order selects one incoming order instead of an invoice. It need not belong to any.
	Order fastpay.ID
	// Excess refunds only what was paid beyond the invoice's amount, by default to the last payer. Amount must be nil.
	Excess bool
}

// Refund is a payment that returns money that was paid for an invoice or with an order.
type Refund struct {
	ID      fastpay.ID
	Invoice string     // empty if the order had no invoice
	Order   fastpay.ID // zero unless the refund was made for one order
	Key     string
	Payer   common.Address // account that paid the invoice
	From    common.Address // account that received the original payment
	To      common.Address
	Asset   common.Address
	Amount  uint256.Int
	Fee     uint256.Int // paid to the network in addition to Amount
	Made    time.Time
	Stage   fastpay.Stage
	// Void means that the payment has permanently failed or expired. Until then it counts as refunded.
	Void bool

	index    uint32 // among the refunds of its invoice
	all      bool   // it was ordered without an amount
	excess   bool   // it was ordered as a refund of the excess
	reopens  bool   // it returned a partial payment
	transfer bool   // the payer paid by an ordinary transfer
}

// State returns "sent" while the refund is pending, and then "final" or "void". It returns "conflicted" if the money
// may have left without arriving, for example because a receive policy refused it.
func (r *Refund) State() string {
	switch {
	case r.Void:
		return "void"
	case r.Stage == fastpay.StageFinalized:
		return "final"
	case r.Stage == fastpay.StageConflicted:
		return "conflicted"
	}
	return "sent"
}

// note returns the text whose hash the payment carries.
func (r *Refund) note() string { return invoice.RefundNote(cmp.Or(r.Invoice, r.Order.Hex())) }

// Errors of [Client.Refund].
var (
	ErrNotPaid       = walletapi.ErrNotPaid
	ErrSeveralPayers = walletapi.ErrSeveralPayers
	ErrNeedsAddress  = walletapi.ErrNeedsAddress
	ErrRefundDiffers = walletapi.ErrRefundDiffers
)

// ExcessError means that a refund exceeds the amount that its payer has paid.
type ExcessError struct {
	Asset common.Address
	Left  uint256.Int // the refundable amount, in token units
}

// Error implements error.
func (e *ExcessError) Error() string {
	return serviceError(e).Error()
}

// Refund returns money that was paid for an invoice or with an order, from the account that received it. The refunds to
// a payer never exceed that payer's finalized orders, so Refund waits for the orders that it needs to become final. Use
// [Client.Wait] for the outcome.
//
// A refund is paid only once. Repeating the order signs nothing and returns the first refund with before set, also
// after a crash. A new refund is made only if the first is void.
//
// Refunding an ordinary transfer requires [RefundOrder.To]. In a network with a vault, such a refund is a payout from
// the balance in the vault to the customer's ordinary account.
//
// The error wraps [ErrNoInvoice], [orders.ErrUnknown], [ErrNotPaid], [ErrSeveralPayers], [ErrNeedsAddress] or
// [ErrRefundDiffers], is an [*ExcessError], or is one of [Client.Pay].
func (c *Client) Refund(ctx context.Context, o RefundOrder) (r Refund, before bool, err error) {
	return c.refundWith(ctx, o, c.pay)
}

func (c *Client) refundWith(ctx context.Context, o RefundOrder, pay payFunc) (r Refund, before bool, err error) {
	if o.Excess && o.Amount != nil {
		return r, false, errors.New("a refund of the excess must not have an amount")
	}
	scope, unlock, err := c.lockScope(ctx, func() (refundScope, error) { return c.scopeOf(&o) })
	if err != nil {
		return r, false, err
	}
	defer unlock()
	if i := slices.IndexFunc(scope.orders, func(p orders.Order) bool { return p.ID == o.Order }); i >= 0 {
		o.Payer, o.Asset = cmp.Or(o.Payer, scope.orders[i].Payer), cmp.Or(o.Asset, scope.orders[i].Asset)
	}
	o.Asset = cmp.Or(o.Asset, scope.asset)
	if r, before, err = o.findDuplicate(scope.refunds); before || err != nil {
		return r, before, err
	}
	paid, err := o.selectOrders(&scope)
	if err != nil {
		return r, false, err
	}
	left, err := c.refundLimit(ctx, &o, &scope, paid)
	if err != nil {
		return r, false, err
	}
	amount := cmp.Or(o.Amount, &left)
	if left.IsZero() || amount.Gt(&left) {
		return r, false, &ExcessError{o.Asset, left}
	}
	transfer := slices.ContainsFunc(paid, func(p orders.Order) bool { return p.Transfer != nil && cmp.Or(o.Order, p.ID) == p.ID })
	if transfer && o.To == (common.Address{}) {
		return r, false, ErrNeedsAddress
	}
	r = Refund{
		Order: o.Order, Key: o.Key, Payer: paid[0].Payer, From: paid[0].Payee, To: cmp.Or(o.To, paid[0].Payer), Asset: o.Asset, Amount: *amount,
		Made: c.cfg.Now(), all: o.Amount == nil, excess: o.Excess, transfer: transfer,
	}
	if scope.invoice != nil {
		inv, err := c.invoiceOf(scope.invoice.KeptRequest) // orders may have arrived or failed during the wait
		if err != nil {
			return Refund{}, false, err
		}
		r.Invoice, r.reopens = inv.Note, o.Asset == inv.Asset && inv.totals(r.Made).Reopens()
	}
	if n := len(scope.refunds); n > 0 {
		r.index = scope.refunds[n-1].index + 1
	}
	r, err = c.refunds.add(refundKey(scope.key, scope.made, r.index), r, func(once common.Hash) error {
		order := Order{From: r.From, To: r.To, Asset: r.Asset, Amount: r.Amount, Note: r.note(), Parents: Parents{Auto: true}}
		if transfer {
			return c.kind.refundTransfer(ctx, pay, order, &once)
		}
		_, err := pay(ctx, order, &once)
		return err
	})
	return r, false, err
}

// findDuplicate returns the earlier refund that an order repeats, if there is one.
func (o *RefundOrder) findDuplicate(earlier []Refund) (Refund, bool, error) {
	for _, r := range earlier {
		sameAmount := o.Amount == nil && r.all && o.Excess == r.excess || o.Amount != nil && o.Amount.Eq(&r.Amount)
		same := sameAmount && o.Order == r.Order && o.Asset == r.Asset && cmp.Or(o.Payer, r.Payer) == r.Payer
		if r.Void || r.Key != o.Key || o.Key == "" && !same {
			continue
		}
		unnamed := r.Payer
		if r.transfer { // the user may have entered the address at a prompt, so a repeat need not name it
			unnamed = r.To
		}
		if !same || cmp.Or(o.To, unnamed) != r.To {
			return Refund{}, false, fmt.Errorf("%w: payment %s", ErrRefundDiffers, r.ID)
		}
		return r, true, nil
	}
	return Refund{}, false, nil
}

// selectOrders returns the orders of the payer to be refunded. There is at least one.
func (o *RefundOrder) selectOrders(scope *refundScope) ([]orders.Order, error) {
	payer := o.Payer
	if o.Excess && payer == (common.Address{}) {
		for _, p := range scope.paid(common.Address{}, o.Asset) {
			if left := scope.left(p.Payer, o.Asset); !left.IsZero() {
				payer = p.Payer // the last payer has caused the excess
			}
		}
	}
	paid := scope.paid(payer, o.Asset)
	switch {
	case len(paid) == 0:
		return nil, ErrNotPaid
	case slices.ContainsFunc(paid, func(p orders.Order) bool { return p.Payer != paid[0].Payer }):
		return nil, ErrSeveralPayers
	}
	return paid, nil
}

// refundLimit returns the largest amount that a refund may have. paid holds the orders of its payer.
func (c *Client) refundLimit(ctx context.Context, o *RefundOrder, scope *refundScope, paid []orders.Order) (limit uint256.Int, err error) {
	limit.SetAllOne()
	lower := func(paid []orders.Order, kept uint256.Int) {
		if err != nil {
			return
		}
		var left uint256.Int
		if left, err = c.refundable(ctx, paid, kept, o.Amount); left.Lt(&limit) {
			limit = left
		}
	}
	lower(paid, scope.refunded(paid[0].Payer, o.Asset))
	if o.Order != (fastpay.ID{}) {
		single := slices.DeleteFunc(slices.Clone(paid), func(p orders.Order) bool { return p.ID != o.Order })
		lower(single, sumOf(scope.refunds, func(r *Refund) bool { return r.Order == o.Order }))
	}
	if o.Excess {
		kept := scope.refunded(common.Address{}, o.Asset)
		if inv := scope.invoice; inv != nil && inv.Asset == o.Asset {
			kept.Add(&kept, &inv.Amount)
		}
		lower(scope.paid(common.Address{}, o.Asset), kept)
	}
	return limit, err
}

// refundable returns the finalized amount of the given orders minus refunded. It waits for one order after another
// until the result covers want, or for all orders if want is nil.
func (c *Client) refundable(ctx context.Context, paid []orders.Order, refunded uint256.Int, want *uint256.Int) (left uint256.Int, err error) {
	var final uint256.Int
	for _, p := range paid {
		stage := fastpay.StageFinalized
		if p.State != orders.Final {
			if stage, err = c.Wait(ctx, p.ID, fastpay.StageFinalized); err != nil {
				return left, fmt.Errorf("order %s is not final yet: %w", p.ID, err)
			}
		}
		if stage == fastpay.StageFinalized {
			final.Add(&final, &p.Amount)
		}
		if left = saturatingSub(final, refunded); want != nil && !left.Lt(want) {
			break
		}
	}
	return left, nil
}

// sumOf adds up the refunds that match and are not void.
func sumOf(refunds []Refund, fits func(*Refund) bool) (sum uint256.Int) {
	for i := range refunds {
		if r := &refunds[i]; !r.Void && fits(r) {
			sum.Add(&sum, &r.Amount)
		}
	}
	return sum
}

// reopenedBy returns the amount that is due again because it was refunded before the invoice was paid in full.
func reopenedBy(refunds []Refund) uint256.Int {
	return sumOf(refunds, func(r *Refund) bool { return r.reopens })
}
