package tempo

import (
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// narrowed returns a follower that requires the outcomes of some senders and tolerates ten others, and a function that reads
// a new block.
func narrowed(t *testing.T, n *fakeNode, senders ...common.Address) (*Follower, func(...payment) *Update) {
	t.Helper()
	f, err := NewFollower(n.inProcess(t, Options{}), FollowerConfig{Tokens: []common.Address{token}, Scope: Readers, Start: 1})
	require.NoError(t, err)
	f.Narrow(Narrowing{Tolerated: 10, Senders: func(limit int) ([]common.Address, bool) { return senders, len(senders) <= limit }})
	return f, func(payments ...payment) *Update {
		t.Helper()
		n.finalize(n.extend(payments...).Number)
		u, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		return u
	}
}

func paymentsFrom(sender common.Address, count int) []payment {
	return slices.Repeat([]payment{{from: sender, to: account(9), amount: 1}}, count)
}

func TestBusyBlockNarrowsTheNextOnes(t *testing.T) {
	n := newFakeNode(t)
	f, read := narrowed(t, n, account(1))
	f.chain.recent.add(account(2))
	required := slices.Concat(paymentsFrom(account(1), 20), paymentsFrom(account(2), 20))
	withOthers := func(count int) []payment { return slices.Concat(required, paymentsFrom(account(3), count)) }

	require.Nil(t, read(withOthers(10)...).Senders)
	require.Nil(t, read(withOthers(13)...).Senders, "the first block had only the tolerated outcomes")
	for range 3 * accountsPerLog / 2 {
		u := read(withOthers(13)...)
		require.Equal(t, []common.Address{account(1), account(2)}, u.Senders.List())
		require.Equal(t, n.outcomes(u.Latest.Number, u.Latest.Number)[:len(required)], u.Outcomes)
	}
	require.Nil(t, read().Senders, "the lists have cost as much as three logs")
	require.Nil(t, read().Senders, "the network is quiet")
}

// An account that is read after a block was narrowed lacks that block's outcomes.
func TestNarrowedBlockDoesNotFollowLaterAccounts(t *testing.T) {
	n := newFakeNode(t)
	f, read := narrowed(t, n, account(1))
	read(paymentsFrom(account(3), 20)...)
	n.extend(paymentsFrom(account(2), 1)...)
	_, err := f.poll(t.Context(), rpcHeader{})
	require.NoError(t, err)
	f.chain.recent.add(account(2))
	require.False(t, read().Followed.Has(account(2)))
	require.True(t, read().Followed.Has(account(2)))
}

func TestOutcomesOfSeveralFiltersAreInChainOrder(t *testing.T) {
	var senders []common.Address
	var payments []payment
	for i := maxFilterAccounts + 10; i > 0; i-- {
		senders = append(senders, common.Address{1, byte(i >> 8), byte(i)})
		payments = append(payments, paymentsFrom(senders[len(senders)-1], 1)...)
	}
	n := newFakeNode(t)
	_, read := narrowed(t, n, senders...)
	read(paymentsFrom(account(3), 100)...)
	require.Nil(t, read(paymentsFrom(account(3), 200)...).Senders, "the list would cost more than 90 logs")
	u := read(payments...)
	require.NotNil(t, u.Senders)
	require.Equal(t, n.outcomes(3, 3), u.Outcomes)
}

// A wallet on a slow link, or with a node that limits its responses, may never get all logs of a block.
func TestFailedReadSwitchesNarrowing(t *testing.T) {
	for _, refusal := range []rpcError{{code: codeTimeout, message: "timeout"}, {code: -32602, message: "query exceeds max results"}} {
		n := newFakeNode(t)
		f, read := narrowed(t, n, account(1))
		n.extend(paymentsFrom(account(3), 1)...)
		n.script(func() { n.fail = failing(refusal, "eth_getLogs", "eth_getBlockReceipts") })
		_, err := f.poll(t.Context(), rpcHeader{})
		require.Error(t, err)
		require.EqualValues(t, 2, read().Finalized.Number, refusal.message)

		n.extend(paymentsFrom(account(1), 1)...)
		_, err = f.poll(t.Context(), rpcHeader{})
		require.Error(t, err)
		n.script(func() { n.fail = nil })
		require.Nil(t, read().Senders, "the node may have refused the list of senders")
	}
}

// An outage must not narrow a wallet for long, and a node that never returns a complete block must not be asked often.
func TestRepeatedFailuresNarrowForLonger(t *testing.T) {
	n := newFakeNode(t)
	f, read := narrowed(t, n, account(1), account(2))
	failOnce := func() {
		t.Helper()
		n.extend(paymentsFrom(account(1), 1)...)
		n.script(func() { n.fail = failing(rpcError{code: codeTimeout, message: "timeout"}, "eth_getLogs") })
		_, err := f.poll(t.Context(), rpcHeader{})
		require.Error(t, err)
		n.script(func() { n.fail = nil })
		u, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		require.NotNil(t, u.Senders)
	}
	for _, reads := range []int{64, 512} {
		failOnce()
		for range reads - 1 {
			require.NotNil(t, read().Senders)
		}
	}
	require.Nil(t, read().Senders)

	failOnce()
	for range 64 - 1 {
		require.NotNil(t, read().Senders)
	}
	require.Nil(t, read().Senders, "the complete block has reset the growth")
}
