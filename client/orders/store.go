package orders

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/client/acceptance"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// closedMarker marks an order that can no longer change, so that Open need not read it.
const closedMarker = 1

// storedOrder is an accepted order. It is stored as an [orderRecord]; the JSON names are those of store formats 1 and 2.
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
	QC       []byte          `json:"qc,omitempty"`   // only until the order is converted; see moveQC
	Over     bool            `json:"over,omitempty"` // the order is closed and can no longer change
	Seq      *uint64         `json:"seq,omitempty"`  // nil for a transfer
	Transfer *Transfer       `json:"transfer,omitempty"`
	Messages []storedMessage `json:"messages"`

	// The following times are in Unix microseconds.
	Time     int64 `json:"time,omitempty"`     // of the payment; 0 in orders of older versions
	Assigned int64 `json:"assigned,omitempty"` // of the last assignment to a request
	// Text is the text of Note, if it was known only from the request that the order was moved away from.
	Text string `json:"text,omitempty"`

	committee common.Hash // of the QC; zero if new messages have none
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
	Body      json.RawMessage `json:"body"`                // only in messages of store formats 1 and 2, which have no snapshot
	At        int64           `json:"at"`                  // Unix microseconds
	Delivered int64           `json:"delivered,omitempty"` // Unix microseconds; 0 if undelivered
	snapshot  snapshot
}

func orderKey(id fastpay.ID) []byte {
	return append(append(make([]byte, 0, 1+len(id)), storekey.ClientOrder), id[:]...)
}

func numberKey(prefix byte, number uint64, id fastpay.ID) []byte {
	key := append(make([]byte, 0, 1+8+len(id)), prefix)
	return append(binary.BigEndian.AppendUint64(key, number), id[:]...)
}

func paidKey(note common.Hash, asset common.Address) []byte {
	return append(append([]byte{storekey.ClientPaid}, note[:]...), asset[:]...)
}

// changes is a set of writes that are applied atomically. A nil value deletes the key.
type changes map[string][]byte

func (c changes) set(key, value []byte) { c[string(key)] = append([]byte{}, value...) }

func (c changes) remove(key []byte) { c[string(key)] = nil }

// put stores an order.
func (t *batch) put(id fastpay.ID, s *storedOrder) error {
	if err := t.moveQC(id, s); err != nil {
		return err
	}
	data, err := s.encode()
	if err != nil {
		return fmt.Errorf("writing order %s: %w", id, err)
	}
	t.write[string(orderKey(id))] = data
	return nil
}

// stored returns the authoritative copy of an order, which is the one in memory while it is open. The caller holds mu.
func (b *Book) stored(id fastpay.ID) (*storedOrder, bool, error) {
	if o := b.open[id]; o != nil {
		return o.storedOrder, true, nil
	}
	return b.get(id)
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

// view converts a stored order to its public form, without the messages.
func (b *Book) view(id fastpay.ID, s *storedOrder) Order {
	o := Order{
		ID: id, Payer: s.Payer, Payee: cmp.Or(s.Payee, b.cfg.Account), Asset: s.Asset, Amount: *s.Amount, Fee: s.Fee, Note: s.Note, State: s.State, Stage: s.Stage,
		Decision: acceptance.Decision{Accepted: true, At: s.At, Rule: s.Rule, Reason: s.Reason}, Match: s.Match, Transfer: s.Transfer,
		Time: s.paidAt(), NoteText: s.Text,
	}
	if s.Assigned != 0 {
		o.Assigned = time.UnixMicro(s.Assigned)
	}
	return o
}
