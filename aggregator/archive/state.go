package archive

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
)

// state is the archive's metadata. Every commit writes it.
type state struct {
	Positions uint64 // last position assigned; the first is 1
	Payments  uint64 // number of stored payments
	Bytes     uint64 // their total size; see entryBytes
	Clock     uint64 // time of the commit, in Unix microseconds
	Finalized fastpay.Block
}

// loadState reads the state. A new store has the zero state.
func loadState(store *replica.Store) (state, error) {
	var s state
	value, err := store.Get([]byte{storekey.AggregatorState})
	if value == nil || err != nil {
		return s, err
	}
	if err := rlp.DecodeBytes(value, &s); err != nil {
		return s, fmt.Errorf("store is damaged: archive state: %w", err)
	}
	return s, nil
}

func (s *state) encode() ([]byte, error) {
	value, err := rlp.EncodeToBytes(s)
	if err != nil {
		return nil, fmt.Errorf("encoding archive state: %w", err)
	}
	return value, nil
}

func keyOf(prefix byte, hash common.Hash) []byte { return append([]byte{prefix}, hash[:]...) }

func keyPosition(position uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{storekey.AggregatorPosition}, position)
}

func keyAccount(account common.Address, position uint64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{storekey.AggregatorAccount}, account[:]...), position)
}

func keyFinal(at time.Time, id fastpay.ID) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{storekey.AggregatorFinal}, uint64(at.UnixMicro())), id[:]...)
}
