package tempo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
)

// maxMessage is the largest message accepted on a WebSocket connection, in
// bytes: the largest answer that reth, Tempo's node, gives by default.
const maxMessage = 160 << 20

// node is one chain node with the connections to it.
type node struct {
	host  string    // for people: the URL itself may hold an access token
	calls transport // requests
	heads *rpcConn  // the subscription to new heads; may be the same as calls

	// batch is the number of queries that the node takes in one request, as far as is
	// known: it is halved when the node refuses a batch and grows with each that it takes.
	batch atomic.Int32

	// logRange is how many blocks the node takes in one question for logs, as far as is known: like batch, it
	// is halved when the node refuses and grows again.
	logRange atomic.Uint64

	// identified is set once the node has shown to be of the same chain as the
	// others.
	identified atomic.Bool
}

// newNode returns the node at rawURL, which announces new heads at announceURL; empty: by WebSocket at
// the same place. It does not connect yet.
func newNode(rawURL, announceURL string) (*node, error) {
	target, err := url.Parse(rawURL)
	if err != nil || target.Host == "" {
		// The parser's error is left out because it repeats the URL, which may
		// hold a password or an access token.
		return nil, errors.New("the node's URL is invalid: use a URL like http://127.0.0.1:8545")
	}
	heads := *target
	switch target.Scheme {
	case "http":
		heads.Scheme = "ws"
	case "https":
		heads.Scheme = "wss"
	case "ws", "wss":
	default:
		return nil, fmt.Errorf("the node's URL has the unsupported scheme %q: use http, https, ws or wss", target.Scheme)
	}
	notified := heads.String()
	if announceURL != "" {
		elsewhere, err := url.Parse(announceURL)
		if err != nil || elsewhere.Host == "" || elsewhere.Scheme != "ws" && elsewhere.Scheme != "wss" {
			return nil, errors.New("the URL for head subscriptions is invalid: use a URL like ws://127.0.0.1:8546")
		}
		notified = announceURL
	}
	n := &node{host: target.Host, heads: socketAt(notified)}
	n.batch.Store(maxBatch)
	switch {
	case heads.Scheme != target.Scheme:
		n.calls = newHTTPTransport(rawURL, http.DefaultTransport.(*http.Transport).Clone())
	case announceURL != "":
		n.calls = socketAt(rawURL)
	default:
		n.calls = n.heads
	}
	return n, nil
}

// socketAt returns a WebSocket connection, which is not open yet.
func socketAt(rawURL string) *rpcConn {
	return newRPCConn(func(ctx context.Context) (*rpc.Client, error) {
		return rpc.DialOptions(ctx, rawURL, rpc.WithWebsocketMessageSizeLimit(maxMessage))
	})
}

// connectedNode returns the node behind an existing connection.
func connectedNode(client *rpc.Client) *node {
	l := newRPCConn(nil)
	l.client = client
	n := &node{host: "this process", calls: l, heads: l}
	n.batch.Store(maxBatch)
	return n
}

// close ends the connections and with them every request under way.
func (n *node) close() {
	n.calls.close()
	if n.calls != transport(n.heads) {
		n.heads.close()
	}
}

// identity tells one chain from another.
type chainIdentity struct {
	chainID uint64
	genesis common.Hash
}
