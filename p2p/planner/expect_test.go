package planner

import (
	"bytes"
	"context"
	"crypto/ecdsa"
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
		read = append(read, fastpay.Account{Balance: *uint256.NewInt(100), Tip: lane.Genesis()})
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

// spendCredits expects an order from each of ten accounts, which have one credit each from different payers. It then plans and
// decides the orders.
func (w *world) spendCredits(t *testing.T, amount uint64, auto bool) {
	orders := make(map[*ecdsa.PrivateKey]Order)
	for i := range byte(10) {
		key, err := crypto.ToECDSA(bytes.Repeat([]byte{100 + i}, 32))
		require.NoError(t, err)
		o := Order{From: crypto.PubkeyToAddress(key.PublicKey), To: bob, Asset: asset, Amount: *uint256.NewInt(amount), Parents: Parents{Auto: auto}}
		if credit := w.creditTo(t, o.From, 1+i, 50, 1_600); !auto {
			o.Parents.IDs = []fastpay.ID{credit}
		}
		orders[key] = o
		t.Cleanup(w.Expect(o.From, o))
	}
	turn := w.pinAndTake(t, 2, 1_000)
	defer turn.Release()
	for key, o := range orders {
		env, err := turn.Next(t.Context(), o.From, o)
		require.NoError(t, err)
		tx, err := w.cfg.Rules.SignTx(env, key)
		require.NoError(t, err)
		_, err = turn.Decide(t.Context(), tx)
		require.NoError(t, err)
	}
}

// The accounts are read together, then their payers, then the policies of the credits.
func TestExpectedOrdersShareTheReadsOfTheirCredits(t *testing.T) {
	for name, c := range map[string]struct {
		amount   uint64
		auto     bool
		requests []int
	}{
		"named parents":        {150, false, []int{10, 10, 0}},
		"selected parents":     {150, true, []int{10, 10, 0}},
		"the balance suffices": {100, true, []int{10}},
	} {
		t.Run(name, func(t *testing.T) {
			w, node := newWorld(t), new(batchNode)
			w.cfg.State = node
			w.Planner = New(w.cfg)
			w.spendCredits(t, c.amount, c.auto)
			require.Equal(t, c.requests, node.requests)
		})
	}
	t.Run("after a search", func(t *testing.T) {
		w, node := searching(t)
		w.spendCredits(t, 1, false)
		require.Equal(t, 2, node.reads, "the credits have executed, so their policies do not matter")
		require.Equal(t, []int{10, 10}, node.searches)
	})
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
