package tempo

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"
)

// Large responses share their memory, but a later one never changes a result.
func TestResultsOutliveTheirResponses(t *testing.T) {
	result := func(call int32) string {
		return `"` + strings.Repeat(strconv.Itoa(int(call)), 2*largeBody-int(call)) + `"`
	}
	var calls atomic.Int32
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		body := `{"jsonrpc":"2.0","id":1,"result":` + result(calls.Add(1)) + `}`
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		if _, err := fmt.Fprint(w, body); err != nil {
			t.Error(err)
		}
	})
	server := httptest.NewServer(handler)
	defer server.Close()
	for _, through := range []http.RoundTripper{server.Client().Transport, handlerTransport{handler}} {
		calls.Store(0)
		n := connectedNode(rpc.DialInProc(rpc.NewServer()))
		n.calls = newHTTPTransport(server.URL, through)
		c := newChain([]*node{n}, Options{})
		results := make([]json.RawMessage, 8)
		for i := range results {
			require.NoError(t, c.call(t.Context(), query{"any", nil, &results[i]}))
		}
		for i, got := range results {
			require.True(t, result(int32(i+1)) == string(got), "result %d has changed", i+1)
		}
		c.Close()
	}
}
