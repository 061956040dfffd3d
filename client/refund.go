package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// RefundOrder is a refund to be made. Invoice alone gives back all that its one payer has paid.
type RefundOrder struct {
	Invoice string    // its number
	Until   time.Time // as for [Client.Invoice]

	Payer  common.Address // whose money goes back; zeros: that of the only payer
	To     common.Address // where it goes; zeros: to the payer, unless that has paid by a transfer
	Asset  common.Address // zeros: the token that the invoice asks for
	Amount *uint256.Int   // in token units; nil: all that is left
	// Key is the caller's name for this refund among those of the invoice. Orders without one mean the
	// same refund if they agree in payer, token and amount.
	Key string
}

// Refund is a payment that gives back what was paid for an invoice.
type Refund struct {
	ID      fastpay.ID
	Invoice string
	Key     string
	Payer   common.Address // whose money it was
	From    common.Address // the account that had been paid
	To      common.Address
	Asset   common.Address
	Amount  uint256.Int
	Fee     uint256.Int // paid to the network in addition to Amount
	Made    time.Time
	Stage   fastpay.Stage
	// Void says that the payment came to nothing for good. Until then it counts as refunded.
	Void bool

	index    uint32 // among the refunds of its invoice
	all      bool   // it was ordered without an amount
	reopens  bool   // it gave back a part payment
	transfer bool   // its payer has paid by a transfer
}

// State is "sent" while the refund is on its way, then "final" or "void". It is "conflicted" if the money
// may have left without arriving, as when a receive policy has refused it.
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

// note is the text whose hash the payment carries.
func (r *Refund) note() string { return "refund " + r.Invoice }

// Why a refund is not made.
var (
	ErrNotPaid       = walletapi.ErrNotPaid
	ErrSeveralPayers = walletapi.ErrSeveralPayers
	ErrNeedsAddress  = walletapi.ErrNeedsAddress
	ErrRefundDiffers = walletapi.ErrRefundDiffers
)

// ExcessError means that a refund would give back more than its payer has paid.
type ExcessError struct {
	Asset common.Address
	Left  uint256.Int // what can still be refunded, in token units
}

// Error implements error.
func (e *ExcessError) Error() string {
	return serviceError(e).Error()
}

// Refund gives back money that was paid for an invoice, from the account that has got it. The refunds of a
// payer never exceed what finalized blocks have of that payer's orders, so Refund waits for an order that it
// needs and that is not final yet. Use [Client.Wait] for the outcome.
//
// A refund is paid once. The same order again signs nothing and returns the first refund, with before
// set, also after a crash. Only if that is void another one is made.
//
// The refund of an ordinary transfer needs [RefundOrder.To]. Where money is in a vault it is a payout, from the
// balance inside to the customer's account outside.
//
// The error wraps [ErrNoInvoice], [ErrNotPaid], [ErrSeveralPayers], [ErrNeedsAddress] or [ErrRefundDiffers], is an
// [*ExcessError], or is one of [Client.Pay].
func (c *Client) Refund(ctx context.Context, o RefundOrder) (r Refund, before bool, err error) {
	return c.refundWith(ctx, o, c.pay)
}

func (c *Client) refundWith(ctx context.Context, o RefundOrder, pay payFunc) (r Refund, before bool, err error) {
	note := fastpay.NoteHash(o.Invoice)
	if err := c.refundLocks.lock(ctx, note); err != nil {
		return r, false, err
	}
	defer c.refundLocks.unlock(note)
	inv, err := c.Invoice(o.Invoice, o.Until)
	if err != nil {
		return r, false, err
	}
	o.Asset = cmp.Or(o.Asset, inv.Asset)
	if r, before, err = o.findDuplicate(&inv); before || err != nil {
		return r, before, err
	}
	paid, err := o.selectOrders(&inv)
	if err != nil {
		return r, false, err
	}
	payer := paid[0].Payer
	refunded := sumOf(inv.Refunds, func(r *Refund) bool { return r.Payer == payer && r.Asset == o.Asset })
	left, err := c.refundable(ctx, paid, refunded, o.Amount)
	if err != nil {
		return r, false, err
	}
	amount := cmp.Or(o.Amount, &left)
	if left.IsZero() || amount.Gt(&left) {
		return r, false, &ExcessError{o.Asset, left}
	}
	transfer := slices.ContainsFunc(paid, func(p orders.Order) bool { return p.Transfer != nil })
	if transfer && o.To == (common.Address{}) {
		return r, false, ErrNeedsAddress
	}
	if inv, err = c.invoiceOf(inv.KeptRequest); err != nil { // orders may have come or failed during the wait
		return r, false, err
	}
	r = Refund{
		Invoice: inv.Note, Key: o.Key, Payer: payer, From: inv.Payee, To: cmp.Or(o.To, payer), Asset: o.Asset, Amount: *amount,
		Made: c.cfg.Now(), all: o.Amount == nil, reopens: o.Asset == inv.Asset && !inv.Open.IsZero(), transfer: transfer,
	}
	if n := len(inv.Refunds); n > 0 {
		r.index = inv.Refunds[n-1].index + 1
	}
	r, err = c.refunds.add(refundKey(note, inv.Made, r.index), r, func(once common.Hash) error {
		order := Order{From: r.From, To: r.To, Asset: r.Asset, Amount: r.Amount, Note: r.note(), Parents: Parents{Auto: true}}
		if transfer {
			return c.kind.refundTransfer(ctx, pay, order, &once)
		}
		_, err := pay(ctx, order, &once)
		return err
	})
	return r, false, err
}

// madeIn returns the refund that an order repeats.
func (o *RefundOrder) findDuplicate(inv *Invoice) (Refund, bool, error) {
	for _, r := range inv.Refunds {
		sameAmount := o.Amount == nil && r.all || o.Amount != nil && o.Amount.Eq(&r.Amount)
		same := sameAmount && o.Asset == r.Asset && cmp.Or(o.Payer, r.Payer) == r.Payer
		if r.Void || r.Key != o.Key || o.Key == "" && !same {
			continue
		}
		unnamed := r.Payer
		if r.transfer { // its address may have been typed in answer to a question
			unnamed = r.To
		}
		if !same || cmp.Or(o.To, unnamed) != r.To {
			return Refund{}, false, fmt.Errorf("%w: payment %s", ErrRefundDiffers, r.ID)
		}
		return r, true, nil
	}
	return Refund{}, false, nil
}

// ordersIn returns the orders whose money is to go back: at least one, and all of one payer.
func (o *RefundOrder) selectOrders(inv *Invoice) ([]orders.Order, error) {
	paid := slices.DeleteFunc(slices.Clone(inv.Orders), func(p orders.Order) bool {
		return p.State == orders.Reversed || p.Asset != o.Asset || cmp.Or(o.Payer, p.Payer) != p.Payer
	})
	switch {
	case len(paid) == 0:
		return nil, ErrNotPaid
	case slices.ContainsFunc(paid, func(p orders.Order) bool { return p.Payer != paid[0].Payer }):
		return nil, ErrSeveralPayers
	}
	return paid, nil
}

// refundable is what finalized blocks have of some orders, less what was refunded. It waits for the end
// of one order after the other until it has found what is wanted; nil wants all.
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

// sumOf adds the refunds that fit and are not void.
func sumOf(refunds []Refund, fits func(*Refund) bool) (sum uint256.Int) {
	for i := range refunds {
		if r := &refunds[i]; !r.Void && fits(r) {
			sum.Add(&sum, &r.Amount)
		}
	}
	return sum
}

// reopenedBy is what has to be paid again because it went back before the invoice was paid in full.
func reopenedBy(refunds []Refund) uint256.Int {
	return sumOf(refunds, func(r *Refund) bool { return r.reopens })
}
