package walletapi

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/p2p/planner"
	"github.com/ethereum/go-ethereum/common"
)

// openAPI describes the HTTP API in OpenAPI 3.1.
//
//go:embed openapi.yaml
var openAPI []byte

const (
	basePath = "/api/v1"
	// defaultInvoiceLife is the default of expires_in_seconds. Only expired invoices are evicted, so a shop whose
	// invoices never expired would stop at MaxRequests.
	defaultInvoiceLife = 3_600
	// keyPrefix separates the idempotency keys of HTTP callers from those of payment requests and of Go programs.
	keyPrefix = "api "
)

// limits allows higher rates than an aggregator does, because all of a shop's customers come through one web server.
var limits = httpkit.Limits{
	Body: 64 << 10, Streams: 1_024, Requests: 1_000, Burst: 2_000, Writes: 200, WriteBurst: 400,
	Slow: 10 * time.Second, Request: 15 * time.Second,
}

var hints = httpkit.Hints{
	WrongHost:   "use localhost or an IP address, or list the name in api.hosts",
	WrongOrigin: "call this API from a server: a web page would reveal its token to every visitor",
	Busy:        "try again later, or share one stream among several readers",
	Deadline:    "repeat the request with the same key; allegro doctor shows what the wallet is waiting for",
	Internal:    "check the client's log",
}

var errNoKey = httpkit.BadRequestf("the header %s is missing: give each payment a unique key, so that a retry cannot pay twice", httpkit.KeyHeader)

// httpAPI serves the wallet's HTTP API.
type httpAPI struct {
	*service
	kit    *httpkit.Kit
	tokens home.Tokens
}

func newHTTPAPI(s *service) (h *httpAPI, err error) {
	h = &httpAPI{service: s}
	if h.tokens, err = s.server.Home.Tokens(); err != nil {
		return nil, err
	}
	cfg := httpkit.Config{Hosts: s.server.Home.Config().API.Hosts, Limits: limits, Hints: hints, Now: s.server.Peer.Now, Registerer: s.server.Registry}
	if h.kit, err = httpkit.New(cfg); err != nil {
		return nil, fmt.Errorf("api.hosts: %w", err)
	}
	return h, nil
}

func (h *httpAPI) serve(ctx context.Context, listener net.Listener) error {
	mux := http.NewServeMux()
	route := func(method, path string, need access, handle httpkit.Handler, parameters ...string) {
		timeout := limits.Request
		if slices.Contains(parameters, "wait") || strings.HasPrefix(path, "/vault/") {
			timeout += httpkit.MaxWait
		}
		mapped := func(ctx context.Context, r *http.Request) (any, error) {
			doc, err := handle(ctx, r)
			return doc, httpError(err)
		}
		mux.Handle(method+" "+basePath+path, h.require(need, h.kit.HandleWithin(timeout, httpkit.WithQuery(parameters, mapped))))
	}
	route("POST", "/invoices", invoiceAccess, h.postInvoice)
	route("GET", "/invoices", invoiceAccess, h.withBooks(h.listInvoices(viaHTTP)), "limit", "cursor", "since", "until", "state")
	route("GET", "/invoices/{number}", invoiceAccess, h.withBooks(h.showInvoice), "until")
	route("POST", "/invoices/{number}/refunds", payAccess, h.withBooks(h.withWait(h.postRefund)), "wait", "timeout_ms", "until")
	route("POST", "/payments", payAccess, h.withWait(h.postPayment), "wait", "timeout_ms")
	route("GET", "/payments/{id}", payAccess, h.withWait(h.findPayment), "wait", "timeout_ms")
	route("GET", "/payments/{id}/qc", payAccess, h.showQC, "wait", "timeout_ms")
	route("GET", "/payments", payAccess, h.listPayments, "limit", "cursor", "since", "until", "account", "stage")
	route("POST", "/vault/deposits", payAccess, h.postDeposit)
	route("POST", "/vault/withdrawals", payAccess, h.postWithdrawal)
	route("POST", "/vault/exits", payAccess, h.postExit)
	route("GET", "/balance", payAccess, h.showBalance, "account", "asset")
	route("GET", "/accounts", payAccess, h.listAccounts)
	route("POST", "/accounts", payAccess, h.postAccount)
	route("GET", "/daily-limit", payAccess, h.showLimit)
	route("GET", "/orders", payAccess, h.withBooks(h.listOrders(viaHTTP)), "limit", "cursor", "since", "until", "time", "state", "payee")
	route("GET", "/orders/{id}", payAccess, h.withBooks(control.WithID(h.showOrder)))
	route("POST", "/orders/{id}/refunds", payAccess, h.withBooks(h.withWait(h.postRefund)), "wait", "timeout_ms")
	route("POST", "/orders/{id}/invoice", payAccess, h.withBooks(h.assignOrder(viaHTTP)))
	route("DELETE", "/orders/{id}/invoice", payAccess, h.withBooks(control.WithID(h.unassignOrder)))
	mux.Handle("GET "+basePath+"/orders.csv", h.require(payAccess, h.kit.Bounded(http.HandlerFunc(h.serveExport))))
	mux.Handle("GET "+basePath+"/events", h.require(invoiceAccess, h.kit.Events(h.openFeed)))
	for _, at := range []string{"", basePath} {
		mux.Handle("GET "+at+"/openapi.yaml", h.kit.Bounded(httpkit.OpenAPIAt(at, openAPI)))
	}
	mux.Handle("/", h.kit.Handle(httpkit.Unknown(mux)))
	return h.kit.Serve(ctx, listener, mux)
}

// withBooks delays a handler until the books have caught up after the start.
func (h *httpAPI) withBooks(handle httpkit.Handler) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		if err := h.awaitBooks(ctx); err != nil {
			return nil, err
		}
		return handle(ctx, r)
	}
}

// serveExport exports the books, provided that they agree with the chain.
func (h *httpAPI) serveExport(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), catchUpWait)
	defer cancel()
	err := httpkit.CheckQuery(r, []string{"since", "until", "payee", "decimal_comma"})
	if err == nil {
		err = h.wallet.CatchUp(ctx)
	}
	if err == nil {
		err = h.export(w, r)
	}
	if err != nil {
		h.kit.WriteError(w, httpError(err))
	}
}

func (h *httpAPI) postInvoice(ctx context.Context, r *http.Request) (any, error) {
	in, now := requestInput{Life: defaultInvoiceLife}, h.server.Peer.Now()
	if err := httpkit.Read(r, &in); err != nil {
		return nil, err
	}
	if slices.Contains([]string{"", ".", "..", "/"}, in.Number) { // these cannot be a path segment
		return nil, httpkit.BadRequestf("number %q is invalid: use a text such as INV-7", in.Number)
	}
	request, err := h.newRequest(viaHTTP, &in, now)
	if err != nil {
		return nil, err
	}
	// A new invoice for an expired number must not hide the payments of the old one.
	if earlier, err := h.previousInvoice(ctx, in.Number); err != nil {
		return nil, err
	} else if len(earlier.Orders) > 0 {
		return nil, ErrNotePaid
	}
	if err := h.wallet.AddRequest(request, now); err != nil {
		return nil, err
	}
	doc, _, err := h.invoice(in.Number, "")
	return doc, err
}

func (h *httpAPI) showInvoice(_ context.Context, r *http.Request) (any, error) {
	doc, _, err := h.invoice(r.PathValue("number"), r.URL.Query().Get("until"))
	return doc, err
}

// paymentResponse has the fields that allegro pay prints.
type paymentResponse struct {
	document.Payment
	api.NoteDelivery
	Before *bool `json:"paid_before,omitempty"` // only in the response to a POST
}

// withWait responds with the payment that a handler makes or finds, after waiting for the stage in ?wait=. It checks the
// parameters and the limit on open requests first, so that neither can fail after money was sent.
func (h *httpAPI) withWait(handle func(context.Context, *http.Request) (id fastpay.ID, before bool, err error)) httpkit.Handler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		wait, err := httpkit.ParseWait(r, "certified", "included", "finalized")
		if err != nil {
			return nil, err
		}
		leave, err := h.kit.Enter(r)
		if err != nil {
			return nil, err
		}
		defer leave()
		id, before, err := handle(ctx, r)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		if wait > 0 {
			stage := fastpay.Stage(strings.ToUpper(r.URL.Query().Get("wait")))
			if _, err := h.wallet.Wait(ctx, id, stage); err != nil && ctx.Err() == nil {
				return nil, err
			}
		}
		var doc paymentResponse
		if !httpkit.IsRead(r.Method) {
			doc.Before = &before
		}
		if doc.Delivery, err = h.wallet.NoteDelivery(ctx, id); err == nil {
			doc.Payment, err = h.describe(id)
		}
		return doc, err
	}
}

func (h *httpAPI) findPayment(_ context.Context, r *http.Request) (id fastpay.ID, _ bool, err error) {
	if id, err = control.ParseID(r.PathValue("id")); err != nil {
		return id, false, err
	}
	if _, known := h.wallet.Replica().Record(id); !known {
		err = &httpkit.Error{Status: http.StatusNotFound, Code: httpkit.NotFound, Message: fmt.Sprintf("payment %s is not known to this wallet", id)}
	}
	return id, false, err
}

// showQC returns the QC file of a payment, after waiting as for the payment itself.
func (h *httpAPI) showQC(ctx context.Context, r *http.Request) (any, error) {
	if _, err := h.withWait(h.findPayment)(ctx, r); err != nil {
		return nil, err
	}
	id, _, err := h.findPayment(ctx, r)
	if err != nil {
		return nil, err
	}
	if rec, _ := h.wallet.Replica().Record(id); rec.QC != nil {
		return rec.QC.File(), nil
	}
	return nil, ErrNoQC
}

func (h *httpAPI) listPayments(_ context.Context, r *http.Request) (any, error) {
	p, err := httpkit.ParsePage(r)
	if err != nil {
		return nil, err
	}
	return h.server.Payments(r, p, httpkit.CursorOf)
}

func (h *httpAPI) postPayment(ctx context.Context, r *http.Request) (id fastpay.ID, before bool, err error) {
	in := payInput{parents: planner.Parents{Auto: true}}
	if err := httpkit.ReadWithoutNulls(r, &in); err != nil {
		return id, false, err
	}
	key, err := httpkit.IdempotencyKey(r)
	if err != nil {
		return id, false, err
	}
	if key != "" {
		in.key = keyPrefix + key
	}
	if in.Request == "" {
		if key == "" {
			return id, false, errNoKey
		}
		if _, err := optionalAddress("to", &in.To); err != nil { // also rejects the zero address
			return id, false, err
		}
	}
	return h.pay(ctx, viaHTTP, &in)
}

func (h *httpAPI) postRefund(ctx context.Context, r *http.Request) (id fastpay.ID, before bool, err error) {
	in := refundInput{number: r.PathValue("number"), until: r.URL.Query().Get("until")}
	if err := httpkit.ReadWithoutNulls(r, &in); err != nil {
		return id, false, err
	}
	if in.order, err = orderInPath(r); err != nil {
		return id, false, err
	}
	if in.key, err = httpkit.IdempotencyKey(r); in.key == "" {
		return id, false, cmp.Or(err, errNoKey)
	}
	return h.refund(ctx, viaHTTP, &in)
}

// dailyLimit shows how much the pay token may spend, in token units.
type dailyLimit struct {
	Schema string       `json:"schema"`
	Assets []assetLimit `json:"assets"`
}

type assetLimit struct {
	Asset    netfile.Address `json:"asset"`
	Symbol   string          `json:"symbol"`
	Decimals uint8           `json:"decimals"`
	Limit    string          `json:"limit"`
	Left     string          `json:"left"`
}

func (h *httpAPI) showLimit(context.Context, *http.Request) (any, error) {
	doc := dailyLimit{Schema: "allegro.daily_limit/v1"}
	for _, a := range h.server.File.Assets {
		limit, left, err := h.wallet.DailyLimit(common.Address(a.Address))
		if err != nil {
			return nil, err
		}
		doc.Assets = append(doc.Assets, assetLimit{a.Address, a.Symbol, a.Decimals, limit.Dec(), left.Dec()})
	}
	return doc, nil
}
