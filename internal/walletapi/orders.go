package walletapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func (s *Server) listOrders(_ context.Context, r *http.Request) (any, error) {
	p, err := httpkit.ParsePage(r)
	if err != nil {
		return nil, err
	}
	q, f := r.URL.Query(), orders.Filter{Since: p.Since, Until: p.Until, Limit: p.Limit, Before: p.Before}
	if f.Payee, err = optionalAddress("payee", document.OrNull(q.Get("payee"))); err != nil {
		return nil, err
	}
	if f.State, err = orders.ParseState(q.Get("state")); err != nil {
		return nil, httpkit.BadRequestf("%v", err)
	}
	page, err := s.cfg.Client.Orders().Page(f)
	doc := api.Orders{Schema: api.OrdersSchema, Orders: make([]api.Order, len(page.Orders)), NextCursor: httpkit.CursorOf(page.Next)}
	for i := range page.Orders {
		doc.Orders[i] = s.cfg.Describe.Order(&page.Orders[i])
	}
	return doc, err
}

func (s *Server) showOrder(_ context.Context, r *http.Request) (any, error) {
	id, err := idOf(r)
	if err != nil {
		return nil, err
	}
	o, known, err := s.cfg.Client.Orders().Show(id)
	if !known {
		return nil, cmp.Or(err, notFound("order", id))
	}
	return s.cfg.Describe.Order(&o), nil
}
