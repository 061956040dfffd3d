package orders

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// orderRecord is the RLP form of a [storedOrder]. The order of its fields, and of those of [Match] and [Transfer], is
// part of the store format.
type orderRecord struct {
	Number              uint64
	Payer, Payee, Asset common.Address
	Amount              *uint256.Int
	Fee                 uint256.Int
	Note                common.Hash
	State               State
	Stage, At           fastpay.Stage
	Rule                uint64
	Reason              string
	Match               *Match `rlp:"nil"`
	Committee           common.Hash
	Over                bool
	HasSeq              bool
	Seq                 uint64
	Transfer            *Transfer `rlp:"nil"`
	Time, Assigned      uint64
	Text                string
	Messages            []messageRecord
}

// messageRecord is the RLP form of a [storedMessage].
type messageRecord struct {
	Number        uint64
	Kind          Kind
	At, Delivered uint64
	Snapshot      snapshot
	Body          []byte
}

var orderRecords = sync.Pool{New: func() any { return new(orderRecord) }}

func (s *storedOrder) encode() ([]byte, error) {
	r := orderRecords.Get().(*orderRecord)
	defer orderRecords.Put(r)
	*r = orderRecord{
		Number: s.Number, Payer: s.Payer, Payee: s.Payee, Asset: s.Asset, Amount: s.Amount, Fee: s.Fee, Note: s.Note,
		State: s.State, Stage: s.Stage, At: s.At, Rule: uint64(s.Rule), Reason: s.Reason, Match: s.Match, Committee: s.committee,
		Over: s.Over, Transfer: s.Transfer, Time: uint64(s.Time), Assigned: uint64(s.Assigned), Text: s.Text,
		Messages: r.Messages[:0],
	}
	if s.Seq != nil {
		r.HasSeq, r.Seq = true, *s.Seq
	}
	for _, m := range s.Messages {
		r.Messages = append(r.Messages, messageRecord{m.Number, m.Kind, uint64(m.At), uint64(m.Delivered), m.snapshot, m.Body})
	}
	return rlp.EncodeToBytes(r)
}

func (s *storedOrder) decode(data []byte) error {
	if data[0] == '{' { // store format 1 or 2; no RLP list starts with this byte
		return json.Unmarshal(data, s)
	}
	var r orderRecord
	if err := rlp.DecodeBytes(data, &r); err != nil {
		return err
	}
	*s = storedOrder{
		Number: r.Number, Payer: r.Payer, Payee: r.Payee, Asset: r.Asset, Amount: r.Amount, Fee: r.Fee, Note: r.Note,
		State: r.State, Stage: r.Stage, At: r.At, Rule: int(r.Rule), Reason: r.Reason, Match: r.Match, committee: r.Committee,
		Over: r.Over, Transfer: r.Transfer, Time: int64(r.Time), Assigned: int64(r.Assigned), Text: r.Text,
		Messages: make([]storedMessage, len(r.Messages)),
	}
	if r.HasSeq {
		s.Seq = new(r.Seq)
	}
	for i, m := range r.Messages {
		s.Messages[i] = storedMessage{Number: m.Number, Kind: m.Kind, At: int64(m.At), Delivered: int64(m.Delivered), snapshot: m.Snapshot, Body: m.Body}
	}
	return nil
}

// parse decodes an order. It returns nil for a pruned one.
func parse(id fastpay.ID, data []byte) (*storedOrder, error) {
	if len(data) == 0 {
		return nil, nil
	}
	s := new(storedOrder)
	err := s.decode(data)
	if err == nil && (s.Amount == nil || len(s.Messages) == 0) {
		err = errors.New("it has no amount or no message")
	}
	if err != nil {
		return nil, fmt.Errorf("store is damaged: unreadable order %s: %w", id, err)
	}
	return s, nil
}

// raiseFormat changes a store of format 2 to format 3, so that programs that cannot read an [orderRecord] refuse it. Each
// order is converted when it next changes.
func raiseFormat(store Store) error {
	format, err := store.Get([]byte{storekey.PeerFormat})
	if err != nil || len(format) != 1 || format[0] != 2 {
		return err
	}
	return store.Put(changes{string(storekey.PeerFormat): {3}}, false) // it is durable before any later write
}
