package notes

import (
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// Store is the wallet's database. *replica.Store implements it.
type Store interface {
	// Get returns the value of a key, or nil if it is absent.
	Get(key []byte) ([]byte, error)
	// Put atomically stores values and deletes the keys whose value is nil.
	Put(values map[string][]byte, sync bool) error
	Each(prefix []byte, visit func(key, value []byte) error) error
}

func storeKey(prefix string, id fastpay.ID) string { return prefix + string(id[:]) }

// save writes a record without a sync. An outgoing text is synced with its payment, and other records that a crash
// loses are recreated.
func save(s Store, prefix string, id fastpay.ID, record any) error {
	data, err := rlp.EncodeToBytes(record)
	if err != nil {
		return err
	}
	return s.Put(map[string][]byte{storeKey(prefix, id): data}, false)
}

func load[R any](s Store, prefix string) (map[fastpay.ID]*R, error) {
	records := make(map[fastpay.ID]*R)
	return records, s.Each([]byte(prefix), func(key, value []byte) error {
		id := common.BytesToHash(key[len(prefix):])
		records[id] = new(R)
		if err := rlp.DecodeBytes(value, records[id]); err != nil {
			return fmt.Errorf("store is damaged: the note of payment %s: %w", id, err)
		}
		return nil
	})
}
