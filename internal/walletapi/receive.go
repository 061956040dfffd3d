package walletapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// requestInput is a new payment request as a front end received it. It is also the HTTP API's request body.
type requestInput struct {
	Number string  `json:"number"` // the request's note
	Amount string  `json:"amount"`
	Asset  string  `json:"asset"`
	Payee  *string `json:"payee"`
	Life   uint32  `json:"expires_in_seconds"` // 0 for no expiry
}

// newRequest builds and validates a payment request. It does not store it.
func (s *service) newRequest(via frontEnd, in *requestInput, now time.Time) (r request.Request, err error) {
	asset, amount, err := s.money(via, in.Asset, &in.Amount)
	if err != nil {
		return r, err
	}
	payee, err := s.ownAccount("payee", in.Payee)
	if err != nil {
		return r, err
	}
	var expires uint64
	if in.Life > 0 {
		expires = uint64(now.Unix()) + uint64(in.Life)
	}
	if r, err = s.wallet.NewRequestTo(payee, asset, *amount, in.Number, expires); err == nil {
		err = r.Validate()
	}
	return r, invalid(err)
}

// invoice returns the newest invoice with a number that was created before the optional date until.
func (s *service) invoice(number, until string) (doc api.Invoice, created time.Time, err error) {
	_, bound, err := httpkit.ParsePeriod("", until)
	if err != nil {
		return doc, created, err
	}
	return s.wallet.FindInvoice(number, bound)
}

func (s *service) listInvoices(via frontEnd) httpkit.Handler {
	return func(_ context.Context, r *http.Request) (any, error) {
		p, err := via.parsePage(r, "state")
		if err != nil {
			return nil, err
		}
		page, next, err := s.wallet.ListInvoices(p, r.URL.Query().Get("state"))
		return api.Invoices{Schema: api.InvoicesSchema, Invoices: page, NextCursor: via.cursor(next)}, err
	}
}

func (s *service) listOrders(via frontEnd) httpkit.Handler {
	return func(_ context.Context, r *http.Request) (any, error) {
		p, err := via.parsePage(r, "state", "payee")
		if err != nil {
			return nil, err
		}
		q, f := r.URL.Query(), orders.Filter{Since: p.Since, Until: p.Until, Limit: p.Limit, Before: p.Before}
		if f.Payee, err = optionalAddress("payee", document.OrNull(q.Get("payee"))); err != nil {
			return nil, err
		}
		if f.State, err = orders.ParseState(q.Get("state")); err != nil {
			return nil, invalid(err)
		}
		page, err := s.wallet.Orders().Page(f)
		return api.Orders{Schema: api.OrdersSchema, Orders: api.OrdersOf(s.server.File, page.Orders...), NextCursor: via.cursor(page.Next)}, err
	}
}

func (s *service) showOrder(_ context.Context, _ *http.Request, id fastpay.ID) (any, error) {
	o, known, err := s.wallet.Orders().Show(id)
	if !known {
		return nil, cmp.Or(err, fmt.Errorf("%w: %s", orders.ErrUnknown, id))
	}
	return api.OrdersOf(s.server.File, o)[0], nil
}
