package orders

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Unsettled returns the accepted payments that no block includes, with the time at which each was accepted.
func (b *Book) Unsettled() map[fastpay.ID]time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	accepted := make(map[fastpay.ID]time.Time)
	for id, o := range b.open {
		if o.State == Accepted && !o.Stage.Executed() {
			accepted[id] = time.UnixMicro(o.Messages[0].At)
		}
	}
	return accepted
}

// unsettleable reports whether nobody could pay the chain's fees for a payment's closure, in addition to those of the
// payments that are already accepted.
func (t *batch) unsettleable(f paymentState) bool {
	b := t.book
	if f.closure == 0 || b.cfg.Capacity == nil {
		return false
	}
	if t.capacity == nil {
		t.capacity = new(b.cfg.Capacity())
	}
	return b.unsettled+f.closure > *t.capacity
}
