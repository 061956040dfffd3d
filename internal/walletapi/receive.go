package walletapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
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

// catchUpWait limits how long a request waits for the books after a start.
const catchUpWait = 10 * time.Second

// awaitBooks waits until the books have caught up with the chain once in this run. From then on they follow it, and the
// health conditions report any gap.
func (s *service) awaitBooks(ctx context.Context) error {
	if s.caughtUp.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpWait)
	defer cancel()
	if err := s.wallet.CatchUp(ctx); err != nil && !errors.Is(err, ErrPrunedBlocks) {
		return err
	}
	s.caughtUp.Store(true)
	return nil
}

// previousInvoice returns the invoice that a new one with a number would replace, or the zero value. If that can end,
// it first waits for the books, because unread payments would count toward the new invoice.
func (s *service) previousInvoice(ctx context.Context, number string) (api.Invoice, error) {
	doc, _, err := s.invoice(number, "")
	if errors.Is(err, ErrNoInvoice) {
		return api.Invoice{}, nil
	}
	if err != nil || doc.Expires == nil && !doc.Removed {
		return doc, err
	}
	if err := s.awaitBooks(ctx); err != nil {
		return doc, err
	}
	doc, _, err = s.invoice(number, "")
	return doc, err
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
		switch by := cmp.Or(q.Get("time"), via.orderTime); by {
		case "paid", "accepted":
			f.ByPayment = by == "paid"
		default:
			return nil, httpkit.BadRequestf("time %q must be paid or accepted", by)
		}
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

// order returns an order with its refunds.
func (s *service) order(id fastpay.ID) (doc api.Order, err error) {
	o, known, err := s.wallet.Orders().Show(id)
	if !known {
		return doc, cmp.Or(err, fmt.Errorf("%w: %s", orders.ErrUnknown, id))
	}
	doc = api.OrdersOf(s.server.File, o)[0]
	doc.Refunds, err = s.wallet.FindRefundsOf(id)
	return doc, err
}

func (s *service) showOrder(_ context.Context, _ *http.Request, id fastpay.ID) (any, error) {
	return s.order(id)
}

// assignOrder returns the handler that makes an order count toward the invoice in the request's body.
func (s *service) assignOrder(via frontEnd) httpkit.Handler {
	return control.WithID(func(ctx context.Context, r *http.Request, id fastpay.ID) (any, error) {
		var in api.AssignRequest
		if err := via.readBody(r, &in); err != nil {
			return nil, err
		}
		if err := s.wallet.AssignOrder(ctx, id, in.Number); err != nil {
			return nil, err
		}
		return s.order(id)
	})
}

func (s *service) unassignOrder(ctx context.Context, _ *http.Request, id fastpay.ID) (any, error) {
	if err := s.wallet.UnassignOrder(ctx, id); err != nil {
		return nil, err
	}
	return s.order(id)
}

// export streams the orders and refunds as CSV.
func (s *service) export(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	since, until, err := httpkit.ParsePeriod(q.Get("since"), q.Get("until"))
	if err != nil {
		return err
	}
	account, err := optionalAddress("payee", document.OrNull(q.Get("payee")))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	if err := s.wallet.ExportCSV(w, since, until, account, q.Get("decimal_comma") == "true"); err != nil {
		logger.Infow("an export of orders was interrupted", "error", err)
		panic(http.ErrAbortHandler) // breaks the connection, so that the reader knows that the file is incomplete
	}
	return nil
}
