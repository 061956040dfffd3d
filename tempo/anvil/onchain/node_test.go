//go:build e2e

package onchain_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/stretchr/testify/require"
)

// node is a proxy between one validator and the chain. It can be killed and restarted, and can silently drop
// transactions.
type node struct {
	t       *testing.T
	address string
	proxy   *httputil.ReverseProxy

	mu       sync.Mutex // guards the fields below
	server   *http.Server
	done     chan error // result of the server
	sockets  map[net.Conn]bool
	swallows bool
	dropped  int // number of dropped transactions
}

// newNode starts a proxy to the chain at a URL for the duration of a test.
func newNode(t *testing.T, chain string) *node {
	t.Helper()
	target, err := url.Parse(chain)
	require.NoError(t, err)
	n := &node{t: t, address: "127.0.0.1:0", proxy: httputil.NewSingleHostReverseProxy(target)}
	n.proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	n.listen()
	t.Cleanup(n.kill)
	return n
}

func (n *node) url() string { return "http://" + n.address }

// listen starts listening, at the previous address if there is one.
func (n *node) listen() {
	n.t.Helper()
	listener, err := net.Listen("tcp", n.address)
	require.NoError(n.t, err)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.address, n.sockets, n.done = listener.Addr().String(), make(map[net.Conn]bool), make(chan error, 1)
	n.server = &http.Server{Handler: n, ConnState: n.track}
	go func(s *http.Server, done chan<- error) { done <- s.Serve(listener) }(n.server, n.done)
}

// track records WebSocket connections, which the server stops tracking.
func (n *node) track(c net.Conn, state http.ConnState) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if state == http.StateHijacked {
		n.sockets[c] = true
	}
}

// kill closes all connections and stops listening. It does nothing if the node is already down.
func (n *node) kill() {
	n.mu.Lock()
	server, sockets := n.server, n.sockets
	n.server, n.sockets = nil, nil
	n.mu.Unlock()
	if server == nil {
		return
	}
	require.NoError(n.t, server.Close())
	for c := range sockets {
		if err := c.Close(); !errors.Is(err, net.ErrClosed) {
			require.NoError(n.t, err)
		}
	}
	require.ErrorIs(n.t, <-n.done, http.ErrServerClosed)
}

// swallow sets whether the node acknowledges transactions with their hash and drops them.
func (n *node) swallow(on bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.swallows = on
}

// swallowed returns the number of dropped transactions.
func (n *node) swallowed() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dropped
}

// ServeHTTP implements [http.Handler].
func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		n.proxy.ServeHTTP(w, r)
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if answer := n.swallowRequest(body); answer != nil {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(answer) // fails only if the client has disconnected
		return
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	n.proxy.ServeHTTP(w, r)
}

// swallowRequest returns the response for a transaction that is dropped, and nil for any other request.
func (n *node) swallowRequest(body []byte) []byte {
	var request struct {
		ID     json.RawMessage `json:"id"`
		Method string          `json:"method"`
		Params []hexutil.Bytes `json:"params"`
	}
	if json.Unmarshal(body, &request) != nil || request.Method != "eth_sendRawTransaction" {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.swallows {
		return nil
	}
	n.dropped++
	answer, err := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": request.ID, "result": crypto.Keccak256Hash(request.Params[0])})
	if err != nil {
		panic(err) // the value contains only strings
	}
	return answer
}
