package orders

import (
	"encoding/binary"
	"fmt"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
)

// An order's QC is stored once, under its own key. Its committee is stored too, because a message must stay the same
// after the network file has dropped that committee.

func qcKey(order uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 1+8), storekey.ClientOrderQC), order)
}

func committeeKey(id common.Hash) []byte {
	return append([]byte{storekey.ClientOrderCommittee}, id[:]...)
}

// committee returns a stored committee, or nil if the store lacks it.
func (b *Book) committee(id common.Hash) (*fastpay.Committee, error) {
	if c := b.lastCommittee.Load(); c != nil && c.ID() == id {
		return c, nil
	}
	encoded, err := b.cfg.Store.Get(committeeKey(id))
	if encoded == nil || err != nil {
		return nil, err
	}
	c, err := fastpay.ParseCommittee(encoded)
	if err != nil {
		return nil, fmt.Errorf("store is damaged: %w", err)
	}
	b.lastCommittee.Store(c)
	return c, nil
}

// putQC stores the QC that all messages of an order carry.
func (t *batch) putQC(s *storedOrder, c *fastpay.Committee, qc []byte) error {
	s.committee, t.write[string(qcKey(s.Number))] = c.ID(), qc
	stored, err := t.book.committee(s.committee)
	if stored == nil {
		t.write.set(committeeKey(s.committee), c.Encode())
	}
	return err
}

// moveQC moves the QC of an order of store format 1 or 2 to its own key.
func (t *batch) moveQC(id fastpay.ID, s *storedOrder) error {
	encoded := s.QC
	if len(encoded) == 0 {
		return nil
	}
	s.QC = nil
	var rules *fastpay.Rules
	t.book.cfg.Replica.Read(func(board *fastpay.Board) { rules = board.Rules() })
	qc, err := rules.ParseQC(encoded)
	if err != nil {
		logger.Warnw("an order's QC no longer verifies; its messages are sent without it", "tx", id, "error", err)
		t.write.set(qcKey(s.Number), encoded)
		return nil
	}
	return t.putQC(s, qc.Committee(), qc.Encode())
}

// encodedQC returns the canonical bytes of an order's QC, or nil if it has none.
func (b *Book) encodedQC(s *storedOrder) ([]byte, error) {
	if len(s.QC) > 0 {
		return s.QC, nil
	}
	return b.cfg.Store.Get(qcKey(s.Number))
}

// appendQCFile appends the JSON of an order's QC. If encoded is nil, the QC is read from the store.
func (b *Book) appendQCFile(dst []byte, s *storedOrder, encoded []byte) ([]byte, error) {
	c, err := b.committee(s.committee)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, fmt.Errorf("store is damaged: committee %s is missing", s.committee)
	}
	if encoded == nil {
		if encoded, err = b.encodedQC(s); err != nil {
			return nil, err
		}
	}
	if dst, err = c.AppendQCFile(dst, encoded); err != nil {
		return nil, fmt.Errorf("store is damaged: QC of order number %d: %w", s.Number, err)
	}
	return dst, nil
}
