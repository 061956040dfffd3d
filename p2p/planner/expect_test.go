package planner

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// batchNode is a [StateReader] that records the number of lanes in each request. Every account holds 100 units.
type batchNode struct {
	requests   []int
	unreadable common.Address // fails each request that includes its lane
}

func (n *batchNode) Read(_ context.Context, _ fastpay.Block, _ *fastpay.Committee, lanes []fastpay.Lane, transfers []fastpay.Transfer) (read []fastpay.Account, _ []error, _ error) {
	n.requests = append(n.requests, len(lanes))
	for _, lane := range lanes {
		if lane.Sender == n.unreadable {
			return nil, nil, errors.New("the account cannot be read")
		}
		read = append(read, fastpay.Account{Balance: *uint256.NewInt(100)})
	}
	return read, make([]error, len(transfers)), nil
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

func TestFirstPaymentTakesOneRead(t *testing.T) {
	node := new(batchNode)
	turn, _ := expecting(t, node, 0)
	key, err := crypto.ToECDSA(bytes.Repeat([]byte{1}, 32))
	require.NoError(t, err)
	from, order := crypto.PubkeyToAddress(key.PublicKey), Order{To: bob, Asset: asset, Amount: *uint256.NewInt(1)}
	defer turn.planner.Expect(from, order)()
	env, err := turn.Next(t.Context(), from, order)
	require.NoError(t, err)
	tx, err := turn.planner.cfg.Rules.SignTx(env, key)
	require.NoError(t, err)
	_, err = turn.Decide(t.Context(), tx)
	require.NoError(t, err)
	require.Len(t, node.requests, 1)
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
