package orders

import (
	"encoding/binary"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// batchSize is the number of orders that an iteration handles at once. It bounds the delay for new payments.
const batchSize = 256

// Each visits the orders that were accepted in [since, until), oldest first. A zero time means no bound. A slow visit
// does not block the book.
func (b *Book) Each(since, until time.Time, visit func(Order) error) error {
	var first uint64
	end, err := b.acceptedBefore(until)
	if err == nil && !since.IsZero() {
		first, err = b.acceptedBefore(since)
	}
	if err != nil {
		return err
	}
	return b.inBatches(first, end, func(ids []fastpay.ID) error {
		for _, id := range ids {
			if err := b.visit(id, visit); err != nil {
				return err
			}
		}
		return nil
	})
}

// visit calls f with an order, unless that was pruned.
func (b *Book) visit(id fastpay.ID, f func(Order) error) error {
	o, known, err := b.Show(id)
	if !known {
		return err
	}
	return f(o)
}

// inBatches visits the orders with numbers in [first, end).
func (b *Book) inBatches(first, end uint64, visit func([]fastpay.ID) error) error {
	for first < end {
		var ids []fastpay.ID
		lower, upper := numberKey(storekey.ClientOrderPosition, first, fastpay.ID{}), numberKey(storekey.ClientOrderPosition, end, fastpay.ID{})
		err := b.cfg.Store.Range(lower, upper, false, func(key, _ []byte) (bool, error) {
			ids, first = append(ids, fastpay.ID(key[9:])), binary.BigEndian.Uint64(key[1:9])+1
			return len(ids) < batchSize, nil
		})
		if err != nil || len(ids) == 0 {
			return err
		}
		if err := visit(ids); err != nil {
			return err
		}
	}
	return nil
}
