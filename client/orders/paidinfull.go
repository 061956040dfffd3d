package orders

import "slices"

// checkPaidInFull adds a [KindPaidInFull] message if an order that was just counted toward its request has paid the
// remainder.
func (t *batch) checkPaidInFull(o *openOrder, f paymentState) error {
	if !t.book.cfg.PaidInFull || o.Match == nil || slices.ContainsFunc(o.Messages, func(m storedMessage) bool { return m.Kind == KindPaidInFull }) {
		return nil
	}
	asked, ok := t.book.request(o.requestNote(), o.Payee)
	if !ok || asked.Removed || asked.Asset != o.Asset {
		return nil
	}
	totals, err := t.totals(&asked, o.Asset)
	if err != nil || totals.Paid.Lt(o.Amount) {
		return err
	}
	totals.Paid.Sub(&totals.Paid, o.Amount)
	if !totals.CompletedBy(*o.Amount) {
		return nil // the request is still unpaid, or was already paid without this order
	}
	return t.addMessage(o, f, KindPaidInFull)
}
