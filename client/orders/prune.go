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
	w, pruned := make(changes), 0
	err := b.cfg.Store.Range([]byte{storekey.ClientOrderPosition}, []byte{storekey.ClientOrderPosition + 1}, false, func(key, _ []byte) (bool, error) {
		id := fastpay.ID(key[9:])
		if needed[id] || b.open[id] != nil {
			return true, nil
		}
		pruned++
		w.set(orderKey(id), nil)
		w.remove(key)
		w.remove(qcKey(binary.BigEndian.Uint64(key[1:9])))
		return pruned < excess, nil
	})
	if err != nil || len(w) == 0 {
		return err
	}
	b.kept -= pruned
	return b.cfg.Store.Put(w, false) // unsynced: a crash only delays the pruning
}
