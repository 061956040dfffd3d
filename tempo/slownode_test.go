package tempo

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/rpc"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/wake"
)

// slowNode is a node that takes 2 ms for each block in the range of a query for logs and 80 ms for a receipt, and refuses nothing.
type slowNode struct {
	node      http.Handler
	hangs     bool // on every request
	abandoned int  // requests
}

func (s *slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	var call struct{ Params [1]logFilter }
	delay := time.Duration(bytes.Count(body, []byte("eth_getTransactionReceipt"))) * 80 * time.Millisecond
	if filter := &call.Params[0]; s.hangs {
		delay = time.Hour
	} else if json.Unmarshal(body, &call) == nil && filter.FromBlock != nil {
		delay = time.Duration(*filter.ToBlock-*filter.FromBlock+1) * 2 * time.Millisecond
	}
	if err := wake.Sleep(r.Context(), delay); err != nil {
		s.abandoned++
		return nil, err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	return handlerTransport{s.node}.RoundTrip(r)
}

func (s *slowNode) connect(t *testing.T, n *fakeNode) *Chain {
	s.node = n.server
	slow := connectedNode(rpc.DialInProc(n.server))
	slow.calls = newHTTPTransport("http://"+inProcess, s)
	c := newChain([]*node{slow}, Options{})
	t.Cleanup(c.Close)
	return c
}

func TestLogRangeShrinksAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, scan := newFakeNode(t), new(slowNode)
		n.extendBy(20_000)
		last := n.extend(paymentsFrom(account(1), 1)...).Number
		got, err := scan.connect(t, n).Outcomes(t.Context(), 1, last)
		require.NoError(t, err)
		requireOutcomes(t, n.outcomes(1, last), got)
		require.LessOrEqual(t, scan.abandoned, 3, "the range does not grow until it times out again")
	})
}

func TestBatchShrinksAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := drainedPayers(t, 1_000, 1)
		f, err := NewFollower(new(slowNode).connect(t, n), FollowerConfig{})
		require.NoError(t, err)
		_, err = f.poll(t.Context(), rpcHeader{})
		require.ErrorIs(t, err, ErrUnreachable)
		update, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		require.Len(t, update.Outcomes, 1_000)
	})
}

func TestLimitsOutlastAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := (&slowNode{hangs: true}).connect(t, newFakeNode(t))
		_, err := c.Outcomes(t.Context(), 1, 100)
		require.ErrorIs(t, err, ErrUnreachable)
		require.EqualValues(t, defaultLogRange, c.logRange())
		_, err = c.headersByTag(t.Context(), Latest, Finalized)
		require.ErrorIs(t, err, ErrUnreachable)
		require.EqualValues(t, maxBatch, c.failover.active().batch.Load())
	})
}

// Two payments revert: one long after its payer's outflow, and one at once.
func TestFollowerLeavesASlowSearchToItsCaller(t *testing.T) {
	for _, wait := range []time.Duration{0, 500 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			n, old := drainedPayers(t, 1, 1)
			n.extendBy(5_000)
			head := n.extend(
				payment{from: account(1), to: account(2), amount: 1, foreign: true},
				payment{from: common.Address{1}, to: account(2), amount: 9, reverts: true},
				payment{from: account(1), to: account(2), amount: 9, reverts: true},
			)
			n.finalize(head.Number)
			c := new(slowNode).connect(t, n)
			f, err := NewFollower(c, FollowerConfig{Start: head.Number, OutflowWait: wait})
			require.NoError(t, err)
			update, err := f.poll(t.Context(), rpcHeader{})
			require.NoError(t, err)
			slow, quick := update.Outcomes[0], update.Outcomes[1]
			require.Equal(t, wait > 0, slow.Partial)
			require.False(t, quick.Partial)
			require.Equal(t, foreignHash(n, head.Number, 0), quick.Outflow)

			queries := n.count("eth_getLogs")
			_, err = c.Account(t.Context(), head, token, slow.Sender, slow.NonceKey)
			require.NoError(t, err)
			require.Equal(t, queries, n.count("eth_getLogs"), "the lane's position needs no search")
			whole, err := c.OutcomeAt(t.Context(), head.Number, head.Hash, slow.Sender, slow.NonceKey, slow.Nonce)
			require.NoError(t, err)
			require.Equal(t, old[0], whole.Outflow)
		})
	}
}
