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
	Made     string   `json:"made_unix_micros"`
	Expires  *string  `json:"expires"`          // chain seconds; null for no expiry
	Removed  bool     `json:"removed"`          // payments are no longer matched to it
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

// Refund is a payment that returns money that was paid for an invoice.
type Refund struct {
	TxID     string        `json:"tx_id"`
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

// RefundRequest asks a client for a refund. Only Number is required.
type RefundRequest struct {
	Number string `json:"number"`
	Until  string `json:"until"`  // selects an invoice that was created before this date
	Payer  string `json:"payer"`  // address; defaults to the only payer
	To     string `json:"to"`     // address; defaults to the payer
	Asset  string `json:"asset"`  // address or symbol; defaults to the invoice's
	Amount string `json:"amount"` // tokens, such as 10.50; defaults to all that is left
	Key    string `json:"key"`
}
