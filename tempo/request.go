package tempo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/go-faster/jx"
)

// maxBatch is the largest number of calls in one request. Nodes limit a batch to about 1,000 calls and its response to
// about 25 MB; 100 payment receipts stay far below both. Batches shrink for a node with lower limits.
const maxBatch = 100

// JSON-RPC error codes that the client distinguishes.
const (
	codeRevert        = 3      // eth_call: the execution reverted
	codeInvalid       = -32600 // JSON-RPC 2.0: invalid request
	codeUnknownMethod = -32601 // JSON-RPC 2.0
	codeTimeout       = -32002 // the request timed out on the node
	codeLimitExceeded = -32005 // EIP-1474: too many requests, or too large ones
)

// query is one JSON-RPC call. into receives its result, and is a [resultReader] or a pointer for json.Unmarshal. If
// into points to a pointer, a null result leaves that nil.
type query struct {
	method string
	args   []any
	into   any
}

// resultReader is a result that decodes itself from JSON. It must not retain the input.
type resultReader interface {
	read(*jx.Decoder) error
}

// response is the raw result or the error of one query.
type response struct {
	result json.RawMessage
	err    error
}

// nodeError is a JSON-RPC error object from the node. It matches ErrUnreachable if the node is overloaded, ErrBadAnswer
// if the node considers the request invalid, and ErrUnavailable otherwise. Some methods reclassify it.
type nodeError struct {
	code    int
	message string
	data    any // nil if the error object has no data
}

// kind returns the sentinel error that e matches.
func (e *nodeError) kind() error {
	switch e.code {
	case codeTimeout, codeLimitExceeded:
		return ErrUnreachable
	case codeInvalid:
		return ErrBadAnswer
	}
	return ErrUnavailable
}

// Error implements error.
func (e *nodeError) Error() string {
	return fmt.Sprintf("%v: node says %q (code %d)", e.kind(), e.message, e.code)
}

// Is matches the error's kind, and errUnsupported for an unknown method.
func (e *nodeError) Is(target error) bool {
	return target == e.kind() || target == errUnsupported && e.code == codeUnknownMethod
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
	limited, cancel := context.WithTimeout(ctx, c.opts.RequestTimeout)
	defer cancel()
	size := int(n.batch.Load())
	for {
		queries = queries[:min(len(queries), size)]
		responses := make([]response, len(queries))
		failed := n.calls.roundTrip(limited, queries, responses)
		if failed == nil && len(queries) > 1 && batchRejected(responses) {
			size = len(queries) / 2
			n.batch.Store(int32(size))
			continue
		}
		if failed == nil && len(queries) == size && size < maxBatch {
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
		return len(queries), errs
	}
}

// batchRejected reports whether the node rejected a batch for its size. Nodes signal this inconsistently: some respond
// to the first call only, others to none.
func batchRejected(responses []response) bool {
	return slices.ContainsFunc(responses, func(a response) bool { return errors.Is(a.err, errMissingResult) })
}

func decode(result json.RawMessage, into any) (err error) {
	switch into := into.(type) {
	case *json.RawMessage:
		*into = result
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
