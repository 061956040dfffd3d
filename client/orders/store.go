package orders

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	json "github.com/go-json-experiment/json/v1" // like encoding/json, but several times faster for the messages' bodies
	"github.com/holiman/uint256"
)

// closedMarker marks an order that can no longer change, so that Open need not read it.
const closedMarker = 1

// storedOrder is an order on disk.
type storedOrder struct {
	Number   uint64          `json:"number"` // in the order of acceptance
	Payer    common.Address  `json:"payer"`
	Payee    common.Address  `json:"payee,omitzero"` // zero in orders of older versions, which had only the first account
	Asset    common.Address  `json:"asset"`
	Amount   *uint256.Int    `json:"amount"`
	Fee      uint256.Int     `json:"fee,omitzero"`
	Note     common.Hash     `json:"note"`
	State    State           `json:"state"`
	Stage    fastpay.Stage   `json:"stage"`
	At       fastpay.Stage   `json:"at"`
	Rule     int             `json:"rule"`
	Reason   string          `json:"reason"`
	Match    *Match          `json:"match,omitempty"`
	QC       []byte          `json:"qc,omitempty"`   // canonical bytes
	Over     bool            `json:"over,omitempty"` // the order is closed and can no longer change
	Seq      *uint64         `json:"seq,omitempty"`  // nil for a transfer
	Transfer *Transfer       `json:"transfer,omitempty"`
	Messages []storedMessage `json:"messages"`

	// The following times are in Unix microseconds.
	Time     int64 `json:"time,omitempty"`     // of the payment; 0 in orders of older versions
	Assigned int64 `json:"assigned,omitempty"` // of the last assignment to a request
	// Text is the text of Note, if it was known only from the request that the order was moved away from.
	Text string `json:"text,omitempty"`
}

// paidAt returns [Order.Time].
func (s *storedOrder) paidAt() time.Time {
	if len(s.Messages) > 0 && (s.Time == 0 || s.Time > s.Messages[0].At) {
		return time.UnixMicro(s.Messages[0].At)
	}
	return time.UnixMicro(s.Time)
}

type storedMessage struct {
	Number    uint64          `json:"number"` // in the order of queuing
	Kind      Kind            `json:"kind"`
	Body      json.RawMessage `json:"body"`
	At        int64           `json:"at"`                  // Unix microseconds
	Delivered int64           `json:"delivered,omitempty"` // Unix microseconds; 0 if undelivered
}

func orderKey(id fastpay.ID) []byte { return append([]byte{storekey.ClientOrder}, id[:]...) }

func numberKey(prefix byte, number uint64, id fastpay.ID) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{prefix}, number), id[:]...)
}

func paidKey(note common.Hash, asset common.Address) []byte {
	return append(append([]byte{storekey.ClientPaid}, note[:]...), asset[:]...)
}

// changes is a set of writes that are applied atomically. A nil value deletes the key.
type changes map[string][]byte

func (c changes) set(key, value []byte) { c[string(key)] = append([]byte{}, value...) }

func (c changes) remove(key []byte) { c[string(key)] = nil }

func (c changes) put(id fastpay.ID, s *storedOrder) error {
	data, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("writing order %s: %w", id, err)
	}
	c[string(orderKey(id))] = data
	return nil
}

// parse decodes an order. It returns nil for a pruned one.
func parse(id fastpay.ID, data []byte) (*storedOrder, error) {
	if len(data) == 0 {
		return nil, nil
	}
	s := new(storedOrder)
	if err := json.Unmarshal(data, s); err != nil || s.Amount == nil {
		return nil, fmt.Errorf("store is damaged: unreadable order %s: %w", id, err)
	}
	return s, nil
}

// get reads an order. For a pruned order, s is nil and known is true.
func (b *Book) get(id fastpay.ID) (s *storedOrder, known bool, err error) {
	data, err := b.cfg.Store.Get(orderKey(id))
	if err != nil || data == nil {
		return nil, false, err
	}
	s, err = parse(id, data)
	return s, true, err
}

// Still calls f while no payment can be accepted or reversed, so the results of [Book.Paid] do not change during f.
func (b *Book) Still(f func() error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return f()
}

// Paid returns the total of the accepted payments with a note in an asset, excluding reversed ones. It covers all
// requests that have used the note.
func (b *Book) Paid(note common.Hash, asset common.Address) (sum uint256.Int, err error) {
	value, err := b.cfg.Store.Get(paidKey(note, asset))
	sum.SetBytes(value)
	return sum, err
}

// view converts a stored order to its public form.
func (b *Book) view(id fastpay.ID, s *storedOrder) Order {
	o := Order{
		ID: id, Payer: s.Payer, Payee: cmp.Or(s.Payee, b.cfg.Account), Asset: s.Asset, Amount: *s.Amount, Fee: s.Fee, Note: s.Note, State: s.State, Stage: s.Stage,
		Decision: acceptance.Decision{Accepted: true, At: s.At, Rule: s.Rule, Reason: s.Reason}, Match: s.Match, Transfer: s.Transfer,
		Time: s.paidAt(), NoteText: s.Text,
	}
	if s.Assigned != 0 {
		o.Assigned = time.UnixMicro(s.Assigned)
	}
	for _, m := range s.Messages {
		shown := Message{Kind: m.Kind, Body: m.Body, At: time.UnixMicro(m.At)}
		if m.Delivered != 0 {
			shown.Delivered = time.UnixMicro(m.Delivered)
		}
		o.Messages = append(o.Messages, shown)
	}
	return o
}
