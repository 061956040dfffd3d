package walletapi

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"errors"
	"net/http"
	"strconv"

	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
)

// socketAPI serves the wallet's routes of the control socket.
type socketAPI struct{ *service }

func (s socketAPI) routes(m *control.Mux) {
	route := func(method, path string, h httpkit.Handler) {
		m.JSON(method, path, func(ctx context.Context, r *http.Request) (any, error) {
			doc, err := h(ctx, r)
			return doc, socketError(err, s.server.File)
		})
	}
	route("GET", api.RouteBalance, control.WithTimeout(s.showBalance))
	route("GET", api.RouteFinal, control.WithTimeout(s.awaitChain))
	route("GET", api.RouteAccounts, func(context.Context, *http.Request) (any, error) { return s.accounts(), nil })
	route("POST", api.RouteAccounts, control.WithBody(s.useAccounts))
	route("POST", api.RouteResume, control.WithBody(s.resume))
	route("POST", api.RoutePayments, control.WithTimeout(control.WithBody(s.postPayment)))
	route("GET", api.RouteNote, control.WithTimeout(control.WithID(s.showNoteDelivery)))
	route("POST", api.RouteRefunds, s.postRefund(false))
	route("POST", api.RouteRefundExcess, s.postRefund(true))
	route("POST", api.RouteRefundOrder, s.postRefund(false))
	route("POST", api.RouteOrderInvoice, s.assignOrder(viaSocket))
	route("DELETE", api.RouteOrderInvoice, control.WithID(s.unassignOrder))
	route("GET", api.RouteCatchUp, control.WithTimeout(func(ctx context.Context, _ *http.Request) (any, error) {
		return struct{}{}, s.wallet.CatchUp(ctx)
	}))
	route("GET", api.RouteRequests, s.listRequests)
	route("POST", api.RouteRequests, control.WithBody(s.postRequest))
	route("GET", api.RouteRequest, s.showOrRemoveRequest)
	route("DELETE", api.RouteRequest, s.showOrRemoveRequest)
	route("GET", api.RouteInvoices, s.listInvoices(viaSocket))
	route("GET", api.RouteInvoice, s.showInvoice)
	route("GET", api.RouteOrders, s.listOrders(viaSocket))
	route("GET", api.RouteOrder, control.WithID(s.showOrder))
	route("POST", api.RouteRedeliver, control.WithID(s.redeliver))
	route("POST", api.RouteRedeliverAll, control.WithBody(s.redeliverAll))
	m.Stream("GET", api.RouteExport, s.export)
}

func (s socketAPI) showBalance(ctx context.Context, r *http.Request) (any, error) {
	owner, err := httpkit.ParseAddress("account", r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	doc, err := s.balance(ctx, owner, r.URL.Query().Get("asset"))
	return doc, s.server.ExplainTimeout(err, "the balance could not be read")
}

func (s socketAPI) awaitChain(ctx context.Context, _ *http.Request) (any, error) {
	return struct{}{}, s.server.ExplainTimeout(s.wallet.AwaitChain(ctx), "the peer has not processed the finalized block")
}

// useAccounts loads accounts that were added to the home directory after the client started.
func (s socketAPI) useAccounts(_ context.Context, req *api.UseAccount) (any, error) {
	if !s.server.Home.Config().UsesAllAccounts() && !req.Configured {
		return nil, httpkit.BadRequestf("this peer uses one account, because client.all_accounts was not set when it started")
	}
	var keys []*ecdsa.PrivateKey
	for _, account := range append([]netfile.Address{req.Account}, req.More...) {
		key, err := s.server.Keyring.Key(common.Address(account))
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	err := s.wallet.AddAccounts(keys...)
	return s.accounts(), invalid(err)
}

// resume lets an account pay again after its owner has stopped the other signer.
func (s socketAPI) resume(_ context.Context, req *api.ResumeRequest) (any, error) {
	account, err := s.ownAccount("account", document.OrNull(req.Account))
	if err != nil {
		return nil, err
	}
	doc := api.Resumed{Schema: api.ResumedSchema, Account: netfile.Address(account)}
	if id, found := s.wallet.Rival(account); found {
		doc.TxID = new(id.Hex())
	}
	return doc, s.wallet.Resume(account)
}

func (s socketAPI) postPayment(ctx context.Context, req *api.PayRequest) (any, error) {
	in := payInput{
		From: document.OrNull(req.From), To: req.To, Amount: document.OrNull(req.Amount), Asset: document.OrNull(req.Asset), Note: req.Note, Request: req.Request,
		parents: planner.Parents{Auto: req.Auto}, Payout: req.Payout, again: req.Again,
	}
	for _, text := range req.Parents {
		id, err := control.ParseID(text)
		if err != nil {
			return nil, err
		}
		in.parents.IDs = append(in.parents.IDs, id)
	}
	id, before, err := s.pay(ctx, viaSocket, &in)
	if err != nil {
		return nil, s.server.ExplainTimeout(err, "nothing was signed")
	}
	doc, err := s.describe(id)
	return api.Paid{Payment: doc, Before: before}, err
}

// postRefund returns the handler that refunds an invoice, or the order in the request's path.
func (s socketAPI) postRefund(excess bool) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		order, err := orderInPath(r)
		if err != nil {
			return nil, err
		}
		var req api.RefundRequest
		if err := control.ReadBody(r, &req); err != nil {
			return nil, err
		}
		return s.sendRefund(ctx, &refundInput{
			Amount: document.OrNull(req.Amount), Asset: document.OrNull(req.Asset), Payer: document.OrNull(req.Payer), To: document.OrNull(req.To),
			Excess: excess, number: req.Number, until: req.Until, order: order, key: req.Key,
		})
	}
}

func (s socketAPI) sendRefund(ctx context.Context, in *refundInput) (any, error) {
	id, before, err := s.refund(ctx, viaSocket, in)
	if err != nil {
		return nil, err
	}
	doc, known, err := s.server.Payment(id)
	if !known {
		return nil, cmp.Or(err, control.UnknownPayment(id)) // not errPruned, whose hint is about allegro pay
	}
	return api.Paid{Payment: doc, Before: before}, nil
}

func (s socketAPI) showNoteDelivery(ctx context.Context, _ *http.Request, id fastpay.ID) (any, error) {
	delivery, err := s.wallet.NoteDelivery(ctx, id)
	return api.NoteDelivery{Delivery: delivery}, err
}

// postRequest creates a payment request. It is on disk before the caller sees it.
func (s socketAPI) postRequest(ctx context.Context, req *api.AskRequest) (any, error) {
	life, err := strconv.ParseUint(req.Seconds, 10, 32)
	if err != nil {
		return nil, httpkit.BadRequestf("seconds %q must be a whole number below 2^32", req.Seconds)
	}
	in := requestInput{Number: req.Note, Amount: req.Amount, Asset: req.Asset, Payee: document.OrNull(req.Payee), Life: uint32(life)}
	now := s.server.Peer.Now()
	r, err := s.newRequest(viaSocket, &in, now)
	if err == nil {
		_, err = s.previousInvoice(ctx, in.Number)
	}
	if err == nil {
		err = s.wallet.AddRequest(r, now)
	}
	if err != nil {
		return nil, err
	}
	return s.findRequest(fastpay.NoteHash(req.Note), false)
}

// listRequests lists payment requests. Without ?limit= the page is large enough for all open ones.
func (s socketAPI) listRequests(_ context.Context, r *http.Request) (any, error) {
	p, err := control.ParsePage(r, "all")
	if err != nil {
		return nil, err
	}
	if r.URL.Query().Get("limit") == "" {
		p.Limit = MaxRequests
	}
	page, next, err := s.wallet.ListRequests(p, r.URL.Query().Get("all") == "true")
	return api.Requests{Schema: api.RequestsSchema, Requests: page, NextCursor: control.CursorOf(next)}, err
}

func (s socketAPI) showOrRemoveRequest(_ context.Context, r *http.Request) (any, error) {
	note, err := httpkit.ParseHash("note hash", r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return s.findRequest(note, r.Method == http.MethodDelete)
}

func (s socketAPI) findRequest(note common.Hash, remove bool) (any, error) {
	doc, ok, err := s.wallet.FindRequest(note, remove)
	if err == nil && !ok {
		err = errNoRequest
	}
	return doc, err
}

func (s socketAPI) showInvoice(_ context.Context, r *http.Request) (any, error) {
	doc, _, err := s.invoice(r.URL.Query().Get("number"), r.URL.Query().Get("until"))
	return doc, err
}

// redeliver sends the messages of one order again.
func (s socketAPI) redeliver(ctx context.Context, r *http.Request, id fastpay.ID) (any, error) {
	if err := s.wallet.Orders().Redeliver(id); err != nil && !errors.Is(err, orders.ErrUnknown) {
		return nil, err
	}
	return s.showOrder(ctx, r, id) // also reports an unknown order
}

// redeliverAll sends the messages of a period again.
func (s socketAPI) redeliverAll(ctx context.Context, req *api.RedeliverRequest) (any, error) {
	since, until, err := httpkit.ParsePeriod(req.Since, req.Until)
	if err != nil {
		return nil, err
	}
	n, err := s.wallet.Orders().RedeliverAll(ctx, orders.Redelivery{Since: since, Until: until, Taken: req.Taken})
	return api.Redelivered{Schema: api.RedeliveredSchema, Messages: n}, err
}
