package tempo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/go-faster/jx"

	"github.com/allegro-p2p/allegro/tempo/internal/wire"
)

// httpTransport sends JSON-RPC requests over HTTP. go-ethereum's client scans and copies each response several times,
// which for the logs of a busy chain costs more than processing them.
type httpTransport struct {
	url     string
	client  *http.Client
	retryAt atomic.Pointer[time.Time] // from the last Retry-After header

	closing context.Context // its cancellation aborts pending requests
	stop    context.CancelFunc
}

func newHTTPTransport(url string, through http.RoundTripper) *httpTransport {
	p := &httpTransport{url: url, client: &http.Client{Transport: through}}
	p.closing, p.stop = context.WithCancel(context.Background())
	return p
}

// connect implements [transport]. It does nothing, because the first request opens the connection.
func (p *httpTransport) connect(context.Context) error { return nil }

// close implements [transport].
func (p *httpTransport) close() {
	p.stop()
	p.client.CloseIdleConnections()
}

// roundTrip implements [transport].
func (p *httpTransport) roundTrip(ctx context.Context, queries []query, responses []response) (body []byte, err error) {
	if p.closing.Err() != nil {
		return nil, errClosed
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.closing, cancel)()
	request, err := writeRequest(queries)
	if err != nil {
		return nil, err
	}
	if body, err = p.post(ctx, request); err != nil {
		return nil, err
	}
	return body, readResponses(body, responses)
}

// tooLarge stands for status 413 without a JSON-RPC error, as a proxy sends it.
const tooLarge = `{"error":{"code":-32005,"message":"the request is too large for the node"}}`

// oversized stands for a response beyond maxMessage, so that the caller splits its request as if the node had refused it.
const oversized = `{"error":{"code":-32005,"message":"response too large for this client"}}`

// maxRetryAfter keeps one wrong header from disabling a node for long.
const maxRetryAfter = 10 * time.Minute

// retryAfter parses a Retry-After header. It returns 0 if that is invalid.
func retryAfter(header string) (wait time.Duration) {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(header); err == nil {
		wait = time.Until(at)
	}
	return min(wait, maxRetryAfter)
}

// post sends a request and returns the response body.
func (p *httpTransport) post(ctx context.Context, request []byte) ([]byte, error) {
	if at := p.retryAt.Load(); at != nil && time.Now().Before(*at) {
		return nil, fmt.Errorf("it accepts no request for another %s", time.Until(*at).Round(time.Second))
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url, bytes.NewReader(request))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json")
	response, err := p.client.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := readBody(response)
	status := response.StatusCode
	if status/100 == 2 {
		return text, err
	}
	if wait := retryAfter(response.Header.Get("Retry-After")); wait > 0 {
		p.retryAt.Store(new(time.Now().Add(wait)))
	}
	// Providers report limits on ranges and batches as JSON-RPC errors with these statuses.
	limit := status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge || status == http.StatusUnprocessableEntity
	switch {
	case limit && jx.Valid(text) && bytes.Contains(text, []byte(`"jsonrpc"`)):
		return text, nil
	case status == http.StatusRequestEntityTooLarge:
		return []byte(tooLarge), nil
	}
	return nil, errors.New(response.Status) // the body is usually an HTML page
}

// spareBodies holds the memory of earlier responses of at least largeBody bytes, as *[]byte. The logs of a busy block take
// megabytes.
var spareBodies sync.Pool

const largeBody = 64 << 10

// newBody returns memory for a response of the given size. Its contents are undefined.
func newBody(size int) []byte {
	if size < largeBody {
		return make([]byte, size)
	}
	if spare, ok := spareBodies.Get().(*[]byte); ok && cap(*spare) >= size {
		return (*spare)[:size]
	}
	return make([]byte, size, size+size/4) // the next block may be larger
}

// releaseBody makes the memory of a response available to [newBody].
func releaseBody(body []byte) {
	if len(body) >= largeBody {
		spareBodies.Put(new(body))
	}
}

// readBody reads a response body completely, which allows the connection to be reused. It returns [oversized] for a body
// beyond maxMessage.
func readBody(response *http.Response) ([]byte, error) {
	if whole, ok := response.Body.(bufferedBody); ok {
		return whole.text, nil
	}
	if response.ContentLength > maxMessage {
		return []byte(oversized), nil
	}
	if response.ContentLength >= 0 {
		text := newBody(int(response.ContentLength))
		_, err := io.ReadFull(response.Body, text)
		return text, err
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMessage+1))
	if len(text) > maxMessage {
		return []byte(oversized), nil
	}
	return text, err
}

// usualCall is enough room for a call that submits a payment.
const usualCall = 1 << 10

// writeRequest encodes queries as a JSON-RPC request, or as a batch if there are several. Their ids start at 1.
func writeRequest(queries []query) ([]byte, error) {
	text := make([]byte, 0, len(queries)*usualCall)
	for i, q := range queries {
		text = append(text, `,{"jsonrpc":"2.0","id":`...)
		text = strconv.AppendInt(text, int64(1+i), 10)
		text = append(text, `,"method":"`...)
		text = append(text, q.method...)
		text = append(text, `","params":[`...)
		for j, arg := range q.args {
			if j > 0 {
				text = append(text, ',')
			}
			var err error
			if text, err = appendArgument(text, arg); err != nil {
				return nil, err
			}
		}
		text = append(text, "]}"...)
	}
	if len(queries) == 1 {
		return text[1:], nil
	}
	text[0] = '['
	return append(text, ']'), nil
}

// appendArgument appends an argument as JSON. Raw transactions and log filters make up most of the bytes sent.
func appendArgument(text []byte, arg any) ([]byte, error) {
	switch arg := arg.(type) {
	case hexutil.Bytes:
		return wire.AppendHex(text, arg), nil
	case logFilter:
		return arg.appendJSON(text)
	}
	written, err := json.Marshal(arg)
	return append(text, written...), err
}

var errNotJSONRPC = errors.New("the body is not a JSON-RPC response")

// readResponses parses a response body into one response for each query. The results alias text, and may be
// invalid JSON.
func readResponses(text []byte, responses []response) (err error) {
	for i := range responses {
		responses[i] = response{err: errMissingResult}
	}
	s := wire.NewScanner(text)
	read := func() error {
		id, r, err := readResponse(s)
		if len(responses) == 1 && r.result == nil {
			id = 1 // an error without an id refers to the whole request, and so to its only query
		}
		if id >= 1 && id <= uint64(len(responses)) {
			responses[id-1] = r
		}
		return err
	}
	switch {
	case len(responses) == 1:
		err = read()
	case s.At('{'): // an error for the whole batch
		var whole response
		_, whole, err = readResponse(s)
		if nodeErr, ok := errors.AsType[*nodeError](whole.err); ok && nodeErr.rateLimited() {
			return nodeErr
		}
	default:
		err = s.Array(func() error {
			if s.At('n') { // null
				_, err := s.Value()
				return err
			}
			return read()
		})
	}
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return io.ErrUnexpectedEOF
	case err != nil || !s.Done():
		return errNotJSONRPC
	}
	return nil
}

// readResponse parses one response. id is 0 if it is missing or not a number.
func readResponse(s *wire.Scanner) (id uint64, r response, err error) {
	r.err = rpc.ErrNoResult
	err = s.Object(func(key []byte, value jx.Raw) {
		switch {
		case string(key) == "id":
			id, _ = strconv.ParseUint(string(value), 10, 64)
		case string(key) == "result":
			r = response{result: json.RawMessage(value)}
		case string(key) == "error" && value.Type() != jx.Null:
			r = response{err: readError(value)}
		}
	})
	return id, r, err
}

// readError parses a JSON-RPC error object.
func readError(text []byte) error {
	var object struct {
		Code    int    `json:"code"`
		Message string `json:"message"`
		Data    any    `json:"data"`
	}
	if err := json.Unmarshal(text, &object); err != nil {
		return err
	}
	return &nodeError{code: object.Code, message: object.Message, data: object.Data}
}
