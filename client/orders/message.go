package orders

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// Kind is the type of a message.
type Kind string

const (
	KindAccepted Kind = "accepted"
	KindReversed Kind = "reversed"
	KindFinal    Kind = "final"
	// KindPaidInFull means that the order has paid the remainder of its request. It requires [Config.PaidInFull],
	// because receivers refuse kinds that they do not know.
	KindPaidInFull Kind = "paid_in_full"
)

// Message reports one change of an order. Its body is identical in every delivery attempt.
type Message struct {
	Kind Kind
	Body []byte    // a Document as JSON
	At   time.Time // creation time, by the peer's clock
	// Delivered is when a Deliverer acknowledged it, or zero.
	Delivered time.Time
	// Attempts and Problem are the number of failed attempts in this run of the peer, and the last error.
	Attempts int
	Problem  string
}

// MessageID returns the id by which receivers deduplicate a message.
func MessageID(id fastpay.ID, kind Kind) string { return id.Hex() + "-" + string(kind) }

// Schema names the format of a message's body.
const Schema = "allegro.order/v1"

// Document is a message's JSON body. Amounts, heights and times are decimal strings.
type Document struct {
	Schema    string `json:"schema"`
	MessageID string `json:"message_id"`
	Kind      Kind   `json:"kind"`
	TxID      string `json:"tx_id"`
	Payer     string `json:"payer"`
	Payee     string `json:"payee"`
	Asset     string `json:"asset"`
	Amount    string `json:"amount"`
	Note      string `json:"note"` // SHA-256 of the payer's text, or zeros
	// Request is the payment request that the note matches, or null.
	Request *RequestDocument `json:"request"`
	// NoteText is the payer's text, if it had arrived when the message was created, or a transfer's memo. A request's
	// own note is in Request.
	NoteText string `json:"note_text,omitempty"`
	// Stage is the payment's stage when the message was created.
	Stage fastpay.Stage `json:"stage"`
	// Rule is the number of the policy rule that accepted the payment, from 1, or 0 if none matched.
	Rule       int    `json:"rule"`
	Reason     string `json:"reason"`
	Height     string `json:"height"`
	UnixMicros string `json:"unix_micros"`
	// PaidUnixMicros is [Order.Time]. Messages of older versions lack it.
	PaidUnixMicros string `json:"paid_unix_micros,omitempty"`
	// QC proves the payment to anyone who has the network file. It is null if the payment is on the chain and this peer
	// has no QC.
	QC *fastpay.QCFile `json:"qc"`
	// Transfer is set only if the order is an ordinary transfer, which has no QC.
	Transfer *Transfer `json:"transfer,omitempty"`
}

// RequestDocument is the JSON form of a [Match].
type RequestDocument struct {
	Note       string  `json:"note"`
	Amount     string  `json:"amount"`
	PaidBefore string  `json:"paid_before"`
	Verdict    Verdict `json:"verdict"`
	Late       bool    `json:"late"`
	Removed    bool    `json:"removed,omitempty"` // never in a message; see [Match.Removed]
}

// Document returns the JSON form of m.
func (m *Match) Document() *RequestDocument {
	return &RequestDocument{m.Note, m.Asked.Dec(), m.PaidBefore.Dec(), m.Verdict, m.Late, m.Removed}
}

// snapshot holds the parts of a message that can change in its order afterwards. The order of its fields is part of the
// store format.
type snapshot struct {
	Stage    fastpay.Stage
	Height   uint64
	Note     common.Hash
	NoteText string
	Request  *Match `rlp:"nil"`
}

// newMessage returns a message about an order's current state.
func (b *Book) newMessage(id fastpay.ID, s *storedOrder, kind Kind, height uint64) (storedMessage, error) {
	o := b.view(id, s)
	if err := b.addText(&o); err != nil {
		return storedMessage{}, err
	}
	state := snapshot{Stage: s.Stage, Height: height, Note: s.Note, NoteText: o.NoteText}
	if s.Match != nil && !s.Match.Removed {
		state.Request = new(*s.Match)
	}
	return storedMessage{Kind: kind, At: b.cfg.Now().UnixMicro(), snapshot: state}, nil
}

// render converts a stored message to its public form. qc is the order's encoded QC, or nil if it is not at hand.
func (b *Book) render(id fastpay.ID, s *storedOrder, m *storedMessage, qc []byte) (out Message, err error) {
	out = Message{Kind: m.Kind, Body: m.Body, At: time.UnixMicro(m.At)}
	out.Attempts, out.Problem = b.outbox.failures(s.queue(), id, m.Kind)
	if m.Delivered != 0 {
		out.Delivered = time.UnixMicro(m.Delivered)
	}
	if len(out.Body) > 0 {
		return out, nil
	}
	if out.Body, err = b.encodeBody(id, s, m, qc); err != nil {
		return Message{}, fmt.Errorf("encoding message %s: %w", MessageID(id, m.Kind), err)
	}
	return out, nil
}

// bodyScratch is the reusable memory of [Book.encodeBody].
type bodyScratch struct {
	document  Document
	withoutQC bytes.Buffer
	qcFile    []byte
}

var bodyScratches = sync.Pool{New: func() any { return new(bodyScratch) }}

// encodeBody returns the JSON of a message's [Document]. The QC makes up most of it, and bypasses encoding/json.
func (b *Book) encodeBody(id fastpay.ID, s *storedOrder, m *storedMessage, qc []byte) (_ []byte, err error) {
	scratch := bodyScratches.Get().(*bodyScratch)
	defer bodyScratches.Put(scratch)
	scratch.document = m.document(id, s)
	scratch.withoutQC.Reset()
	if err := json.NewEncoder(&scratch.withoutQC).Encode(&scratch.document); err != nil {
		return nil, err
	}
	text := bytes.TrimSpace(scratch.withoutQC.Bytes())
	if s.committee == (common.Hash{}) {
		return bytes.Clone(text), nil
	}
	const key = `,"qc":` // no string contains this, because its quotes would be escaped
	if scratch.qcFile, err = b.appendQCFile(append(scratch.qcFile[:0], key...), s, qc); err != nil {
		return nil, err
	}
	before, after, _ := bytes.Cut(text, []byte(key+"null"))
	return bytes.Join([][]byte{before, after}, scratch.qcFile), nil
}

// document returns a message's body without the QC. Every later version must produce the same bytes for a stored message,
// so a new field may appear only if the snapshot has a value for it.
func (m *storedMessage) document(id fastpay.ID, s *storedOrder) Document {
	state, messageID := &m.snapshot, MessageID(id, m.Kind)
	txID, _, _ := strings.Cut(messageID, "-")
	d := Document{
		Schema: Schema, MessageID: messageID, Kind: m.Kind, TxID: txID,
		Payer: s.Payer.Hex(), Payee: s.Payee.Hex(), Asset: s.Asset.Hex(), Amount: s.Amount.Dec(), Note: state.Note.Hex(),
		Stage: state.Stage, Rule: s.Rule, Reason: s.Reason, Transfer: s.Transfer, NoteText: state.NoteText,
		Height: strconv.FormatUint(state.Height, 10), UnixMicros: strconv.FormatInt(m.At, 10),
		PaidUnixMicros: strconv.FormatInt(min(s.paidAt().UnixMicro(), m.At), 10),
	}
	if state.Request != nil {
		d.Request = state.Request.Document()
	}
	return d
}
