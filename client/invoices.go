package client

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/invoice"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/holiman/uint256"
)

// InvoiceState is the state of an invoice.
type InvoiceState string

const (
	InvoiceOpen         InvoiceState = "open"          // nothing has been paid yet
	InvoicePartPaid     InvoiceState = "part_paid"     // a part has been paid, and the rest is open
	InvoicePaid         InvoiceState = "paid"          // the payee keeps at least the requested amount
	InvoicePartRefunded InvoiceState = "part_refunded" // it was paid in full, and after refunds the payee keeps less
	InvoiceRefunded     InvoiceState = "refunded"      // everything that was paid has been refunded
	InvoiceExpired      InvoiceState = "expired"       // it expired unpaid
	InvoiceRemoved      InvoiceState = "removed"       // its request was removed unpaid
)

// ParseInvoiceState parses a state. The error lists the valid ones.
func ParseInvoiceState(text string) (InvoiceState, error) {
	switch s := InvoiceState(text); s {
	case InvoiceOpen, InvoicePartPaid, InvoicePaid, InvoicePartRefunded, InvoiceRefunded, InvoiceExpired, InvoiceRemoved:
		return s, nil
	}
	return "", fmt.Errorf("state %q must be open, part_paid, paid, part_refunded, refunded, expired or removed", text)
}

// Invoice is a payment request with its orders and refunds. Its number is the request's note.
type Invoice struct {
	KeptRequest
	State InvoiceState
	// Paid, Refunded and Open are in units of the request's token, and leave out failed and expired payments. Refunding
	// a partial payment reopens that amount. Refunding an invoice that was paid in full does not.
	Paid, Refunded, Open uint256.Int
	// Excess is the amount that was paid beyond the requested one and not refunded.
	Excess uint256.Int
	// Orders and Refunds are sorted oldest first, and include those in other tokens.
	Orders  []orders.Order
	Refunds []Refund
}

// ErrNoInvoice means that the client has never made a payment request with the given note.
var ErrNoInvoice = walletapi.ErrNoInvoice

// Invoice returns the invoice with a number, however old it is. If the number was reused, it returns the newest invoice
// that was created before until; zero means no limit. The error wraps [ErrNoInvoice] or comes from the store.
func (c *Client) Invoice(number string, until time.Time) (Invoice, error) {
	kept, err := c.requests.newest(number, until)
	if err != nil {
		return Invoice{}, err
	}
	return c.invoiceOf(kept)
}

// InvoiceOf returns the invoice that an order counts toward, even if its number has been reused since. The error wraps
// [ErrNoInvoice] or comes from the store.
func (c *Client) InvoiceOf(o *orders.Order) (Invoice, error) {
	if o.Match != nil && len(o.Messages) > 0 {
		matched := o.Messages[0].At
		if o.Assigned.After(matched) {
			matched = o.Assigned
		}
		// The second attempt covers a clock that was set back between the invoice and the order.
		for _, until := range []time.Time{matched.Add(time.Microsecond), {}} {
			inv, err := c.Invoice(o.Match.Note, until)
			if err != nil && !errors.Is(err, ErrNoInvoice) || slices.ContainsFunc(inv.Orders, func(p orders.Order) bool { return p.ID == o.ID }) {
				return inv, err
			}
		}
	}
	return Invoice{}, fmt.Errorf("%w for order %s", ErrNoInvoice, o.ID)
}

// InvoiceFilter selects invoices.
type InvoiceFilter struct {
	State InvoiceState // empty selects all
	// Since (inclusive) and Until (exclusive) limit the creation time. Zero means no limit.
	Since, Until time.Time
	Limit        int // at least 1
	// Before is the position that [Client.Invoices] returned for the previous page, or 0 for the first page.
	Before uint64
}

// Invoices returns a page of invoices, newest first, and the position of the next page, which is 0 after the last.
func (c *Client) Invoices(f InvoiceFilter) (page []Invoice, next uint64, err error) {
	if f.Limit < 1 {
		return nil, 0, fmt.Errorf("the limit of a page of invoices is %d, but must be at least 1", f.Limit)
	}
	part := RequestFilter{Since: f.Since, Until: f.Until, Limit: 1_000, Before: f.Before, Removed: true}
	for {
		requests, more, err := c.requests.Page(part)
		if err != nil {
			return nil, 0, err
		}
		for _, kept := range requests {
			inv, err := c.invoiceOf(kept)
			if err != nil {
				return nil, 0, err
			}
			if f.State != "" && f.State != inv.State {
				continue
			}
			if len(page) == f.Limit {
				return page, uint64(page[f.Limit-1].Made.UnixMicro()), nil
			}
			page = append(page, inv)
		}
		if part.Before = more; more == 0 {
			return page, 0, nil
		}
	}
}

func (c *Client) invoiceOf(kept KeptRequest) (inv Invoice, err error) {
	inv.KeptRequest = kept
	note := fastpay.NoteHash(kept.Note)
	counted, err := c.requests.Paid(&kept)
	if err != nil {
		return inv, err
	}
	if inv.Refunds, err = c.refunds.of(note, kept.Made); err != nil {
		return inv, err
	}
	if inv.Orders, err = c.orders.OfRequest(note, kept.Made); err != nil {
		return inv, err
	}
	for _, o := range inv.Orders {
		switch {
		case o.Asset != kept.Asset:
		case o.State == orders.Reversed:
			counted = saturatingSub(counted, o.Amount) // the total of an archived request is not updated when an order is reversed
		default:
			inv.Paid.Add(&inv.Paid, &o.Amount)
		}
	}
	if counted.Gt(&inv.Paid) { // an earlier version has pruned the details of some orders
		inv.Paid = counted
	}
	inv.Refunded = sumOf(inv.Refunds, func(r *Refund) bool { return r.Asset == kept.Asset })
	totals := inv.totals(c.cfg.Now())
	inv.Open, inv.Excess, inv.State = totals.Open(), totals.Excess(), InvoiceState(totals.State())
	return inv, nil
}

func (inv *Invoice) totals(now time.Time) invoice.Totals {
	return invoice.Totals{
		Amount: inv.Amount, Paid: inv.Paid, Refunded: inv.Refunded, Reopened: reopenedBy(inv.Refunds),
		Expired: inv.Expired(now), Removed: inv.Removed,
	}
}

// saturatingSub returns a - b, or zero if b is larger.
func saturatingSub(a, b uint256.Int) uint256.Int {
	if _, underflow := a.SubOverflow(&a, &b); underflow {
		a.Clear()
	}
	return a
}
