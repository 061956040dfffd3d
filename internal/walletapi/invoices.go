package walletapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
)

// defaultLife is how long an invoice can be paid unless its maker says, in seconds. Only expired ones make
// room for others, so a shop whose invoices never expired would stop at [client.MaxRequests].
const defaultLife = 3_600

type invoiceRequest struct {
	Number string  `json:"number"`
	Amount string  `json:"amount"`
	Asset  string  `json:"asset"`
	Payee  *string `json:"payee"`
	Life   uint32  `json:"expires_in_seconds"` // 0: never
}

func (s *Server) makeInvoice(_ context.Context, r *http.Request) (any, error) {
	req := invoiceRequest{Life: defaultLife}
	if err := httpkit.Read(r, &req); err != nil {
		return nil, err
	}
	if slices.Contains([]string{"", ".", "..", "/"}, req.Number) { // no path could name it
		return nil, httpkit.BadRequestf("number %q: want a text like INV-7", req.Number)
	}
	asset, amount, err := s.money(req.Asset, &req.Amount)
	if err != nil {
		return nil, err
	}
	payee, err := optionalAddress("payee", req.Payee)
	if err != nil {
		return nil, err
	}
	wallet, now, expires := s.cfg.Client, s.cfg.Now(), uint64(0)
	if req.Life > 0 {
		expires = uint64(now.Unix()) + uint64(req.Life)
	}
	asked, err := wallet.NewRequestTo(cmp.Or(payee, wallet.Address()), asset, *amount, req.Number, expires)
	if err != nil {
		return nil, httpkit.BadRequestf("payee: this wallet does not use the account %s", payee)
	}
	if err := asked.Validate(); err != nil {
		return nil, httpkit.BadRequestf("%v", err)
	}
	// A shop that asks again after the expiry must not hide what was paid behind a new invoice.
	if earlier, err := wallet.Invoice(req.Number, time.Time{}); err != nil && !errors.Is(err, client.ErrNoInvoice) {
		return nil, err
	} else if len(earlier.Orders) > 0 {
		return nil, explain(client.ErrNotePaid)
	}
	if err := wallet.Requests().Add(asked, now); err != nil {
		return nil, explain(err)
	}
	inv, err := wallet.Invoice(req.Number, time.Time{})
	if err != nil {
		return nil, err
	}
	return s.cfg.Describe.WholeInvoice(&inv), nil
}

func (s *Server) listInvoices(_ context.Context, r *http.Request) (any, error) {
	p, err := httpkit.ParsePage(r)
	if err != nil {
		return nil, err
	}
	f := client.InvoiceFilter{Since: p.Since, Until: p.Until, Limit: p.Limit, Before: p.Before}
	if text := r.URL.Query().Get("state"); text != "" {
		if f.State, err = client.ParseInvoiceState(text); err != nil {
			return nil, httpkit.BadRequestf("%v", err)
		}
	}
	page, next, err := s.cfg.Client.Invoices(f)
	doc := api.Invoices{Schema: api.InvoicesSchema, Invoices: make([]api.Invoice, len(page)), NextCursor: httpkit.CursorOf(next)}
	for i := range page {
		doc.Invoices[i] = s.cfg.Describe.Invoice(&page[i])
	}
	return doc, err
}

func (s *Server) showInvoice(_ context.Context, r *http.Request) (any, error) {
	inv, err := s.invoice(r)
	if err != nil {
		return nil, err
	}
	return s.cfg.Describe.WholeInvoice(&inv), nil
}

// invoice finds the invoice that a path names.
func (s *Server) invoice(r *http.Request) (client.Invoice, error) {
	until, err := httpkit.ParseMoment(r, "until")
	if err != nil {
		return client.Invoice{}, err
	}
	inv, err := s.cfg.Client.Invoice(r.PathValue("number"), until)
	return inv, explain(err)
}
