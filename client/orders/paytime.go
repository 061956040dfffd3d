package orders

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// paymentTime returns when a payment was made, given when the wallet first saw its quorum. A QC has no timestamp, so
// after an outage only the block shows that the payment is older.
func paymentTime(certified time.Time, f paymentState) time.Time {
	if f.executed > 0 && (certified.IsZero() || int64(f.executed) < certified.Unix()) {
		return time.Unix(int64(f.executed), 0)
	}
	return certified
}

// Orders are stored in the order of their acceptance. Book.maxLag bounds how much later than a payment that can be, so
// the orders that were paid in a period are found without an index.

// noteLag raises maxLag to cover a new order. It doubles the lag, so that it is rarely written.
func (t *batch) noteLag(s *storedOrder) {
	if lag := time.UnixMicro(s.Messages[0].At).Sub(s.paidAt()); lag > t.book.maxLag {
		t.book.maxLag = max(lag, 2*lag)
		t.write.set([]byte{storekey.ClientOrderLag}, binary.BigEndian.AppendUint64(nil, uint64(t.book.maxLag)))
	}
}

func (b *Book) loadMaxLag() error {
	value, err := b.cfg.Store.Get([]byte{storekey.ClientOrderLag})
	if err != nil || value == nil {
		return err
	}
	if len(value) != 8 {
		return fmt.Errorf("store is damaged: the lag of orders has %d bytes, expected 8", len(value))
	}
	b.maxLag = time.Duration(binary.BigEndian.Uint64(value))
	return nil
}

// acceptanceBound returns a time before which all orders were accepted that were paid before until. Zero stays zero.
func (b *Book) acceptanceBound(until time.Time) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if until.IsZero() {
		return until
	}
	return until.Add(b.maxLag)
}

// paidIn reports whether an order was paid in [since, until). A zero time means no bound.
func (o *Order) paidIn(since, until time.Time) bool {
	return !o.Time.Before(since) && (until.IsZero() || o.Time.Before(until))
}

// EachPaid is [Book.Each] by [Order.Time] instead of the time of acceptance. It needs 40 bytes of memory per order of
// the period.
func (b *Book) EachPaid(since, until time.Time, visit func(Order) error) error {
	type entry struct {
		micros int64
		id     fastpay.ID
	}
	var entries []entry
	err := b.Each(since, b.acceptanceBound(until), func(o Order) error {
		if o.paidIn(since, until) {
			entries = append(entries, entry{o.Time.UnixMicro(), o.ID})
		}
		return nil
	})
	slices.SortStableFunc(entries, func(x, y entry) int { return cmp.Compare(x.micros, y.micros) })
	for i := 0; i < len(entries) && err == nil; i++ {
		err = b.visit(entries[i].id, visit)
	}
	return err
}
