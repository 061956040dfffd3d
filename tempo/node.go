package tempo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
)

// maxMessage is the largest accepted response in bytes. It is the default response limit of reth, on which Tempo's node
// is based.
const maxMessage = 160 << 20

// node holds the connections to one chain node.
type node struct {
	host  string    // for messages; the full URL may contain an access token
	calls transport // carries requests
	heads *rpcConn  // carries the head subscription; may be the same as calls

	// batch estimates how many calls the node accepts in one request. It is halved when the node rejects a batch or is
	// too slow for it, and grows when it answers one promptly.
	batch atomic.Int32
	// growAfter is the Unix time before which batch does not grow.
	growAfter atomic.Int64

	// logRange estimates how many blocks the node accepts in one eth_getLogs call. It adapts like batch.
	logRange atomic.Uint64

	// headersOnly is set while headers are requested without their blocks' transactions.
	headersOnly atomic.Bool
	// probeAfter is the Unix time before which the node's support for that is not checked again.
	probeAfter atomic.Int64

	// identified is set once the node is known to be on the same chain as the others.
	identified atomic.Bool
	// suspendedUntil is the Unix time until which other working nodes are preferred.
	suspendedUntil atomic.Int64
}

// newNode returns the node at rawURL without connecting to it. It subscribes to heads at announceURL or, if that is
// empty, by WebSocket at rawURL.
func newNode(rawURL, announceURL string) (*node, error) {
	target, err := url.Parse(rawURL)
	if err != nil || target.Host == "" {
		// The parser's error is omitted because it repeats the URL, which may contain a password or an access token.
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

// socketAt returns a WebSocket connection that is dialled on first use.
func socketAt(rawURL string) *rpcConn {
	return newRPCConn(func(ctx context.Context) (*rpc.Client, error) {
		return rpc.DialOptions(ctx, rawURL, rpc.WithWebsocketMessageSizeLimit(maxMessage))
	})
}

// connectedNode returns a node that uses an existing connection.
func connectedNode(client *rpc.Client) *node {
	l := newRPCConn(nil)
	l.client = client
	n := &node{host: "this process", calls: l, heads: l}
	n.batch.Store(maxBatch)
	return n
}

// send sends one request, like [transport.roundTrip].
func (n *node) send(ctx context.Context, queries []query, timeout time.Duration) (_ []response, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	responses := make([]response, len(queries))
	body, err = n.calls.roundTrip(ctx, queries, responses)
	return responses, body, err
}

func (n *node) close() {
	n.calls.close()
	if n.calls != transport(n.heads) {
		n.heads.close()
	}
}

// chainIdentity distinguishes one chain from another.
type chainIdentity struct {
	chainID uint64
	genesis common.Hash
}
