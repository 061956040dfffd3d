package api

import (
	"strconv"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// Order is an incoming payment with its acceptance state.
type Order struct {
	Schema   string  `json:"schema"`
	TxID     string  `json:"tx_id"`
	Payer    string  `json:"payer"`
	Payee    string  `json:"payee"`
	Asset    string  `json:"asset"`
	Symbol   *string `json:"symbol"`
	Decimals *uint8  `json:"decimals"`
	Amount   string  `json:"amount"`    // token units
	NoteHash *string `json:"note_hash"` // null without a note
	NoteText *string `json:"note_text"` // the note or the transfer's memo; null if the text is unknown
	// Paid is the time of the payment's QC or block. It is null while the order is waiting.
	Paid *string `json:"paid_unix_micros"`
	// Request is the payment request that the order pays. It is null if the note matches none, and while the order is
	// waiting.
	Request *orders.RequestDocument `json:"request"`
	State   orders.State            `json:"state"`
	Stage   fastpay.Stage           `json:"stage"`
	// At is the stage that the policy requires. Rule is the number of the matching rule, starting at 1, or 0 if none
	// matches.
	At     fastpay.Stage `json:"at"`
	Rule   int           `json:"rule"`
	Reason string        `json:"reason"`
	// Messages lists the messages for the payee's program, in order.
	Messages []OrderMessage `json:"messages"`
	// Transfer is set only if the order arrived as an ordinary transfer.
	Transfer *orders.Transfer `json:"transfer,omitempty"`
	// Refunds lists the refunds of this one order. It is left out in lists.
	Refunds []Refund `json:"refunds,omitzero"`
}

// OrderMessage is one message about an order. Attempts counts the failed deliveries of this run.
type OrderMessage struct {
	MessageID string      `json:"message_id"`
	Kind      orders.Kind `json:"kind"`
	Made      string      `json:"made_unix_micros"`
	Delivered *string     `json:"delivered_unix_micros"` // null while it is undelivered
	Attempts  string      `json:"attempts"`
	Problem   *string     `json:"problem"` // error of the last failed attempt, or null
}

// OrderSchema names the format of Order.
const OrderSchema = "allegro.order_state/v1"

// Orders is a page of a client's orders: the waiting ones, then the others, newest first.
type Orders struct {
	Schema     string  `json:"schema"`
	Orders     []Order `json:"orders"`
	NextCursor *string `json:"next_cursor"` // null on the last page
}

// OrdersSchema names the format of Orders.
const OrdersSchema = "allegro.orders/v1"

// RedeliverRequest asks a client to send its undelivered messages again.
type RedeliverRequest struct {
	Since string `json:"since"` // optional earliest creation date
	Until string `json:"until"` // optional date before which they were created
	Taken bool   `json:"taken"` // include messages that were delivered
}

// Redelivered reports how many messages were queued.
type Redelivered struct {
	Schema   string `json:"schema"`
	Messages int    `json:"messages"`
}

// RedeliveredSchema names the format of Redelivered.
const RedeliveredSchema = "allegro.redelivered/v1"

// OrdersOf describes incoming orders. The result is never nil.
func OrdersOf(network *netfile.File, list ...orders.Order) []Order {
	docs := []Order{}
	for _, o := range list {
		doc := Order{
			Schema: OrderSchema, TxID: o.ID.Hex(), Payer: o.Payer.Hex(), Payee: o.Payee.Hex(), Asset: o.Asset.Hex(), Amount: o.Amount.Dec(),
			State: o.State, Stage: o.Stage, At: o.Decision.At, Rule: o.Decision.Rule, Reason: o.Decision.Reason, Messages: []OrderMessage{},
			Transfer: o.Transfer,
		}
		doc.Symbol, doc.Decimals = TokenOf(network, o.Asset)
		if o.Note != (common.Hash{}) {
			doc.NoteHash, doc.NoteText = new(o.Note.Hex()), document.OrNull(o.NoteText)
		}
		if !o.Time.IsZero() {
			doc.Paid = new(document.Micros(o.Time))
		}
		if o.Match != nil {
			doc.Request = o.Match.Document()
		}
		for _, m := range o.Messages {
			message := OrderMessage{
				MessageID: orders.MessageID(o.ID, m.Kind), Kind: m.Kind, Made: document.Micros(m.At),
				Attempts: strconv.Itoa(m.Attempts), Problem: document.OrNull(m.Problem),
			}
			if !m.Delivered.IsZero() {
				message.Delivered = new(document.Micros(m.Delivered))
			}
			doc.Messages = append(doc.Messages, message)
		}
		docs = append(docs, doc)
	}
	return docs
}

// TokenOf returns an asset's symbol and decimals, or nil for both if the network does not list it.
func TokenOf(network *netfile.File, asset common.Address) (symbol *string, decimals *uint8) {
	if a, ok := network.AssetByAddress(asset); ok {
		return &a.Symbol, &a.Decimals
	}
	return nil, nil
}
