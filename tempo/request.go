package tempo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-faster/jx"
)

// maxBatch is the largest number of calls in one request. Nodes limit a batch to about 1,000 calls and its response to
// about 25 MB; 100 payment receipts stay far below both. Batches shrink for a node with lower limits.
const maxBatch = 100

// query is one JSON-RPC call. into receives its result, and is a [resultReader], a [resultFunc] or a pointer for
// json.Unmarshal. If into points to a pointer, a null result leaves that nil.
type query struct {
	method string
	args   []any
	into   any
}

// resultReader is a result that decodes itself from JSON. It must not retain the input.
type resultReader interface {
	read(*jx.Decoder) error
}

// resultFunc processes the JSON of a result. It must not retain it.
type resultFunc func(json.RawMessage) error

// response is the raw result or the error of one query.
type response struct {
	result json.RawMessage
	err    error
}

var errMissingResult = errors.New("the node's response has no result for this call")

// call runs one query. Its error wraps a sentinel and includes the method name.
func (c *Chain) call(ctx context.Context, q query) error {
	return c.batch(ctx, []query{q})
}

// batch runs queries in as few requests as the node allows, each with its own timeout. It returns the error of the
// first query that failed, in which case all results are undefined.
func (c *Chain) batch(ctx context.Context, queries []query) error {
	for len(queries) > 0 {
		sent, errs := c.exchange(ctx, queries)
		if err := cmp.Or(errs...); err != nil {
			return err
		}
		queries = queries[sent:]
	}
	return nil
}

// batchEach is like batch, but returns one error for each query. Once the node is unreachable, the remaining queries
// fail without being sent.
func (c *Chain) batchEach(ctx context.Context, queries []query) []error {
	all := make([]error, 0, len(queries))
	for len(all) < len(queries) {
		_, errs := c.exchange(ctx, queries[len(all):])
		all = append(all, errs...)
		if last := errs[len(errs)-1]; ctx.Err() != nil || errors.Is(last, ErrUnreachable) {
			all = append(all, slices.Repeat([]error{last}, len(queries)-len(all))...)
		}
	}
	return all
}

// exchange sends as many queries as fit in one request to the active node, and records the result for failover. It
// returns the number of queries sent and one error for each.
func (c *Chain) exchange(ctx context.Context, queries []query) (int, []error) {
	n := c.failover.active()
	began := c.opts.Now()
	sent, errs := c.exchangeWith(ctx, n, queries)
	c.failover.record(n, began, cmp.Or(errs...))
	return sent, errs
}

// exchangeWith calls sendBatch after checking that the node is on the right chain.
func (c *Chain) exchangeWith(ctx context.Context, n *node, queries []query) (int, []error) {
	if err := c.identify(ctx, n); err != nil {
		return len(queries), slices.Repeat([]error{err}, len(queries))
	}
	return c.sendBatch(ctx, n, queries)
}

// sendBatch sends as many queries as the node accepts in one request.
func (c *Chain) sendBatch(ctx context.Context, n *node, queries []query) (int, []error) {
	size := int(n.batch.Load())
	for {
		queries = queries[:min(len(queries), size)]
		began := time.Now()
		responses, body, failed := n.send(ctx, queries, c.opts.RequestTimeout)
		overdue := len(queries) > 1 && errors.Is(failed, context.DeadlineExceeded) && ctx.Err() == nil && c.responds(ctx, n)
		switch {
		case overdue && n.hidesBatchErrors():
			n.growAfter.Store(c.opts.Now().Add(growthPause).Unix())
			fallthrough
		case len(queries) > 1 && failed == nil && batchRejected(ctx, responses):
			size = len(queries) / 2
			n.batch.Store(int32(size))
			continue
		case overdue: // the caller retries, possibly at a backup
			n.batch.Store(int32(size / 2))
		case failed == nil && len(queries) == size && size < maxBatch && c.leavesTime(time.Since(began)) && c.opts.Now().Unix() >= n.growAfter.Load():
			n.batch.Store(int32(size) + 1)
		}
		errs := make([]error, len(queries))
		for i, q := range queries {
			err := failed
			if err == nil {
				err = responses[i].err
			}
			if err == nil {
				err = decode(responses[i].result, q.into)
			} else {
				err = classify(ctx, err)
			}
			c.metrics.request(q.method, err)
			if err != nil {
				errs[i] = fmt.Errorf("%s: %w", q.method, err)
			}
		}
		releaseBody(body)
		return len(queries), errs
	}
}

// batchRejected reports whether the node rejected a batch for its size. Nodes signal this inconsistently: some respond
// to the first call only, others to none, and others return errors.
func batchRejected(ctx context.Context, responses []response) bool {
	return slices.ContainsFunc(responses, func(r response) bool {
		if r.err == nil {
			return false
		}
		nodeErr, stated := errors.AsType[*nodeError](classify(ctx, r.err))
		return errors.Is(r.err, errMissingResult) || stated && nodeErr.refusesBatch()
	})
}

// growthPause is the time for which batches do not grow after one was ignored, because each such batch costs a timeout.
const growthPause = time.Hour

// hidesBatchErrors reports whether a refused batch appears as a timeout, as it does on a WebSocket. A node's error for
// a whole batch has no id, and go-ethereum's client discards it.
func (n *node) hidesBatchErrors() bool {
	socket, ok := n.calls.(*rpcConn)
	return ok && socket.dial != nil
}

// leavesTime reports whether a request was so quick that a larger one is unlikely to time out.
func (c *Chain) leavesTime(took time.Duration) bool { return took < c.opts.RequestTimeout/2 }

// responds reports whether a node answers a trivial call promptly.
func (c *Chain) responds(ctx context.Context, n *node) bool {
	responses, _, err := n.send(ctx, []query{{method: "eth_chainId"}}, c.opts.RequestTimeout/5)
	return err == nil && responses[0].err == nil
}

func decode(result json.RawMessage, into any) (err error) {
	switch into := into.(type) {
	case resultFunc:
		err = into(result)
	case resultReader:
		err = into.read(jx.DecodeBytes(result))
	default:
		err = json.Unmarshal(result, into)
	}
	if err != nil {
		return fmt.Errorf("%w: %v", ErrBadAnswer, err)
	}
	return nil
}
