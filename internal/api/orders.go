package api

import (
	"strconv"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// Order is a payment to one of a client's accounts, as the client takes it.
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
	NoteText *string `json:"note_text"` // what the payer wrote; null if that has not come
	// Request is what the payment is for; null if its note is of no request, and while it
	// waits.
	Request *orders.RequestDocument `json:"request"`
	State   orders.State            `json:"state"`
	Stage   fastpay.Stage           `json:"stage"`
	// At is the stage that was asked of it, Rule the place of the rule that asked, from 1;
	// 0 if none fits.
	At     fastpay.Stage `json:"at"`
	Rule   int           `json:"rule"`
	Reason string        `json:"reason"`
	// Messages are what the payee's program is told of it, in order.
	Messages []OrderMessage `json:"messages"`
	// Transfer is there only if the order came as a transfer on the chain.
	Transfer *orders.Transfer `json:"transfer,omitempty"`
}

// OrderMessage is one message of an order. Attempts are those of this run that failed.
type OrderMessage struct {
	MessageID string      `json:"message_id"`
	Kind      orders.Kind `json:"kind"`
	Made      string      `json:"made_unix_micros"`
	Delivered *string     `json:"delivered_unix_micros"` // null while nobody has taken it
	Attempts  string      `json:"attempts"`
	Problem   *string     `json:"problem"` // why the last attempt failed; null if none did
}

// OrderSchema names the format of Order.
const OrderSchema = "allegro.order_state/v1"

// Orders are a client's orders: those that wait, then the others, the newest first.
type Orders struct {
	Schema     string  `json:"schema"`
	Orders     []Order `json:"orders"`
	NextCursor *string `json:"next_cursor"` // of the next page; null: the list ends
}

// OrdersSchema names the format of Orders.
const OrdersSchema = "allegro.orders/v1"

// RedeliverRequest asks a client to tell the messages that no receiver has taken.
type RedeliverRequest struct {
	Since string `json:"since"` // date from which they were made; empty: no bound
	Until string `json:"until"` // date before which they were
	Taken bool   `json:"taken"` // those that were taken too
}

// Redelivered says how many messages are on their way.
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
