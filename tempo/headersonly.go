package tempo

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
)

// headerMethods are the two JSON-RPC methods that return a header. The standard one also lists the hashes of the block's
// transactions, which take 690 KB for 10,000 of them. reth and go-ethereum have the other, but anvil and some providers do not.
type headerMethods struct{ block, header string }

var (
	byNumber = headerMethods{"eth_getBlockByNumber", "eth_getHeaderByNumber"}
	byHash   = headerMethods{"eth_getBlockByHash", "eth_getHeaderByHash"}
)

const (
	// maxListedBytes is the size of a block's list of transactions up to which only the standard methods are used.
	maxListedBytes = 16 << 10
	// probePause is the least time between two checks of a node's support for the other methods.
	probePause = 10 * time.Minute
)

// readHeaders reads a header for each tag, number or hash. The caller must check the results.
func readHeaders[Ref any](ctx context.Context, c *Chain, methods headerMethods, refs []Ref) ([]rpcHeader, error) {
	n, headers := c.failover.active(), make([]rpcHeader, len(refs))
	read := func(method string, options ...any) error {
		queries := make([]query, len(refs))
		for i, ref := range refs {
			queries[i] = query{method, append([]any{ref}, options...), &headers[i]}
		}
		return c.batch(ctx, queries)
	}
	if n.headersOnly.Load() {
		switch err := read(methods.header); {
		case err == nil && slices.ContainsFunc(headers, func(h rpcHeader) bool { return !h.complete }):
			// Only the standard method is trusted to report a missing block.
		case err == nil || ctx.Err() != nil:
			return headers, err
		default:
			// A proxy's refusal of the method can look like an outage, but a retry would double the wait in a real one.
			if n.headersOnly.Store(false); errors.Is(err, ErrUnreachable) {
				return nil, err
			}
		}
	}
	if err := read(methods.block, false); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(headers, func(h rpcHeader) bool { return h.large }); i >= 0 {
		c.probeHeaders(ctx, n, &headers[i])
	}
	return headers, nil
}

// probeHeaders sets headersOnly if a node returns a known header that way. A failure does not count for failover. The timeout is
// short, because the caller waits and a proxy may ignore the request.
func (c *Chain) probeHeaders(ctx context.Context, n *node, known *rpcHeader) {
	now := c.opts.Now()
	if after := n.probeAfter.Load(); now.Unix() < after || !n.probeAfter.CompareAndSwap(after, now.Add(probePause).Unix()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.opts.RequestTimeout/5)
	defer cancel()
	var h rpcHeader
	_, errs := c.exchangeWith(ctx, n, []query{{byNumber.header, []any{hexutil.Uint64(known.Number)}, &h}})
	n.headersOnly.Store(errs[0] == nil && h.Header == known.Header && h.bloom != nil)
}
