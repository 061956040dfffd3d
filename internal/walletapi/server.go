// Package walletapi is the HTTP API of a running client, for a shop's programs in any language: invoices,
// orders, payments, refunds and events. Package httpkit gives it the shapes of the aggregator's API, and
// its documents are those that commands print.
package walletapi

import (
	"context"
	_ "embed"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/client/orders"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/httpapi")

// openAPI describes every route, in OpenAPI 3.1.
//
//go:embed openapi.yaml
var openAPI []byte

// Config is what a Server needs.
type Config struct {
	Client     *client.Client
	File       *netfile.File
	Describe   Describer
	Tokens     home.Tokens
	Hosts      []string // names that are answered beside localhost and IP addresses
	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Describer makes the documents.
type Describer struct {
	Invoice      func(*client.Invoice) api.Invoice
	WholeInvoice func(*client.Invoice) api.Invoice // with its orders and refunds
	Order        func(*orders.Order) api.Order
	Payment      func(fastpay.ID) (doc document.Payment, known bool, err error)
}

// Server answers HTTP requests about one client.
type Server struct {
	cfg Config
	kit *httpkit.Kit
}

// limits have higher rates than an aggregator's, since all customers come through one web server.
var limits = httpkit.Limits{
	Body: 64 << 10, Streams: 1_024, Requests: 1_000, Burst: 2_000, Writes: 200, WriteBurst: 400,
	Slow: 10 * time.Second, Request: 15 * time.Second,
}

// New returns a server. Nothing listens yet.
func New(cfg Config) (*Server, error) {
	kit, err := httpkit.New(httpkit.Config{Hosts: cfg.Hosts, Limits: limits, Hints: hints, Now: cfg.Now, Registerer: cfg.Registerer})
	if err != nil {
		return nil, fmt.Errorf("api.hosts: %w", err)
	}
	return &Server{cfg, kit}, nil
}

// Serve answers on a listener until ctx ends, and closes it.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	return s.kit.Serve(ctx, listener, s.routes())
}

const base = "/api/v1"

func (s *Server) routes() *http.ServeMux {
	mux := http.NewServeMux()
	route := func(method, path string, need role, h httpkit.Handler, parameters ...string) {
		within := limits.Request
		if slices.Contains(parameters, "wait") {
			within += httpkit.MaxWait
		}
		mux.Handle(method+" "+base+path, s.only(need, s.kit.AnswerWithin(within, httpkit.Taking(parameters, h))))
	}
	route("POST", "/invoices", invoicer, s.makeInvoice)
	route("GET", "/invoices", invoicer, s.listInvoices, "limit", "cursor", "since", "until", "state")
	route("GET", "/invoices/{number}", invoicer, s.showInvoice, "until")
	route("POST", "/invoices/{number}/refunds", payer, s.waiting(s.refund), "wait", "timeout_ms", "until")
	route("POST", "/payments", payer, s.waiting(s.pay), "wait", "timeout_ms")
	route("GET", "/payments/{id}", payer, s.waiting(s.findPayment), "wait", "timeout_ms")
	route("GET", "/daily-limit", payer, s.showLimit)
	route("GET", "/orders", payer, s.listOrders, "limit", "cursor", "since", "until", "state", "payee")
	route("GET", "/orders/{id}", payer, s.showOrder)
	mux.Handle("GET "+base+"/events", s.only(invoicer, s.kit.Events(s.openFeed)))
	for _, at := range []string{"", base} {
		mux.Handle("GET "+at+"/openapi.yaml", s.kit.Bounded(httpkit.OpenAPIAt(at, openAPI)))
	}
	mux.Handle("/", s.kit.Answer(httpkit.Unknown(mux)))
	return mux
}
