package tempo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"

	"github.com/ethereum/go-ethereum/rpc"
)

// transport sends queries to a node. Implementations are safe for concurrent use.
type transport interface {
	// connect opens the connection before the first request, if the transport has one.
	connect(context.Context) error
	// roundTrip sends the queries in one request and fills in their responses. An error means that no response arrived.
	// The results may alias body, which the caller may pass to [releaseBody] when it has decoded them.
	roundTrip(ctx context.Context, queries []query, responses []response) (body []byte, err error)
	// close cancels pending requests and makes later ones fail.
	close()
}

// connect implements [transport].
func (l *rpcConn) connect(ctx context.Context) error {
	_, err := l.get(ctx)
	return err
}

// roundTrip implements [transport] with go-ethereum's client.
func (l *rpcConn) roundTrip(ctx context.Context, queries []query, responses []response) (body []byte, err error) {
	client, err := l.get(ctx)
	if err != nil {
		return nil, err
	}
	elems := make([]rpc.BatchElem, len(queries))
	for i, q := range queries {
		elems[i] = rpc.BatchElem{Method: q.method, Args: q.args, Result: &responses[i].result}
	}
	if len(elems) > 1 {
		err = client.BatchCallContext(ctx, elems)
	} else {
		elems[0].Error = client.CallContext(ctx, elems[0].Result, elems[0].Method, elems[0].Args...)
	}
	for i := range elems {
		responses[i].err = elems[i].Error
		if errors.Is(responses[i].err, rpc.ErrMissingBatchResponse) {
			responses[i].err = errMissingResult
		}
	}
	return nil, err
}

// classify converts a transport error into an error of this package. ctx is the caller's context, so that its
// cancellation is not mistaken for a slow node.
func classify(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if nodeErr, ok := errors.AsType[*nodeError](err); ok {
		return nodeErr
	}
	if nodeErr, ok := errors.AsType[rpc.Error](err); ok {
		out := &nodeError{code: nodeErr.ErrorCode(), message: nodeErr.Error()}
		if detail, ok := errors.AsType[rpc.DataError](err); ok {
			out.data = detail.ErrorData()
		}
		return out
	}
	if isInvalidResponse(err) {
		return fmt.Errorf("%w: %v", ErrBadAnswer, err)
	}
	// The URL in errors of net/http may contain an access token.
	if located, ok := errors.AsType[*url.Error](err); ok {
		err = located.Err
	}
	return fmt.Errorf("%w: %v", ErrUnreachable, err)
}

// isInvalidResponse reports whether err means that the node sent something other than a valid response.
func isInvalidResponse(err error) bool {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return false // the connection broke
	}
	_, syntax := errors.AsType[*json.SyntaxError](err)
	_, kind := errors.AsType[*json.UnmarshalTypeError](err)
	return syntax || kind || errors.Is(err, rpc.ErrNoResult) || errors.Is(err, errMissingResult) || errors.Is(err, errNotJSONRPC)
}
