package orders

import (
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// forget lets go of the details of the oldest orders that are over and told, if more are
// kept than should be. The caller holds mu.
func (b *Book) forget() error {
	excess := b.kept - b.cfg.Keep
	if b.cfg.Keep == 0 || excess <= 0 {
		return nil
	}
	needed := make(map[fastpay.ID]bool, len(b.open))
	for id := range b.open {
		needed[id] = true
	}
	for _, queue := range b.untold {
		for _, m := range queue {
			needed[m.id] = true
		}
	}
	w, gone := make(changes), 0
	err := b.cfg.Store.Range([]byte{storekey.ClientOrderPosition}, []byte{storekey.ClientOrderPosition + 1}, false, func(key, _ []byte) (bool, error) {
		id := fastpay.ID(key[9:])
		if needed[id] {
			return true, nil
		}
		gone++
		w.set(orderKey(id), nil)
		w.remove(key)
		return gone < excess, nil
	})
	if err != nil || len(w) == 0 {
		return err
	}
	b.kept -= gone
	return b.cfg.Store.Put(w, false) // a crash forgets later
}
