package notekeeper

import (
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/ethereum/go-ethereum/rlp"
	"github.com/prometheus/client_golang/prometheus"
)

// Store is the peer's database. *replica.Store implements it.
type Store interface {
	// Get returns the value of a key, or nil if there is none.
	Get(key []byte) ([]byte, error)
	// Put atomically stores the values and deletes the keys whose value is nil.
	Put(values map[string][]byte, sync bool) error
}

// Key spaces after a ring's prefix.
const (
	spaceValue = "v" // name → value
	spaceSlot  = "p" // slot → name
	keyNext    = "n" // the next slot to write
)

// ring is an on-disk ring buffer of named values. It is safe for concurrent use.
type ring[V any] struct {
	store   Store
	prefix  string
	size    uint64
	evicted prometheus.Counter
	adding  sync.Mutex
}

func (r *ring[V]) valueKey(name []byte) string { return r.prefix + spaceValue + string(name) }

// add stores a value if verify succeeds. A name keeps its first value, so a replay costs no verification.
func (r *ring[V]) add(name []byte, value *V, verify func() error) error {
	r.adding.Lock()
	defer r.adding.Unlock()
	if held, err := r.store.Get([]byte(r.valueKey(name))); held != nil || err != nil {
		return err
	}
	if err := verify(); err != nil {
		return err
	}
	data, err := rlp.EncodeToBytes(value)
	if err != nil {
		return err
	}
	next, err := r.store.Get([]byte(r.prefix + keyNext))
	if err != nil {
		return err
	}
	var slot [8]byte
	copy(slot[:], next)
	slotKey := r.prefix + spaceSlot + string(slot[:])
	oldest, err := r.store.Get([]byte(slotKey))
	if err != nil {
		return err
	}
	next = binary.BigEndian.AppendUint64(nil, (binary.BigEndian.Uint64(slot[:])+1)%r.size)
	write := map[string][]byte{r.valueKey(name): data, slotKey: name, r.prefix + keyNext: next}
	if oldest != nil {
		write[r.valueKey(oldest)] = nil
		r.evicted.Inc()
	}
	return r.store.Put(write, false) // a sync would delay votes, and other peers have copies
}

// find returns the stored values for names, and the names that have none.
func find[V any, N interface{ Bytes() []byte }](r *ring[V], names []N) (found []V, missing []N, err error) {
	for _, name := range names {
		data, err := r.store.Get([]byte(r.valueKey(name.Bytes())))
		if err != nil {
			return nil, nil, err
		}
		if data == nil {
			missing = append(missing, name)
			continue
		}
		var value V
		if err := rlp.DecodeBytes(data, &value); err != nil {
			return nil, nil, fmt.Errorf("store is damaged: the note or note key of %#x: %w", name.Bytes(), err)
		}
		found = append(found, value)
	}
	return found, missing, nil
}
