package replica

import (
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
)

// remnantFormat is the format of a store that has remnants. A program that ignored them could vote twice for one slot.
const remnantFormat = 4

// remnants implements [fastpay.RemnantStore]. The replica's mu guards it.
type remnants struct {
	store *Store
	exist bool // the store has remnantFormat
}

func remnantKey(lane common.Hash) []byte { return append([]byte{storekey.PeerRemnant}, lane[:]...) }

func (s *remnants) Remnant(lane common.Hash) (r fastpay.Remnant, err error) {
	if !s.exist {
		return r, nil
	}
	value, err := s.store.Get(remnantKey(lane))
	if value == nil || err != nil {
		return r, err
	}
	if err := rlp.DecodeBytes(value, &r); err != nil {
		s.store.fail(fmt.Errorf("%w (remnant of lane %s: %w)", ErrStoreDamaged, lane, err))
	}
	return r, s.store.Failed()
}

// SetRemnant does not wait for the disk. The pages keep the payment until a compaction, which syncs.
func (s *remnants) SetRemnant(lane common.Hash, r fastpay.Remnant) error {
	value, err := rlp.EncodeToBytes(&r)
	if err != nil {
		return err
	}
	s.exist = true
	return s.store.Put(map[string][]byte{string(remnantKey(lane)): value, string(storekey.PeerFormat): {remnantFormat}}, false)
}
