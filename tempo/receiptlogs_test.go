package tempo

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/nodetest"
)

// limitedFollower returns a follower of accounts 1 and 9 whose node returns at most limit logs.
func limitedFollower(t *testing.T, n *fakeNode, limit int) *Follower {
	c := NewInProcess(nodetest.LimitLogs(n.server, limit), rpc.DialInProc(n.server), Options{})
	t.Cleanup(c.Close)
	c.recent.add(account(1))
	c.recent.add(account(9))
	f, err := NewFollower(c, FollowerConfig{Tokens: []common.Address{token}, Scope: Readers, Start: 1})
	require.NoError(t, err)
	return f
}

// The limits refuse different queries of a batch. None of the others may be lost or applied twice.
func TestLogLimitDoesNotChangeAnUpdate(t *testing.T) {
	n := newFakeNode(t)
	for _, count := range []int{1, 6, 1, 3, 2} {
		n.finalize(n.extend(append(paymentsFrom(account(1), count), payment{from: account(2), to: account(1), amount: 1, reverts: count == 3})...).Number)
	}
	want, err := limitedFollower(t, n, 100).poll(t.Context(), rpcHeader{})
	require.NoError(t, err)
	require.Zero(t, n.count("eth_getBlockReceipts"))
	for limit := range 15 {
		got, err := limitedFollower(t, n, limit).poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		requireOutcomes(t, n.outcomes(1, 5), got.FinalOutcomes)
		require.ElementsMatch(t, want.Balances, got.Balances, "limit %d", limit)
	}
}

func TestWalletNarrowsBeforeItReadsReceipts(t *testing.T) {
	for name, c := range map[string]struct {
		own             int
		listed, receipt bool
	}{
		"few own payments":  {own: 1, listed: true},
		"many own payments": {own: 5, listed: true, receipt: true},
		"too many payers":   {own: 1, receipt: true},
	} {
		n := newFakeNode(t)
		f := limitedFollower(t, n, 4)
		f.Narrow(Narrowing{Senders: func(int) ([]common.Address, bool) { return nil, c.listed }})
		others := slices.Repeat([]payment{{from: account(3), to: account(4), amount: 1}}, 10)
		n.finalize(n.extend(append(paymentsFrom(account(1), c.own), others...)...).Number)
		_, err := f.poll(t.Context(), rpcHeader{})
		require.Error(t, err, name)
		u, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err, name)
		requireOutcomes(t, n.outcomes(1, 1)[:c.own], u.FinalOutcomes[:c.own])
		require.Equal(t, c.receipt, n.count("eth_getBlockReceipts") > 0, name)
	}
}

// refusingLogs returns a client of a node that answers eth_getLogs with an error, and eth_getBlockReceipts with a fixed body.
func refusingLogs(message, receipts string) *Chain {
	return provider(func(w http.ResponseWriter, request []byte) {
		if strings.Contains(string(request), "Receipts") {
			io.WriteString(w, receipts)
		} else {
			io.WriteString(w, errorBody(codeLimitExceeded, message))
		}
	}).chain()
}

func TestOnlyALimitOnResultsLeadsToReceipts(t *testing.T) {
	for message, want := range map[string]bool{
		"query returned more than 10000 results":       true,
		"Log response size exceeded":                   true,
		"logs matched by query exceeds limit of 10000": true,
		"rate limit: 10000 results a second":           false,
		"query timeout exceeded":                       false,
		"exceed max topics":                            false,
	} {
		_, _, err := refusingLogs(message, errorBody(codeUnknownMethod, "no such method")).logs(t.Context(), logFilter{}, 1, 1)
		require.ErrorContains(t, err, message)
		require.Equal(t, want, strings.Contains(err.Error(), "no such method"), message)
	}
}

func TestMissingReceiptsAreNotAnEmptyBlock(t *testing.T) {
	for _, receipts := range []string{`null`, `[]`, `[null]`, `[{}]`, `[{"logs":null}]`, `[{"logs":[]}]`, `[{"logs":[{}]}]`} {
		_, _, err := refusingLogs("too many logs", `{"id":1,"result":`+receipts+`}`).logs(t.Context(), logFilter{}, 1, 1)
		require.ErrorContains(t, err, ErrBadAnswer.Error(), receipts)
		require.False(t, IsAbsent(err))
	}
}
