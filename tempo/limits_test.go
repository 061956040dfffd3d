package tempo

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"
)

// provider is a hosted node that is called without a socket.
type provider func(w http.ResponseWriter, body []byte)

func (p provider) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	w := httptest.NewRecorder()
	p(w, body)
	return w.Result(), err
}

func chainOver(calls transport) *Chain {
	n := &node{calls: calls, heads: newRPCConn(nil)}
	n.batch.Store(maxBatch)
	return newChain([]*node{n}, Options{})
}

func (p provider) chain() *Chain { return chainOver(newHTTPTransport("http://node.invalid", p)) }

func errorBody(code int, message string) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","id":null,"error":{"code":%d,"message":%q}}`, code, message)
}

func TestOnlyARefusedLogRangeIsHalved(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		halved bool
	}{
		{400, errorBody(-32600, "ask for 5 blocks at most"), true},
		{413, errorBody(-32614, "limited to a 5 block range"), true},
		{413, "<html>", true},
		{200, errorBody(-32005, "query returned more than 10000 results"), true},
		{200, errorBody(-32005, "project rate limit"), false},
		{200, errorBody(-32007, "100/second request limit reached"), false},
		{429, errorBody(429, "capacity"), false},
		{400, "<html>", false},
	} {
		chain := provider(func(w http.ResponseWriter, _ []byte) { http.Error(w, c.body, c.status) }).chain()
		_, refused, err := chain.logs(t.Context(), logFilter{}, 1, 100)
		require.Error(t, err)
		require.Equal(t, c.halved, refused && chain.logRange() == 50, "%+v", c)
	}
}

// A node may allow larger responses than the client. Repeating the same request would then never succeed.
func TestOversizedResponseShortensTheLogRange(t *testing.T) {
	chain := provider(func(w http.ResponseWriter, request []byte) {
		if !strings.Contains(string(request), `"toBlock":"0x19"`) {
			w.Header().Set("Content-Length", fmt.Sprint(maxMessage+1))
		}
		io.WriteString(w, `{"id":1,"result":[]}`)
	}).chain()
	_, last, err := chain.MemoPage(t.Context(), PathUSD, PathUSD, 1, 100)
	require.NoError(t, err)
	require.EqualValues(t, 0x19, last)
}

func TestRetryAfterIsHonoured(t *testing.T) {
	for _, header := range []string{"30", "Sat, 01 Jan 2000 00:00:30 GMT"} {
		synctest.Test(t, func(t *testing.T) {
			requests := 0
			c := provider(func(w http.ResponseWriter, _ []byte) {
				requests++
				w.Header().Set("Retry-After", header)
				w.WriteHeader(http.StatusTooManyRequests)
			}).chain()
			for range 31 {
				_, err := c.ChainID(t.Context())
				require.ErrorIs(t, err, ErrUnreachable)
				time.Sleep(time.Second)
			}
			require.Equal(t, 2, requests)
		})
	}
}

// answerSmallBatches responds as reth does with a limit of ten calls.
func answerSmallBatches(request []byte) string {
	var calls []json.RawMessage
	if json.Unmarshal(request, &calls) != nil {
		return strings.Replace(string(request), `"method"`, `"result"`, 1)
	}
	if len(calls) > 10 {
		return errorBody(-32010, "The batch request was too large")
	}
	return strings.ReplaceAll(string(request), `"method"`, `"result"`)
}

func TestBatchShrinksOnASocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go func() {
			var request json.RawMessage
			for d := json.NewDecoder(far); d.Decode(&request) == nil; {
				io.WriteString(far, answerSmallBatches(request))
			}
		}()
		c := chainOver(newRPCConn(func(ctx context.Context) (*rpc.Client, error) { return rpc.DialIO(ctx, near, near) }))
		defer c.Close()
		defer far.Close()
		queries := make([]query, 200)
		for i := range queries {
			queries[i] = query{"eth_chainId", nil, new(string)}
		}
		require.NoError(t, c.batch(t.Context(), queries))
		shrunk := time.Now()
		require.NoError(t, c.batch(t.Context(), queries))
		require.Equal(t, shrunk, time.Now(), "no further batch times out")
	})
}

func TestTemporaryErrorIsNotTakenForPruning(t *testing.T) {
	for body, pruned := range map[string]bool{
		errorBody(4444, "pruned history unavailable"):            true,
		errorBody(-32603, "internal error"):                      false,
		errorBody(-32000, "transaction indexing is in progress"): false,
		errorBody(-32012, "credits limited to 6000/sec"):         false,
	} {
		keeps, err := provider(func(w http.ResponseWriter, request []byte) {
			if strings.Contains(string(request), "Receipt") {
				io.WriteString(w, body)
			} else {
				fmt.Fprintf(w, `{"id":1,"result":{"transactions":[%q]}}`, oneHash)
			}
		}).chain().KeepsLogs(t.Context(), 1, 1)
		require.Equal(t, pruned, !keeps && err == nil, body)
	}
}
