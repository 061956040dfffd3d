package api

import "github.com/allegro-p2p/allegro/fastpay"

// Invoice is a payment request with its orders and refunds. Amounts are token units.
type Invoice struct {
	Schema   string   `json:"schema"`
	Number   string   `json:"number"` // the request's note
	State    string   `json:"state"`
	URI      string   `json:"uri"`
	Link     *string  `json:"link"` // of its page; null without client.page
	Payee    string   `json:"payee"`
	Asset    string   `json:"asset"`
	Symbol   *string  `json:"symbol"`
	Decimals *uint8   `json:"decimals"`
	Amount   string   `json:"amount"`
	Paid     string   `json:"paid"`
	Refunded string   `json:"refunded"`
	Open     string   `json:"open"`
	Made     string   `json:"made_unix_micros"`
	Expires  *string  `json:"expires"`          // chain seconds; null for never
	Removed  bool     `json:"removed"`          // no payment is tied to it any more
	Orders   []Order  `json:"orders,omitzero"`  // left out in lists
	Refunds  []Refund `json:"refunds,omitzero"` // the same
}

// InvoiceSchema names the format of Invoice.
const InvoiceSchema = "allegro.invoice/v1"

// Invoices are a client's invoices, the newest first.
type Invoices struct {
	Schema     string    `json:"schema"`
	Invoices   []Invoice `json:"invoices"`
	NextCursor *string   `json:"next_cursor"` // of the next page; null: the list ends
}

// InvoicesSchema names the format of Invoices.
const InvoicesSchema = "allegro.invoices/v1"

// Refund is a payment that gives back what was paid for an invoice.
type Refund struct {
	TxID     string        `json:"tx_id"`
	Key      *string       `json:"key"`
	Payer    string        `json:"payer"` // whose money it was
	To       string        `json:"to"`
	Asset    string        `json:"asset"`
	Symbol   *string       `json:"symbol"`
	Decimals *uint8        `json:"decimals"`
	Amount   string        `json:"amount"`        // token units
	Fee      string        `json:"fee,omitempty"` // token units, paid in addition; left out if zero
	State    string        `json:"state"`         // sent, final, conflicted or void
	Stage    fastpay.Stage `json:"stage"`
	Made     string        `json:"made_unix_micros"`
}

// RefundRequest asks a client for a refund. All but Number may be empty.
type RefundRequest struct {
	Number string `json:"number"`
	Until  string `json:"until"`  // date before which the invoice was made
	Payer  string `json:"payer"`  // address; empty: the only one
	To     string `json:"to"`     // address; empty: the payer
	Asset  string `json:"asset"`  // address or symbol; empty: the invoice's
	Amount string `json:"amount"` // tokens, such as 10.50; empty: all that is left
	Key    string `json:"key"`
}
