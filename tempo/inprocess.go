package tempo

import (
	"bytes"
	"io"
	"net/http"
	"strconv"

	"github.com/ethereum/go-ethereum/rpc"
)

// NewInProcess returns a client of a node in the same process, such as the embedded chain. handler serves the HTTP
// requests without a socket, and client carries the subscription to new heads. Close closes client. Requests for
// backups go to handler too. On a busy chain it uses less CPU than a client from [New].
func NewInProcess(handler http.Handler, client *rpc.Client, opts Options) *Chain {
	var all []*node
	for _, url := range append([]string{"http://" + inProcess}, opts.Backups...) {
		n := connectedNode(client)
		n.calls = newHTTPTransport(url, handlerTransport{handler})
		all = append(all, n)
	}
	return newChain(all, opts)
}

// inProcess is the host name in the URL of a node without a socket.
const inProcess = "in-process"

// handlerTransport passes HTTP requests directly to a handler.
type handlerTransport struct{ handler http.Handler }

// RoundTrip implements [http.RoundTripper].
func (d handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := &responseBuffer{header: make(http.Header), status: http.StatusOK}
	d.handler.ServeHTTP(w, r)
	return &http.Response{
		StatusCode: w.status, Status: http.StatusText(w.status), Header: w.header, Request: r,
		Body: bufferedBody{bytes.NewReader(w.text), w.text}, ContentLength: int64(len(w.text)),
	}, nil
}

// responseBuffer records a handler's response.
type responseBuffer struct {
	header http.Header
	status int
	text   []byte
}

// Header implements [http.ResponseWriter].
func (w *responseBuffer) Header() http.Header { return w.header }

// WriteHeader implements [http.ResponseWriter].
func (w *responseBuffer) WriteHeader(status int) { w.status = status }

// Write implements [http.ResponseWriter].
func (w *responseBuffer) Write(text []byte) (int, error) {
	if size, err := strconv.Atoi(w.header.Get("Content-Length")); w.text == nil && err == nil && size > len(text) {
		w.text = newBody(size)[:0]
	}
	w.text = append(w.text, text...)
	return len(text), nil
}

// bufferedBody is a response body that readBody can use without copying it.
type bufferedBody struct {
	io.Reader
	text []byte
}

// Close implements [io.Closer].
func (bufferedBody) Close() error { return nil }
