package api

import "github.com/allegro-p2p/allegro/fastpay"

// Invoice is a payment request with its orders and refunds. Amounts are token units.
type Invoice struct {
	Schema   string   `json:"schema"`
	Number   string   `json:"number"` // the request's note
	State    string   `json:"state"`
	URI      string   `json:"uri"`
	Link     *string  `json:"link"` // checkout page; null unless client.page is set
	Payee    string   `json:"payee"`
	Asset    string   `json:"asset"`
	Symbol   *string  `json:"symbol"`
	Decimals *uint8   `json:"decimals"`
	Amount   string   `json:"amount"`
	Paid     string   `json:"paid"`
	Refunded string   `json:"refunded"`
	Open     string   `json:"open"`
	Excess   string   `json:"excess"` // paid beyond Amount and not refunded
	Made     string   `json:"made_unix_micros"`
	Expires  *string  `json:"expires"`          // chain seconds; null for no expiry
	Removed  bool     `json:"removed"`          // its request was removed
	Orders   []Order  `json:"orders,omitzero"`  // left out in lists
	Refunds  []Refund `json:"refunds,omitzero"` // left out in lists
}

// InvoiceSchema names the format of Invoice.
const InvoiceSchema = "allegro.invoice/v1"

// Invoices is a page of a client's invoices, newest first.
type Invoices struct {
	Schema     string    `json:"schema"`
	Invoices   []Invoice `json:"invoices"`
	NextCursor *string   `json:"next_cursor"` // null on the last page
}

// InvoicesSchema names the format of Invoices.
const InvoicesSchema = "allegro.invoices/v1"

// Refund is a payment that returns money that was paid for an invoice or with an order.
type Refund struct {
	TxID     string        `json:"tx_id"`
	Order    string        `json:"order_tx_id,omitempty"` // left out unless it refunds one order
	Key      *string       `json:"key"`
	Payer    string        `json:"payer"` // account that paid the invoice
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

// RefundRequest asks a client for a refund. Only Number is required, and only for the refund of an invoice.
type RefundRequest struct {
	Number string `json:"number"`
	Until  string `json:"until"`  // selects an invoice that was created before this date
	Payer  string `json:"payer"`  // address; defaults to the only payer
	To     string `json:"to"`     // address; defaults to the payer
	Asset  string `json:"asset"`  // address or symbol; defaults to the invoice's
	Amount string `json:"amount"` // tokens, such as 10.50; defaults to all that is left
	Key    string `json:"key"`
}

// AssignRequest names the invoice that an order is to count toward.
type AssignRequest struct {
	Number string `json:"number"`
}
