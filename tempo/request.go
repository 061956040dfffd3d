package tempo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// maxBatch is the number of queries put into one exchange. Nodes cap a batch
// at about a thousand queries and the answer at some 25 MB; a hundred receipts
// of payments stay far below both. A node that takes fewer is asked for fewer.
const maxBatch = 100

// JSON-RPC error codes that decide how a request goes on.
const (
	codeRevert        = 3      // eth_call: the execution reverted
	codeInvalid       = -32600 // JSON-RPC 2.0: the request is none
	codeUnknownMethod = -32601 // JSON-RPC 2.0
	codeTimeout       = -32002 // the node gave up on the request
	codeLimitExceeded = -32005 // EIP-1474: too many requests, or too large ones
)

// query is one JSON-RPC request and where its result goes: a [textReader], or a pointer
// that package json can fill. A null result leaves a pointer behind it nil.
type query struct {
	method string
	args   []any
	into   any
}

// textReader is a result that takes itself from the text of an answer. It keeps nothing
// of the text.
type resultReader interface {
	read(*wire.Cursor)
}

// answer is what came back for one query: the text of its result, or an error. Both are
// missing where the node said nothing about the query.
type response struct {
	result json.RawMessage
	err    error
}

// answerError is an error object that the node answered with. Its kind is
// ErrUnavailable, ErrUnreachable if the node only has no time, or ErrBadAnswer if it
// takes the request for none, unless the method gives it another meaning.
type nodeError struct {
	code    int
	message string
	data    any // of the error object, nil if it has none
}

// kind returns the sentinel for the error.
func (e *nodeError) kind() error {
	switch e.code {
	case codeTimeout, codeLimitExceeded:
		return ErrUnreachable
	case codeInvalid:
		return ErrBadAnswer
	}
	return ErrUnavailable
}

// Error tells what the node said.
func (e *nodeError) Error() string {
	return fmt.Sprintf("%v: node says %q (code %d)", e.kind(), e.message, e.code)
}

// Is makes errors.Is find the kind, and errUnsupported by the code.
func (e *nodeError) Is(target error) bool {
	return target == e.kind() || target == errUnsupported && e.code == codeUnknownMethod
}

// errNoAnswer means that the node answered, but not to this query.
var errMissingResult = errors.New("the node's response has no result for this call")

// call makes one request. Its error wraps a sentinel and names the method.
func (c *Chain) call(ctx context.Context, q query) error {
	return c.batch(ctx, []query{q})
}

// batch makes all queries in as few exchanges as the node allows, each with
// its own time limit, and returns the first error, by order of the queries. If
// it is not nil, nothing may be assumed about any result.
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

// each makes all queries like batch, and returns an error for each of them, nil where
// its result is there. Once the node gives no answer, the rest is not asked.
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

// exchange makes as many of the queries as fit one request to the node in use, and
// returns how many these are and an error for each of them.
func (c *Chain) exchange(ctx context.Context, queries []query) (int, []error) {
	n := c.failover.active()
	began := c.opts.Now()
	sent, errs := c.exchangeWith(ctx, n, queries)
	c.failover.record(n, began, cmp.Or(errs...))
	return sent, errs
}

// exchangeWith is exchange with a certain node, once that is known to be of the right
// chain.
func (c *Chain) exchangeWith(ctx context.Context, n *node, queries []query) (int, []error) {
	if err := c.identify(ctx, n); err != nil {
		return len(queries), slices.Repeat([]error{err}, len(queries))
	}
	return c.sendBatch(ctx, n, queries)
}

// ask makes as many of the queries as a node takes in one request.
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

// refused tells whether a node did not take a batch because it has too many queries. There
// is no rule how nodes say so: some answer the first query, some none at all.
func batchRejected(responses []response) bool {
	return slices.ContainsFunc(responses, func(a response) bool { return errors.Is(a.err, errMissingResult) })
}

// errText answers a result that is not what the method returns.
var errResultFormat = errors.New("the result has an unexpected format")

// decode fills into with a result.
func decode(result json.RawMessage, into any) error {
	switch into := into.(type) {
	case *json.RawMessage:
		*into = result
		return nil
	case resultReader:
		text := wire.NewCursor(result)
		if into.read(&text); !text.End() {
			return fmt.Errorf("%w: %w", ErrBadAnswer, errResultFormat)
		}
		return nil
	}
	if err := json.Unmarshal(result, into); err != nil {
		return fmt.Errorf("%w: %v", ErrBadAnswer, err)
	}
	return nil
}
