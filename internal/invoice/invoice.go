// Package invoice computes the state of an invoice from its totals. The payee's wallet, the payer's wallet and the
// aggregator's checkout each collect the totals from their own data, and all derive the state here.
package invoice

import (
	"time"

	"github.com/holiman/uint256"
)

// State is the state of an invoice.
type State string

// The states are those of client.InvoiceState, which describes them.
const (
	Open         State = "open"
	PartPaid     State = "part_paid"
	Paid         State = "paid"
	PartRefunded State = "part_refunded"
	Refunded     State = "refunded"
	Expired      State = "expired"
	Removed      State = "removed"
)

// Totals holds the facts about an invoice. Amounts are in units of its token, and exclude failed and expired payments.
type Totals struct {
	Amount   uint256.Int // requested
	Paid     uint256.Int
	Pending  uint256.Int // sent, but not yet counted in Paid
	Refunded uint256.Int
	Reopened uint256.Int // the part of Refunded for which [Totals.Reopens] was true when it was sent
	Expired  bool
	Removed  bool
}

// State returns the invoice's state. Pending payments do not affect it.
func (t Totals) State() State {
	kept, open := t.Kept(), t.Open()
	switch {
	case t.Paid.IsZero() && t.Removed:
		return Removed
	case t.Paid.IsZero() && t.Expired:
		return Expired
	case t.Paid.IsZero():
		return Open
	case kept.IsZero():
		return Refunded
	case !open.IsZero():
		return PartPaid
	case kept.Lt(&t.Amount):
		return PartRefunded
	}
	return Paid
}

// Kept returns the amount that was paid and not refunded.
func (t Totals) Kept() uint256.Int { return sub(t.Paid, t.Refunded) }

// Counted returns the paid amount that counts toward the requested one.
func (t Totals) Counted() uint256.Int { return sub(t.Paid, t.Reopened) }

// Open returns the amount that the payee has yet to receive.
func (t Totals) Open() uint256.Int { return sub(t.Amount, t.Counted()) }

// Due returns the amount that a customer should be asked for: the open amount without the pending payments.
func (t Totals) Due() uint256.Int { return sub(t.Open(), t.Pending) }

// Excess returns the amount that the payee keeps beyond the requested one.
func (t Totals) Excess() uint256.Int { return sub(t.Kept(), t.Amount) }

// Reopens reports whether a refund that is sent now becomes due again. That is the case until the invoice has been paid
// in full.
func (t Totals) Reopens() bool {
	open := t.Open()
	return !open.IsZero()
}

// SmallTransferWait is how long a transfer below the network's minimum amount waits for the rest of its invoice.
const SmallTransferWait = 30 * time.Second

// CompletedBy reports whether an amount pays all that is open. An ordinary transfer below the network's minimum amount
// counts only then, so that any remainder can be paid while tiny transfers cannot flood the payee's books.
func (t Totals) CompletedBy(amount uint256.Int) bool {
	open := t.Open()
	return !open.IsZero() && !amount.Lt(&open)
}

// RefundNote returns the note of the payments that refund an invoice.
func RefundNote(number string) string { return "refund " + number }

// sub returns a - b, or zero if b is larger.
func sub(a, b uint256.Int) uint256.Int {
	if _, underflow := a.SubOverflow(&a, &b); underflow {
		a.Clear()
	}
	return a
}
