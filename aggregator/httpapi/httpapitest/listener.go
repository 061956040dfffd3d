// Package httpapitest connects clients to an [httpapi] server without sockets, for tests that use virtual time or
// thousands of connections.
package httpapitest

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// Listener accepts in-process connections from [Listener.Dial]. It is safe for concurrent use.
type Listener struct {
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

// NewListener returns an open listener.
func NewListener() *Listener {
	closed := make(chan struct{})
	return &Listener{conns: make(chan net.Conn), closed: closed, close: sync.OnceFunc(func() { close(closed) })}
}

// Accept waits for a connection. The error is [net.ErrClosed].
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close stops listening. Accepted connections stay open.
func (l *Listener) Close() error {
	l.close()
	return nil
}

// Addr returns a placeholder address.
func (l *Listener) Addr() net.Addr { return address("127.0.0.1:1") }

// Dial connects from a host:port address and returns once the listener has accepted. The connection is unbuffered, so a
// write blocks until the other end reads. The error is [net.ErrClosed] or ctx.Err().
func (l *Listener) Dial(ctx context.Context, from string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case l.conns <- conn{theirs, address(from)}:
		return ours, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Client returns an HTTP client with the source address from. It connects to the listener regardless of a URL's host.
func (l *Listener) Client(from string) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return l.Dial(ctx, from) },
	}}
}

// conn overrides a connection's remote address.
type conn struct {
	net.Conn
	from address
}

// RemoteAddr returns the address that was passed to Dial.
func (c conn) RemoteAddr() net.Addr { return c.from }

// address is a TCP address as text.
type address string

// Network implements [net.Addr].
func (address) Network() string { return "tcp" }

func (a address) String() string { return string(a) }
