package httpapi

import (
	"net/http"

	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// base is the path prefix of the API.
const base = "/api/v1"

// routes returns the API's routes, with the page as the fallback.
func (s *Server) routes() *http.ServeMux {
	mux := http.NewServeMux()
	get := func(path string, h httpkit.Handler, parameters ...string) {
		mux.Handle("GET "+base+path, s.kit.Handle(httpkit.WithQuery(parameters, h)))
	}

	mux.Handle("POST "+base+"/submit-raw-tx", s.kit.HandleWithin(s.cfg.Limits.Request+httpkit.MaxWait, httpkit.WithQuery([]string{"wait", "timeout_ms"}, s.serveSubmit)))
	get("/chain/head", s.serveHead)
	get("/chain/heads", s.serveHeads, "from", "limit")
	get("/tx/{hash}/status", s.serveStatus)
	mux.HandleFunc("POST "+base+"/demo/chained-flow", s.serveChainedFlow)
	get("/demo/accounts", s.serveDemoAccounts)
	get("/demo/take-back", s.serveTakeBack)

	mux.Handle("POST "+base+"/payments/prepare", s.kit.Handle(httpkit.WithQuery(nil, s.servePrepare)))
	get("/payments", s.servePayments, "limit", "cursor", "address", "stage", "since", "until", "hash", "block")
	get("/payments/{id}", s.servePayment)
	get("/payments/{id}/certificates", s.serveCertificates)
	get("/payments/{id}/qc", s.serveQC, "depth")
	get("/accounts/{address}", s.serveAccount)
	get("/accounts/{address}/received", s.serveReceived, "asset", "memo", "since")
	get("/accounts/{address}/invoice", s.serveInvoice, "asset", "amount", "note", "payment", "since", "expires")
	get("/committee", s.serveCommittee)
	get("/network", s.serveNetwork)
	get("/health", s.serveConditions)
	get("/p2p/self", s.serveSelf)
	get("/p2p/peers", s.servePeers)
	get("/p2p/topics", s.serveTopics)
	mux.Handle("GET "+base+"/events", s.kit.Events(s.openFeed))

	metrics := promhttp.HandlerFor(s.cfg.Gatherer, promhttp.HandlerOpts{Timeout: s.cfg.Limits.Request, EnableOpenMetrics: true})
	for _, at := range []string{"", base} {
		mux.Handle("GET "+at+"/healthz", s.kit.Handle(s.serveHealth))
		mux.Handle("GET "+at+"/readyz", s.kit.Handle(s.serveReady))
		mux.Handle("GET "+at+"/version", s.kit.Handle(s.serveVersion))
		mux.Handle("GET "+at+"/openapi.yaml", s.kit.Bounded(httpkit.OpenAPIAt(at, OpenAPI)))
		mux.Handle("GET "+at+"/metrics", s.kit.Bounded(metrics))
	}
	mux.Handle("/api/", s.kit.Handle(httpkit.Unknown(mux)))
	mux.Handle("/", s.pageHandler(mux))
	return mux
}

// pageHandler serves the page, if one is configured.
func (s *Server) pageHandler(mux *http.ServeMux) http.Handler {
	unknown := s.kit.Handle(httpkit.Unknown(mux))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.cfg.Page == nil || !httpkit.IsRead(r.Method) || len(httpkit.MethodsOf(mux, r)) > 0 {
			unknown.ServeHTTP(w, r)
			return
		}
		s.kit.Bounded(s.cfg.Page).ServeHTTP(w, r)
	})
}
