package orders

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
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
func MessageID(id fastpay.ID, kind Kind) string { return fmt.Sprintf("%s-%s", id.Hex(), kind) }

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

func (b *Book) document(o *Order, kind Kind, qc *fastpay.QC, height uint64, now time.Time) Document {
	d := Document{
		Schema: Schema, MessageID: MessageID(o.ID, kind), Kind: kind, TxID: o.ID.Hex(),
		Payer: o.Payer.Hex(), Payee: o.Payee.Hex(), Asset: o.Asset.Hex(), Amount: o.Amount.Dec(), Note: o.Note.Hex(),
		Stage: o.Stage, Rule: o.Decision.Rule, Reason: o.Decision.Reason, Transfer: o.Transfer, NoteText: o.NoteText,
		Height: fmt.Sprint(height), UnixMicros: fmt.Sprint(now.UnixMicro()), PaidUnixMicros: fmt.Sprint(min(o.Time.UnixMicro(), now.UnixMicro())),
	}
	if o.Match != nil && !o.Match.Removed {
		d.Request = o.Match.Document()
	}
	if qc != nil {
		file := qc.File()
		d.QC = &file
	}
	return d
}

func (b *Book) newMessage(o *Order, kind Kind, qc *fastpay.QC, height uint64) (Message, error) {
	if err := b.addText(o); err != nil {
		return Message{}, err
	}
	now := b.cfg.Now()
	body, err := json.Marshal(b.document(o, kind, qc, height, now))
	if err != nil {
		return Message{}, fmt.Errorf("writing the message %s of order %s: %w", kind, o.ID, err)
	}
	return Message{Kind: kind, Body: body, At: now}, nil
}
