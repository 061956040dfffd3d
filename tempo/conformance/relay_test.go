//go:build e2e

package conformance_test

import (
	"io"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// relay is a TCP proxy between a client and its chain, whose connections a test can cut.
type relay struct {
	listener net.Listener
	target   string
	running  sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	broken bool
	conns  map[net.Conn]bool
}

// newRelay returns a relay to a host and port.
func newRelay(t *testing.T, target string) *relay {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	r := &relay{listener: listener, target: target, conns: make(map[net.Conn]bool)}
	r.running.Go(r.accept)
	t.Cleanup(func() {
		r.cut()
		_ = listener.Close() // ends accept
		r.running.Wait()
	})
	return r
}

func (r *relay) address() string { return r.listener.Addr().String() }

// accept serves connections until the listener is closed.
func (r *relay) accept() {
	for {
		client, err := r.listener.Accept()
		if err != nil {
			return
		}
		node, err := net.Dial("tcp", r.target)
		if err != nil || !r.track(client, node) {
			_ = client.Close() // simulates a node that is down
			continue
		}
		r.running.Go(func() { r.pass(client, node) })
		r.running.Go(func() { r.pass(node, client) })
	}
}

// track records both sides of a connection. If the relay is cut, it closes the node's side and returns false.
func (r *relay) track(client, node net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.broken {
		_ = node.Close() // it was not used
		return false
	}
	r.conns[client], r.conns[node] = true, true
	return true
}

// pass forwards one direction until an end is closed, and closes both.
func (r *relay) pass(from, to net.Conn) {
	_, _ = io.Copy(to, from) // the reason does not matter
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, conn := range []net.Conn{from, to} {
		_ = conn.Close()
		delete(r.conns, conn)
	}
}

// cut closes all connections and rejects new ones.
func (r *relay) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.broken = true
	for conn := range r.conns {
		_ = conn.Close()
	}
}

// restore accepts connections again.
func (r *relay) restore() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.broken = false
}
