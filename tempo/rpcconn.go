package tempo

import (
	"context"
	"errors"

	"github.com/ethereum/go-ethereum/rpc"
)

var errClosed = errors.New("the chain client is closed")

// rpcConn is a connection to a node that is dialled on first use, so a node that is down at startup is an ordinary
// outage. After the first dial, go-ethereum's client reconnects automatically. It is safe for concurrent use.
type rpcConn struct {
	dial func(context.Context) (*rpc.Client, error)

	// lock holds one token, whose holder owns the fields below. Unlike a mutex, it lets a caller give up while another
	// one dials.
	lock   chan struct{}
	client *rpc.Client
	closed bool
}

// newRPCConn returns an unconnected rpcConn. dial may be nil if the caller sets client.
func newRPCConn(dial func(context.Context) (*rpc.Client, error)) *rpcConn {
	l := &rpcConn{dial: dial, lock: make(chan struct{}, 1)}
	l.lock <- struct{}{}
	return l
}

// get returns the client, dialling first if necessary.
func (l *rpcConn) get(ctx context.Context) (*rpc.Client, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-l.lock:
	}
	defer func() { l.lock <- struct{}{} }()
	if l.closed {
		return nil, errClosed
	}
	if l.client == nil {
		client, err := l.dial(ctx)
		if err != nil {
			return nil, err
		}
		l.client = client
	}
	return l.client, nil
}

// close closes the connection and cancels its requests. It waits for a dial in progress.
func (l *rpcConn) close() {
	<-l.lock
	defer func() { l.lock <- struct{}{} }()
	l.closed = true
	if l.client != nil {
		l.client.Close()
		l.client = nil
	}
}
