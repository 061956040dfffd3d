// Package nodetest imitates the limits of hosted chain nodes in tests.
package nodetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
)

// LimitLogs returns a JSON-RPC proxy that refuses each eth_getLogs call with more than limit results.
func LimitLogs(node http.Handler, limit int) http.Handler { return logLimit{node, limit} }

type logLimit struct {
	node  http.Handler
	limit int
}

// ServeHTTP implements [http.Handler].
func (l logLimit) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err == nil {
		body, err = l.answer(r, body)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_, _ = w.Write(body) // the client notices a failure
}

// answer returns the response to a call or a batch of calls.
func (l logLimit) answer(r *http.Request, request []byte) (_ []byte, err error) {
	var batch []json.RawMessage
	if json.Unmarshal(request, &batch) != nil {
		return l.answerCall(r, request)
	}
	for i := range batch {
		if batch[i], err = l.answerCall(r, batch[i]); err != nil {
			return nil, err
		}
	}
	return json.Marshal(batch)
}

func (l logLimit) answerCall(r *http.Request, request []byte) ([]byte, error) {
	var call struct {
		ID     json.RawMessage
		Method string
	}
	if err := json.Unmarshal(request, &call); err != nil {
		return nil, err
	}
	r, response := r.Clone(r.Context()), httptest.NewRecorder()
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(request)), int64(len(request))
	r.Header.Del("Accept-Encoding")
	l.node.ServeHTTP(response, r)
	if call.Method == "eth_getLogs" && bytes.Count(response.Body.Bytes(), []byte(`"logIndex"`)) > l.limit {
		const refusal = `{"jsonrpc":"2.0","id":%s,"error":{"code":-32005,"message":"query returned more than %d results"}}`
		return fmt.Appendf(nil, refusal, call.ID, l.limit), nil
	}
	return response.Body.Bytes(), nil
}
