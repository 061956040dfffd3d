package devchain

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/ethereum/go-ethereum/rpc"

	"github.com/allegro-p2p/allegro/tempo"
)

// Limits of one request.
const (
	// maxRequestBytes is the largest HTTP body or WebSocket message. It fits a batch of 1,000 payments.
	maxRequestBytes = 2 << 20
	// maxBatchItems and maxBatchBytes bound a batch and its response. Real nodes have similar limits.
	maxBatchItems = 1_000
	maxBatchBytes = 25_000_000
)

// server is one JSON-RPC endpoint of the chain.
type server struct {
	chain     *Chain
	lane      *subBlock // nil unless this is a validator's node
	rpc       *rpc.Server
	websocket http.Handler

	// mu guards conns: the open WebSocket connections by remote address.
	mu    sync.Mutex
	conns map[string]net.Conn
}

// newServer returns the endpoint of the validator with the given lane, or an ordinary endpoint if lane is nil.
func newServer(c *Chain, lane *subBlock) (*server, error) {
	s := &server{chain: c, lane: lane, rpc: rpc.NewServer(), conns: make(map[string]net.Conn)}
	s.rpc.SetHTTPBodyLimit(maxRequestBytes)
	s.rpc.SetWebsocketReadLimit(maxRequestBytes)
	s.rpc.SetBatchLimits(maxBatchItems, maxBatchBytes)
	s.websocket = s.rpc.WebsocketHandler(nil) // accepts browsers only from localhost

	apis := map[string]any{
		"eth":   &ethAPI{chain: c, server: s},
		"net":   &netAPI{chain: c},
		"web3":  &web3API{},
		"tempo": &tempoAPI{chain: c},
	}
	if c.cfg.DevRPC {
		apis["evm"] = &evmAPI{chain: c}
		apis["anvil"] = &anvilAPI{chain: c}
	}
	for namespace, api := range apis {
		if err := s.rpc.RegisterName(namespace, api); err != nil {
			return nil, fmt.Errorf("devchain: registering JSON-RPC namespace %s: %w", namespace, err)
		}
	}
	return s, nil
}

// Client returns an in-process JSON-RPC client, with the same methods and subscriptions as over a socket. It works
// inside a testing/synctest bubble. The caller must close it.
func (c *Chain) Client() *rpc.Client { return rpc.DialInProc(c.server.rpc) }

// Dial returns an in-process [tempo.Chain]. On a busy chain it uses less CPU than one built on Client. The caller must
// close it.
func (c *Chain) Dial(opts tempo.Options) *tempo.Chain { return c.server.dial(opts) }

func (s *server) dial(opts tempo.Options) *tempo.Chain {
	return tempo.NewInProcess(http.HandlerFunc(s.serveHTTP), rpc.DialInProc(s.rpc), opts)
}

// Handler serves JSON-RPC over HTTP and WebSocket. Under ValidatorPath it acts as that validator's node, and on any
// other path as an ordinary node.
func (c *Chain) Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := c.server
		if digits, ok := strings.CutPrefix(r.URL.Path, validatorPath); ok {
			lane := c.laneOf(digits)
			if lane == nil {
				http.Error(w, fmt.Sprintf("%q is not a validator of this chain", digits), http.StatusNotFound)
				return
			}
			s = lane.server
		}
		s.serveHTTP(w, r)
	})
}

func (s *server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		if !s.serveFastPath(w, r) {
			s.rpc.ServeHTTP(w, r)
		}
		return
	}
	defer s.untrack(r.RemoteAddr)
	s.websocket.ServeHTTP(&trackingWriter{ResponseWriter: w, server: s, addr: r.RemoteAddr}, r)
}

// trackingWriter records the connection that a WebSocket hijacks, so that a slow subscriber can be disconnected.
type trackingWriter struct {
	http.ResponseWriter
	server *server
	addr   string
}

// Hijack implements [http.Hijacker].
func (w *trackingWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, rw, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err == nil {
		w.server.mu.Lock()
		w.server.conns[w.addr] = conn
		w.server.mu.Unlock()
	}
	return conn, rw, err
}

func (s *server) untrack(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, addr)
}

// disconnect closes the WebSocket connection of a request. An in-process client never blocks the server, so it is not
// disconnected.
func (s *server) disconnect(ctx context.Context) {
	addr := rpc.PeerInfoFromContext(ctx).RemoteAddr
	s.mu.Lock()
	defer s.mu.Unlock()
	if conn := s.conns[addr]; conn != nil {
		_ = conn.Close() // the connection is being abandoned, so an error does not matter
	}
}
