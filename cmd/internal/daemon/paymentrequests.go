package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/request"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// serveAsk makes a payment request, which is durable before the caller sees it.
func (d *Daemon) serveAsk(_ context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	var req api.AskRequest
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		return nil, badRequest("reading the request: %v", err)
	}
	asset, err := d.asset(req.Asset)
	if err != nil {
		return nil, err
	}
	amount, err := netfile.ParseAmount(req.Amount, asset.Decimals)
	if err != nil {
		return nil, badRequest("%v", err)
	}
	life, err := strconv.ParseUint(req.Seconds, 10, 32)
	if err != nil {
		return nil, badRequest("seconds %q: want a whole number below 2^32", req.Seconds)
	}
	now, expires := d.opts.Now(), uint64(0)
	if life > 0 {
		expires = uint64(now.Unix()) + life
	}
	payee, err := d.ownAccount("payee", req.Payee)
	if err != nil {
		return nil, err
	}
	asked, err := d.client.NewRequestTo(payee, common.Address(asset.Address), amount, req.Note, expires)
	if err != nil {
		return nil, badRequest("%v", err)
	}
	if err := asked.Validate(); err != nil {
		return nil, badRequest("%v", err)
	}
	err = d.client.Requests().Add(asked, now)
	switch {
	case errors.Is(err, client.ErrNoNote), errors.Is(err, client.ErrNoteTaken), errors.Is(err, client.ErrTooManyRequests):
		return nil, &api.Error{
			Status: http.StatusConflict, Code: api.CodeUsage, Message: err.Error(),
			Hint: "allegro request list shows them, allegro request remove NOTE removes one",
		}
	case err != nil:
		return nil, err
	}
	kept, _ := d.client.Requests().ByNote(fastpay.NoteHash(req.Note))
	return d.requestDocument(&kept)
}

// serveRequests lists the payment requests that this client made. Without a limit it lists as many as
// can be open at once. Those that were removed are among them if all are asked for.
func (d *Daemon) serveRequests(_ context.Context, r *http.Request) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	p, err := partOf(r, "all")
	if err != nil {
		return nil, err
	}
	if r.URL.Query().Get("limit") == "" {
		p.limit = client.MaxRequests
	}
	page, next, err := d.client.Requests().Page(client.RequestFilter{Since: p.since, Until: p.until, Limit: p.limit, Before: p.before, Removed: r.URL.Query().Get("all") == "true"})
	if err != nil {
		return nil, err
	}
	doc := api.Requests{Schema: api.RequestsSchema, Requests: []api.PaymentRequest{}, NextCursor: cursorOf(next)}
	for i := range page {
		one, err := d.requestDocument(&page[i])
		if err != nil {
			return nil, err
		}
		doc.Requests = append(doc.Requests, one)
	}
	return doc, nil
}

// serveRequest shows a payment request.
func (d *Daemon) serveRequest(_ context.Context, r *http.Request) (any, error) {
	return d.requestOf(r, func(note common.Hash) (client.KeptRequest, bool, error) {
		kept, ok := d.client.Requests().ByNote(note)
		return kept, ok, nil
	})
}

// serveForget removes a payment request.
func (d *Daemon) serveForget(_ context.Context, r *http.Request) (any, error) {
	return d.requestOf(r, func(note common.Hash) (client.KeptRequest, bool, error) {
		kept, ok, err := d.client.Requests().Remove(note)
		kept.Removed = ok
		return kept, ok, err
	})
}

// requestOf answers with the payment request that a route names, which take finds.
func (d *Daemon) requestOf(r *http.Request, take func(note common.Hash) (client.KeptRequest, bool, error)) (any, error) {
	if d.client == nil {
		return nil, d.wrongRole("being paid is")
	}
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, badRequest("%q is no hash of a note: want 0x and 64 hex digits", r.PathValue("id"))
	}
	kept, ok, err := take(common.Hash(id))
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, &api.Error{
			Status: http.StatusNotFound, Code: api.CodeNotFound, Message: "no payment request with that note is kept here",
			Hint: "allegro request list shows those that are",
		}
	}
	return d.requestDocument(&kept)
}

// requestDocument describes a payment request.
func (d *Daemon) requestDocument(kept *client.KeptRequest) (api.PaymentRequest, error) {
	r := &kept.Request
	paid, err := d.client.Requests().Paid(kept)
	doc := api.PaymentRequest{
		Schema: api.PaymentRequestSchema, URI: r.String(), Network: r.Network.Hex(), Payee: r.Payee.Hex(), Asset: r.Asset.Hex(),
		Amount: r.Amount.Dec(), Paid: paid.Dec(), InFull: !paid.Lt(&r.Amount), Note: r.Note, NoteHash: fastpay.NoteHash(r.Note).Hex(), Expired: kept.Expired(d.opts.Now()),
		Removed: kept.Removed, Peers: document.List(r.Peers), Made: document.Micros(kept.Made), Link: d.linkOf(kept),
	}
	if a, ok := d.File.AssetByAddress(r.Asset); ok {
		doc.Symbol, doc.Decimals = &a.Symbol, &a.Decimals
	}
	if r.Expires > 0 {
		doc.Expires = document.Decimal(r.Expires)
	}
	return doc, err
}

// linkOf is the link to a request's page, nil if the config names no page.
func (d *Daemon) linkOf(kept *client.KeptRequest) *string {
	page := d.home.Config().Client.Page
	if page == "" {
		return nil
	}
	return new(kept.Link(page))
}

// orderOfRequest makes an order of what a payment request asks for.
func (d *Daemon) orderOfRequest(req *api.PayRequest) (client.Order, error) {
	if req.Payout {
		return client.Order{}, badRequest("a payment request is paid inside the vault: leave out payout")
	}
	if req.To != "" || req.Asset != "" || req.Amount != "" || req.Note != "" {
		return client.Order{}, badRequest("a payment request says by itself whom to pay what: leave out to, asset, amount and note")
	}
	asked, err := request.Parse(req.Request)
	if err != nil {
		return client.Order{}, badRequest("%v", err)
	}
	from, err := d.ownAccount("from", req.From)
	if err != nil {
		return client.Order{}, err
	}
	order, err := d.client.OrderFrom(from, &asked)
	if errors.Is(err, request.ErrOtherNetwork) {
		err = fmt.Errorf("%w (%s)", err, d.home.NetworkPath())
	}
	if err != nil {
		return client.Order{}, badRequest("%v", err)
	}
	order.Parents, err = parentsOf(req)
	return order, err
}
