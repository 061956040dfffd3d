package orders

import "github.com/allegro-p2p/allegro/fastpay"

// A block makes all orders since the previous one final at once, and new payments must not wait for that work. One batch
// therefore closes minFinals of these orders, or finalsPerChange for each of its other changes if that is more, so that
// they cannot accumulate.
const (
	minFinals       = 128
	finalsPerChange = 2
)

// updateAll applies the states of payments to an empty batch. It defers those that merely close an accepted order if there are
// too many, and continues with the ones that earlier batches have deferred.
func (t *batch) updateAll(states []paymentState) error {
	b, others, acceptable := t.book, 0, 0
	for i := range states {
		if b.confirmedOrder(&states[i]) == nil {
			others++
		}
		if states[i].qc != nil {
			acceptable++
		}
	}
	room := max(minFinals, finalsPerChange*others)
	t.reserve(acceptable + min(room, len(b.finals)+len(states)-others))
	for ; room > 0 && len(b.finals) > 0; room-- {
		if err := t.update(b.finals[0]); err != nil {
			return err
		}
		b.finals[0], b.finals = paymentState{}, b.finals[1:]
	}
	for _, f := range states {
		if o := b.confirmedOrder(&f); o != nil {
			if room--; room < 0 {
				t.deferFinal(o, f)
				continue
			}
		}
		if err := t.update(f); err != nil {
			return err
		}
	}
	if len(b.finals) > 0 {
		b.rescan.Notify()
	}
	return nil
}

// confirmedOrder returns the accepted order that a payment's state makes final, or nil.
func (b *Book) confirmedOrder(f *paymentState) *openOrder {
	if f.payment.Stage != fastpay.StageFinalized {
		return nil
	}
	if o := b.open[f.id]; o != nil && o.State == Accepted {
		return o
	}
	return nil
}

// deferFinal leaves a confirmed order to a later batch. It stops counting toward the limits at once.
func (t *batch) deferFinal(o *openOrder, f paymentState) {
	b := t.book
	o.Stage, o.deferred = f.payment.Stage, true
	t.updated = append(t.updated, f.id)
	b.count(o, o.Stage)
	b.finals = append(b.finals, f)
}
