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

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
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

// HTTP requests have the same arguments as those that go-ethereum's client sends over a WebSocket.
func TestArgumentsEqualTheirStandardEncoding(t *testing.T) {
	filter := logFilter{Address: []common.Address{PathUSD}, Topics: [][]common.Hash{{TopicTransfer}, nil, {}, {{1}, {2}}}}
	for _, arg := range []any{
		filter.in(common.Hash{3}), filter.within(0, 9), logFilter{}, logFilter{Topics: [][]common.Hash{}}, hexutil.Bytes{1, 2}, Latest,
	} {
		want, err := json.Marshal(arg)
		require.NoError(t, err)
		got, err := appendArgument([]byte("["), arg)
		require.NoError(t, err)
		require.Equal(t, "["+string(want), string(got))
	}
}

// Splitting a response does not validate an array, so decoding must reject an invalid one.
func TestInvalidArrayInAResponse(t *testing.T) {
	_, _, logs := blockOfLogs(t, 200)
	invalid := strings.TrimSuffix(string(logs), "}]") + `,"unknown":tru}]`
	responses := make([]response, 2)
	require.NoError(t, readResponses([]byte(`[{"id":1,"result":`+invalid+`},{"id":2,"result":`+string(logs)+`}]`), responses))
	var list logList
	for _, into := range []any{resultFunc(list.decode), new(receipt), new(rpcHeader), new(json.RawMessage)} {
		require.ErrorIs(t, decode(responses[0].result, into), ErrBadAnswer, "%T", into)
	}
	require.NoError(t, decode(responses[1].result, resultFunc(list.decode)))
	require.Len(t, list, 400)

	// An array within an object, as in a receipt, is validated with the response.
	require.NoError(t, readResponses([]byte(`{"id":1,"result":{"logs":`+string(logs)+`}}`), responses[:1]))
	require.ErrorIs(t, readResponses([]byte(`{"id":1,"result":{"logs":`+invalid+`}}`), responses[:1]), errNotJSONRPC)
}
