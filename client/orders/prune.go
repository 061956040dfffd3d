package orders

import (
	"encoding/binary"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// prune deletes the details of the oldest closed and delivered orders beyond Config.Keep. The caller holds mu.
func (b *Book) prune() error {
	excess := b.kept - b.cfg.Keep
	if b.cfg.Keep == 0 || excess <= 0 {
		return nil
	}
	needed := b.outbox.orders()
	w, pruned, skipped := make(changes), 0, false
	// A search from the first key would cross all deletions that the store has not compacted yet.
	first, next := numberKey(storekey.ClientOrderPosition, b.pruned, fastpay.ID{}), b.pruned
	err := b.cfg.Store.Range(first, []byte{storekey.ClientOrderPosition + 1}, false, func(key, _ []byte) (bool, error) {
		number, id := binary.BigEndian.Uint64(key[1:9]), fastpay.ID(key[9:])
		if needed[id] || b.open[id] != nil {
			skipped = true
			return true, nil
		}
		if !skipped {
			next = number + 1
		}
		pruned++
		w.set(orderKey(id), nil)
		w.remove(key)
		w.remove(qcKey(number))
		return pruned < excess, nil
	})
	if err != nil || len(w) == 0 {
		return err
	}
	b.kept, b.pruned = b.kept-pruned, next
	return b.write(w, false) // unsynced: a crash only delays the pruning
}
