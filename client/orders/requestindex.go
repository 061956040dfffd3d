package orders

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// requestIndexKey returns the key that lists an order under its request. A note can be reused, so the key includes the
// request's creation time.
func requestIndexKey(note common.Hash, made time.Time, number uint64) []byte {
	key := binary.BigEndian.AppendUint64(slices.Concat([]byte{storekey.ClientRequestOrder}, note[:]), uint64(made.UnixMicro()))
	return binary.BigEndian.AppendUint64(key, number)
}

// OfRequest returns the orders that were accepted for a request, oldest first. made is [Asked.Made].
func (b *Book) OfRequest(note common.Hash, made time.Time) (list []Order, err error) {
	err = b.cfg.Store.Range(requestIndexKey(note, made, 0), requestIndexKey(note, made, waitingPosition), false, func(_, id []byte) (bool, error) {
		o, known, err := b.Show(common.BytesToHash(id))
		if known {
			list = append(list, o)
		}
		return true, err
	})
	return list, err
}

// TieEarlier adds the orders of older versions to the index that [Book.OfRequest] uses. madeOf returns the creation
// time of the request that had a note at a given time, or zero if it is unknown. Call TieEarlier before [Book.Run].
func (b *Book) TieEarlier(madeOf func(note common.Hash, at time.Time) (time.Time, error)) error {
	return b.inBatches(b.indexed, b.nextOrder, func(ids []fastpay.ID) error {
		b.mu.Lock()
		defer b.mu.Unlock()
		w := make(changes)
		for _, id := range ids {
			s, _, err := b.get(id)
			if err != nil {
				return err
			}
			if s == nil {
				continue
			}
			b.markIndexed(w, s.Number)
			if s.Match == nil {
				continue
			}
			made, err := madeOf(s.requestNote(), s.matchedAt())
			if err != nil {
				return err
			}
			if !made.IsZero() {
				w.set(requestIndexKey(s.requestNote(), made, s.Number), id[:])
			}
		}
		return b.write(w, false) // unsynced: a crash only repeats the work
	})
}

// markIndexed records that the request index covers all orders up to a number. The caller holds mu.
func (b *Book) markIndexed(w changes, number uint64) {
	b.indexed = number + 1
	w.set([]byte{storekey.ClientRequestOrderEnd}, binary.BigEndian.AppendUint64(nil, b.indexed))
}

func (b *Book) loadIndexed() error {
	value, err := b.cfg.Store.Get([]byte{storekey.ClientRequestOrderEnd})
	if err != nil || value == nil {
		return err
	}
	if len(value) != 8 {
		return fmt.Errorf("store is damaged: the position of the request index has %d bytes, expected 8", len(value))
	}
	b.indexed = binary.BigEndian.Uint64(value)
	return nil
}
