package tempo

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"
)

// replayed answers a repeated request from memory, so that a benchmark excludes the node's work.
func replayed(t testing.TB, node http.Handler) http.HandlerFunc {
	responses := make(map[string][]byte)
	return func(w http.ResponseWriter, r *http.Request) {
		request, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		response, known := responses[string(request)]
		if !known {
			recorder := httptest.NewRecorder()
			r.Body = io.NopCloser(bytes.NewReader(request))
			node.ServeHTTP(recorder, r)
			response = recorder.Body.Bytes()
			responses[string(request)] = response
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(response)))
		_, err = w.Write(response)
		require.NoError(t, err)
	}
}

// busyBlock returns a node whose first block has payments of distinct payers, and a function that reads this block while
// following as many accounts as possible.
func busyBlock(t testing.TB, count int) (*fakeNode, func() *Update) {
	address := func(i int) common.Address { return common.Address{1, byte(i), byte(i >> 8)} }
	payments := make([]payment, count)
	for i := range payments {
		payments[i] = payment{from: address(i), to: address(i + 1), amount: uint64(1 + i%7)}
	}
	n := newFakeNode(t)
	n.finalize(n.extend(payments...).Number)
	c := NewInProcess(replayed(t, n.server), rpc.DialInProc(n.server), Options{RequestTimeout: time.Hour})
	t.Cleanup(c.Close)
	for i := range maxRecentAccounts {
		c.recent.add(address(i))
	}
	f, err := NewFollower(c, FollowerConfig{Tokens: []common.Address{token}, Scope: Readers, Start: 1})
	require.NoError(t, err)
	return n, func() *Update {
		f.window = nil
		u, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		require.Len(t, u.FinalOutcomes, count)
		return u
	}
}

// The block needs several queries of each kind, and their results are decoded in parts.
func TestBlockWithManyPayers(t *testing.T) {
	const payments = maxFilterAccounts + 100
	n, read := busyBlock(t, payments)
	for _, u := range []*Update{read(), read()} { // the second read reuses the memory of the first
		requireOutcomes(t, n.outcomes(1, 1), u.FinalOutcomes)
		require.Len(t, u.Balances, payments+1)
		for _, c := range u.Balances {
			require.Equal(t, n.canonical[1].balance(c.Account), genesisBalance+c.In.Uint64()-c.Out.Uint64())
		}
	}
}

// Hashing an account allocates, so this budget shows that a block does not hash the followed accounts again.
func TestFollowedAccountsCauseNoAllocations(t *testing.T) {
	_, read := busyBlock(t, 10)
	require.Less(t, testing.AllocsPerRun(5, func() { read() }), float64(maxRecentAccounts))
}

// BenchmarkReadBlock measures the time in which a validator reads a block, up to Tempo's full size.
func BenchmarkReadBlock(b *testing.B) {
	for _, payments := range []int{10, 500, 10_000} {
		b.Run(fmt.Sprint("payments=", payments), func(b *testing.B) {
			_, read := busyBlock(b, payments)
			read()
			b.ReportAllocs()
			for b.Loop() {
				read()
			}
		})
	}
}
