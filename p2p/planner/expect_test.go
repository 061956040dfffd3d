package planner

import (
	"context"
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// batchNode is a [StateReader] that records the number of lanes in each request. Every account holds 100 units.
type batchNode struct {
	requests   []int
	unreadable common.Address // fails each request that includes its lane
}

func (n *batchNode) Accounts(_ context.Context, _ fastpay.Block, _ *fastpay.Committee, lanes []fastpay.Lane) (read []fastpay.Account, _ error) {
	if len(lanes) > 0 {
		n.requests = append(n.requests, len(lanes))
	}
	for _, lane := range lanes {
		if lane.Sender == n.unreadable {
			return nil, errors.New("the account cannot be read")
		}
		read = append(read, fastpay.Account{Balance: *uint256.NewInt(100)})
	}
	return read, nil
}

func (*batchNode) Refusals(_ context.Context, _ fastpay.Block, transfers []fastpay.Transfer) ([]error, error) {
	return make([]error, len(transfers)), nil
}

// expecting returns a turn of a planner that expects to read the funds of the given number of owners.
func expecting(t *testing.T, node *batchNode, count int) (turn *Turn, owners []common.Address) {
	w := newWorld(t)
	w.cfg.State = node
	w.Planner = New(w.cfg)
	for i := range count {
		owners = append(owners, common.Address{1, byte(i >> 8), byte(i)})
		t.Cleanup(w.Expect(owners[i], Order{Asset: asset}))
	}
	turn = w.pinAndTake(t, 1, 1_000)
	t.Cleanup(turn.Release)
	return turn, owners
}

func TestExpectedOrdersShareBoundedRequests(t *testing.T) {
	node := new(batchNode)
	turn, owners := expecting(t, node, maxAhead+10)
	turn.planner.Expect(alice, Order{Asset: asset})() // done at once
	defer turn.planner.Expect(bob, Order{Asset: common.Address{0xba, 0xd}})()
	for _, owner := range owners {
		funds, err := turn.Funds(t.Context(), owner, asset)
		require.NoError(t, err)
		require.EqualValues(t, 100, funds.Confirmed.Uint64())
	}
	require.Equal(t, []int{1 + maxAhead, 9}, node.requests)
}

func TestUnreadableOrderFailsOnlyItsCaller(t *testing.T) {
	node := new(batchNode)
	turn, owners := expecting(t, node, 3)
	node.unreadable = owners[2]
	for _, owner := range owners[:2] {
		_, err := turn.Funds(t.Context(), owner, asset)
		require.NoError(t, err)
	}
	require.Equal(t, []int{3, 1, 1}, node.requests, "the shared request is not repeated")
	_, err := turn.Funds(t.Context(), owners[2], asset)
	require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
}
