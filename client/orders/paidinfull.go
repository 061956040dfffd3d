package orders

import (
	"slices"

	"github.com/holiman/uint256"
)

// checkPaidInFull adds a [KindPaidInFull] message if an order that was just counted toward its request has paid the
// remainder.
func (t *batch) checkPaidInFull(o *openOrder, f paymentState) error {
	cfg := &t.book.cfg
	if !cfg.PaidInFull || o.Match == nil || slices.ContainsFunc(o.Messages, func(m storedMessage) bool { return m.Kind == KindPaidInFull }) {
		return nil
	}
	asked, ok := cfg.Requests.ByNote(o.Note)
	if !ok || asked.Asset != o.Asset {
		return nil
	}
	due := asked.Amount
	if cfg.Reopened != nil {
		again, err := cfg.Reopened(o.Note, asked.Made)
		if err != nil {
			return err
		}
		due.Add(&due, &again)
	}
	paid, err := t.paidFor(o)
	if err != nil {
		return err
	}
	paid = asked.since(paid)
	if paid.Lt(&due) || !paid.Lt(new(uint256.Int).Add(&due, o.Amount)) {
		return nil // the request is still unpaid, or was already paid without this order
	}
	return t.addMessage(o, f, KindPaidInFull)
}
