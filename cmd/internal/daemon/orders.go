package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

// serveOrders lists a client's orders.
func (d *Daemon) serveOrders(_ context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	p, err := partOf(r, "state", "payee")
	if err != nil {
		return nil, err
	}
	var payee common.Address
	if text := r.URL.Query().Get("payee"); text != "" {
		if payee, err = parseAddress("payee", text); err != nil {
			return nil, err
		}
	}
	state, err := orders.ParseState(r.URL.Query().Get("state"))
	if err != nil {
		return nil, badRequest("%v", err)
	}
	page, err := d.client.Orders().Page(orders.Filter{State: state, Payee: payee, Since: p.since, Until: p.until, Limit: p.limit, Before: p.before})
	doc := api.Orders{Schema: api.OrdersSchema, Orders: []api.Order{}, NextCursor: cursorOf(page.Next)}
	for i := range page.Orders {
		doc.Orders = append(doc.Orders, d.orderDocument(&page.Orders[i]))
	}
	return doc, err
}

// serveOrder shows an order.
func (d *Daemon) serveOrder(_ context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return d.showOrder(id)
}

// serveRedeliver tells an order's messages again.
func (d *Daemon) serveRedeliver(_ context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	switch err := d.client.Orders().Redeliver(id); {
	case errors.Is(err, orders.ErrUnknown):
		return nil, unknownOrder(id)
	case errors.Is(err, orders.ErrNobody):
		return nil, &api.Error{Status: http.StatusConflict, Code: api.CodeUsage, Message: err.Error()}
	case err != nil:
		return nil, err
	}
	return d.showOrder(id)
}

// serveRedeliverAll tells messages of all orders again.
func (d *Daemon) serveRedeliverAll(ctx context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	var req api.RedeliverRequest
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		return nil, badRequest("reading the request: %v", err)
	}
	since, until, err := periodOf(req.Since, req.Until)
	if err != nil {
		return nil, err
	}
	n, err := d.client.Orders().RedeliverAll(ctx, orders.Redelivery{Since: since, Until: until, Taken: req.Taken})
	if errors.Is(err, orders.ErrNobody) {
		return nil, &api.Error{Status: http.StatusConflict, Code: api.CodeUsage, Message: err.Error()}
	}
	return api.Redelivered{Schema: api.RedeliveredSchema, Messages: n}, err
}

func (d *Daemon) showOrder(id fastpay.ID) (any, error) {
	o, known, err := d.client.Orders().Show(id)
	switch {
	case err != nil:
		return nil, err
	case !known:
		return nil, unknownOrder(id)
	}
	return d.orderDocument(&o), nil
}

// unknownOrder is the error about a payment that is no order here.
func unknownOrder(id fastpay.ID) error {
	return &api.Error{
		Status: http.StatusNotFound, Code: api.CodeNotFound,
		Message: fmt.Sprintf("no payment %s to this account is known here, or its details were let go", id),
		Hint:    "allegro orders list shows those that are kept, allegro tx show knows payments of others too",
	}
}

// orderDocument describes an order.
func (d *Daemon) orderDocument(o *orders.Order) api.Order {
	doc := api.Order{
		Schema: api.OrderSchema, TxID: o.ID.Hex(), Payer: o.Payer.Hex(), Payee: o.Payee.Hex(), Asset: o.Asset.Hex(), Amount: o.Amount.Dec(),
		State: o.State, Stage: o.Stage, At: o.Decision.At, Rule: o.Decision.Rule, Reason: o.Decision.Reason, Messages: []api.OrderMessage{},
		Transfer: o.Transfer,
	}
	if a, ok := d.File.AssetByAddress(o.Asset); ok {
		doc.Symbol, doc.Decimals = &a.Symbol, &a.Decimals
	}
	if o.Note != (common.Hash{}) {
		doc.NoteHash = document.OrNull(o.Note.Hex())
		doc.NoteText = document.OrNull(o.NoteText)
	}
	if o.Match != nil {
		doc.Request = o.Match.Document()
	}
	for _, m := range o.Messages {
		shown := api.OrderMessage{
			MessageID: orders.MessageID(o.ID, m.Kind), Kind: m.Kind, Made: document.Micros(m.At), Attempts: strconv.Itoa(m.Attempts),
		}
		if !m.Delivered.IsZero() {
			shown.Delivered = document.OrNull(document.Micros(m.Delivered))
		}
		if m.Problem != "" {
			shown.Problem = &m.Problem
		}
		doc.Messages = append(doc.Messages, shown)
	}
	return doc
}
