package control

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// maxRequest limits a request body, in bytes.
const maxRequest = 64 << 10

// Mux routes the requests of the control socket.
type Mux struct{ http.ServeMux }

// JSON registers a handler whose result is sent as JSON. Its error is converted by [api.ErrorOf].
func (m *Mux) JSON(method, route string, h httpkit.Handler) {
	m.Stream(method, route, func(w http.ResponseWriter, r *http.Request) error {
		// The server inspects r.Body to handle "Expect: 100-continue", so the limit is set on a copy of r.
		limited := r.WithContext(r.Context())
		limited.Body = http.MaxBytesReader(w, r.Body, maxRequest)
		doc, err := h(r.Context(), limited)
		if err == nil {
			httpkit.WriteJSON(w, http.StatusOK, doc)
		}
		return err
	})
}

// Stream registers a handler that writes its own response. It may return an error only before it has written anything.
func (m *Mux) Stream(method, route string, h func(http.ResponseWriter, *http.Request) error) {
	m.HandleFunc(method+" "+route, func(w http.ResponseWriter, r *http.Request) {
		if err := h(w, r); err != nil {
			e := api.ErrorOf(err)
			httpkit.WriteJSON(w, e.Status, map[string]*api.Error{"error": e})
		}
	})
}

// monitoringRoutes returns the routes that are also served on metrics.listen.
func (s *Server) monitoringRoutes() *Mux {
	m := new(Mux)
	m.Handle("GET "+api.RouteMetrics, promhttp.HandlerFor(s.Registry, promhttp.HandlerOpts{Timeout: metricsTimeout, EnableOpenMetrics: true}))
	m.HandleFunc("GET "+api.RouteReady, s.serveReady)
	return m
}

// routes returns the routes of the control socket.
func (s *Server) routes() *Mux {
	m := s.monitoringRoutes()
	m.JSON("GET", api.RouteSelf, always(s.Self))
	m.JSON("GET", api.RouteHealth, always(func() document.Health { return document.HealthOf(s.Peer.Health.Conditions()) }))
	m.JSON("GET", api.RouteWait, WithTimeout(s.serveWait))
	m.JSON("GET", api.RouteSnapshot, s.serveSnapshot)
	m.JSON("GET", api.RoutePeers, s.servePeers)
	m.JSON("POST", api.RoutePeers, WithBody(s.serveConnect))
	m.JSON("DELETE", api.RoutePeer, s.serveDisconnect)
	m.JSON("POST", api.RoutePing, s.servePing)
	m.JSON("GET", api.RouteTopics, always(s.Describer.Topics))
	m.JSON("GET", api.RouteScores, always(s.Describer.Scores))
	m.JSON("GET", api.RouteCommittee, always(func() any { return s.Describer.Committee(s.Committee()) }))
	m.JSON("GET", api.RouteSuccession, always(s.succession))
	m.JSON("GET", api.RoutePayments, s.servePayments)
	m.JSON("GET", api.RoutePayment, WithID(s.servePayment))
	m.JSON("GET", api.RouteWhy, WithID(s.serveWhy))
	m.JSON("GET", api.RouteQC, WithID(s.serveQC))
	m.Stream("GET", api.RouteWatch, s.untilDrained(s.serveWatch))
	m.Stream("GET", api.RouteTail, s.untilDrained(s.serveTail))
	m.Stream("GET", api.RouteProfile, serveProfile)
	if s.role.Routes != nil {
		s.role.Routes(m)
	}
	m.JSON("", "/", s.serveUnknown())
	return m
}

// roleRoutes lists the routes that only one role serves.
var roleRoutes = map[p2p.Role][]string{
	p2p.RoleValidator: {api.RouteProposals, api.RouteApprove, api.RouteApproval},
	p2p.RoleClient: {
		api.RouteBalance, api.RouteFinal, api.RouteAccounts, api.RouteResume, "POST " + api.RoutePayments, api.RouteNote, api.RouteRequests, api.RouteRequest,
		api.RouteOrders, api.RouteOrder, api.RouteRedeliver, api.RouteExport, api.RouteInvoices, api.RouteInvoice, api.RouteRefunds,
		api.RouteCatchUp, api.RouteRefundExcess, api.RouteRefundOrder, api.RouteOrderInvoice,
	},
}

// serveUnknown returns the handler for requests that match no route. It names the required role if another role has
// the route.
func (s *Server) serveUnknown() httpkit.Handler {
	own, patterns, roles := s.Home.Config().Node.Role, http.NewServeMux(), make(map[string]p2p.Role)
	for role, routes := range roleRoutes {
		for _, route := range routes {
			patterns.Handle(route, http.NotFoundHandler())
			roles[route] = role
		}
	}
	return func(_ context.Context, r *http.Request) (any, error) {
		if _, route := patterns.Handler(r); roles[route] != "" && roles[route] != own {
			return nil, &api.Error{
				Status: http.StatusConflict, Code: api.CodeWrongRole, Hint: fmt.Sprintf("select the home directory of a %s with --home", roles[route]),
				Message: fmt.Sprintf("this command requires a %s, but %s has the role %s", roles[route], s.Home.Dir(), own),
			}
		}
		return nil, &api.Error{
			Status: http.StatusNotFound, Code: api.CodeNotFound,
			Message: fmt.Sprintf("the peer has no route %s %s: it may run another version than this command", r.Method, r.URL.Path),
		}
	}
}

// always adapts a function that needs no input and cannot fail.
func always[T any](describe func() T) httpkit.Handler {
	return func(context.Context, *http.Request) (any, error) { return describe(), nil }
}

// untilDrained makes an endless stream stop when [Server.Drain] is called.
func (s *Server) untilDrained(h func(http.ResponseWriter, *http.Request) error) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(s.draining, cancel)()
		return h(w, r.WithContext(ctx))
	}
}

// lineEncoder starts a response with one JSON value per line.
func lineEncoder(w http.ResponseWriter) (encoder *json.Encoder, flush func() error) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	encoder = json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder, http.NewResponseController(w).Flush
}
