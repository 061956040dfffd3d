package received

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// node is a chain with two blocks a second. Every nonce key except 0 belongs to a lane.
type node struct {
	transfers []tempo.Received
	pruned    bool
	asked     func(first, last uint64) error
}

func block(number uint64) fastpay.Block {
	return fastpay.Block{Number: number, Time: number / 2, Hash: uint256.NewInt(number).Bytes32()}
}

func transfer(number, amount, nonceKey uint64) tempo.Received {
	return tempo.Received{Block: tempo.Header(block(number)), Amount: *uint256.NewInt(amount), NonceKey: *uint256.NewInt(nonceKey)}
}

func sum(finalized, included uint64, complete bool) Sum {
	return Sum{*uint256.NewInt(finalized), *uint256.NewInt(included), complete}
}

func (n *node) HeaderByNumber(_ context.Context, number uint64) (tempo.Header, error) {
	return tempo.Header(block(number)), nil
}

func (n *node) KeepsLogs(context.Context, uint64, uint64) (bool, error) { return !n.pruned, nil }

func (n *node) LaneOf(_ common.Address, nonceKey uint256.Int) (fastpay.Lane, bool) {
	return fastpay.Lane{}, !nonceKey.IsZero()
}

func (n *node) Received(_ context.Context, f tempo.ReceivedFilter) (found []tempo.Received, err error) {
	for _, r := range n.transfers {
		if f.First <= r.Block.Number && r.Block.Number <= f.Last {
			found = append(found, r)
		}
	}
	return found, n.asked(f.First, f.Last)
}

func TestFinalBlocksAreReadOnce(t *testing.T) {
	var read [][2]uint64
	n := &node{
		transfers: []tempo.Received{transfer(99, 32, 0), transfer(100, 1, 0), transfer(100, 2, 0), transfer(101, 4, 7), transfer(5001, 8, 0), transfer(5002, 16, 0)},
		asked:     func(first, last uint64) error { read = append(read, [2]uint64{first, last}); return nil },
	}
	c, err := NewCounter(n, n)
	require.NoError(t, err)
	ask := func(since, finalized uint64, latest fastpay.Block) Sum {
		got, err := c.Sum(t.Context(), Query{Since: since, Least: *uint256.NewInt(2)}, block(finalized), latest)
		require.NoError(t, err)
		return got
	}
	for range 2 {
		require.Equal(t, sum(2, 24, true), ask(50, 5000, block(5002)))
	}
	require.Equal(t, sum(10, 16, true), ask(50, 5001, block(5002)))
	require.Equal(t, [][2]uint64{{100, 5000}, {5001, 5002}, {5001, 5001}, {5002, 5002}}, read)
	require.Equal(t, sum(0, 16, true), ask(2501, 5000, block(5002)), "a time that no final block has yet")

	n.transfers = n.transfers[:4]
	require.Equal(t, sum(10, 0, true), ask(50, 5001, fastpay.Block{Number: 5002, Hash: common.Hash{1}}), "after a reorganisation")
}

func TestLongHistoryTakesSeveralCalls(t *testing.T) {
	head, calls := block(stepBlocks*(maxSteps+3)), 0
	n := &node{pruned: true, transfers: []tempo.Received{transfer(1, 1, 0), transfer(stepBlocks, 2, 0), transfer(head.Number, 4, 0)}}
	n.asked = func(uint64, uint64) error {
		if calls++; calls == 2 {
			return tempo.ErrUnavailable
		}
		return nil
	}
	c, err := NewCounter(n, n)
	require.NoError(t, err)
	for _, want := range []error{ErrPruned, tempo.ErrUnavailable} {
		_, err := c.Sum(t.Context(), Query{}, head, head)
		require.ErrorIs(t, err, want)
		n.pruned = false
	}
	for _, want := range []Sum{sum(3, 0, false), sum(7, 0, true)} {
		got, err := c.Sum(t.Context(), Query{}, head, head)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

func TestACrowdWaitsOrIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked, answer := make(chan bool, 2*maxAdmitted), make(chan bool)
		n := &node{transfers: []tempo.Received{transfer(1, 1, 0)}, asked: func(uint64, uint64) error { asked <- true; <-answer; return nil }}
		c, err := NewCounter(n, n)
		require.NoError(t, err)
		var crowd sync.WaitGroup
		for range maxAdmitted {
			crowd.Go(func() {
				got, err := c.Sum(t.Context(), Query{}, block(2), block(3))
				assert.NoError(t, err)
				assert.Equal(t, sum(1, 0, true), got)
			})
		}
		synctest.Wait()
		assert.Len(t, asked, maxReading)
		_, err = c.Sum(t.Context(), Query{}, block(2), block(3))
		assert.ErrorIs(t, err, ErrBusy)
		close(answer)
		crowd.Wait()
	})
}

func TestAFloodKeepsTheListShortAndTheSumExact(t *testing.T) {
	n := &node{asked: func(uint64, uint64) error { return nil }, transfers: []tempo.Received{transfer(1, 9, 0)}}
	for i := range uint64(500) {
		n.transfers = append(n.transfers, transfer(2+i, 1, 0), transfer(2+i, 10+i%3, 0))
	}
	c, err := NewCounter(n, n)
	require.NoError(t, err)
	q, head := Query{Least: *uint256.NewInt(10)}, block(600)
	list, complete, err := c.List(t.Context(), q, head, head)
	require.NoError(t, err)
	require.True(t, complete)
	require.Len(t, list, maxRegular+maxSmall)
	require.Equal(t, Transfer{Amount: *uint256.NewInt(9), Block: 1, Final: true}, list[0], "the largest small transfer stays")
	got, err := c.Sum(t.Context(), q, head, head)
	require.NoError(t, err)
	require.Equal(t, sum(5499, 0, true), got)

	n.asked = func(uint64, uint64) error { return tempo.ErrUnavailable }
	known, complete, err := c.List(t.Context(), q, block(601), block(601))
	require.ErrorIs(t, err, tempo.ErrUnavailable)
	require.False(t, complete)
	require.Equal(t, list, known)
}
