package tempo

import (
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// followerWithLimit returns a follower that has reported the first block, and a function that polls once.
func followerWithLimit(t *testing.T, n *fakeNode, scope Scope, maxBehind uint64) (*Follower, func() *Update) {
	t.Helper()
	f, err := NewFollower(n.inProcess(t, Options{}), FollowerConfig{Tokens: []common.Address{token}, Scope: scope})
	require.NoError(t, err)
	f.Narrow(Narrowing{MaxBehind: maxBehind})
	f.chain.recent.add(account(1))
	poll := func() *Update {
		t.Helper()
		u, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		return u
	}
	poll()
	return f, poll
}

func TestWhenBlocksAreSkipped(t *testing.T) {
	for name, tt := range map[string]struct {
		scope                     Scope
		maxBehind, final, skipped uint64
	}{
		"beyond the limit":     {Readers, 40, 41, 41},
		"at the limit":         {Readers, 40, 40, 0},
		"no limit":             {Readers, 0, 50, 0},
		"the scope Everybody":  {Everybody, 40, 50, 0},
		"blocks are not final": {Readers, 40, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFakeNode(t)
			_, poll := followerWithLimit(t, n, tt.scope, tt.maxBehind)
			n.extend(paymentsFrom(account(1), 1)...)
			n.extendBy(49)
			n.finalize(tt.final)
			u := poll()
			require.Equal(t, tt.skipped, u.Skipped)
			require.Equal(t, tt.skipped == 0, len(u.Outcomes) == 1)
		})
	}
}

// Of two reported blocks, the outage finalizes the first and replaces the second.
func TestSkipInvalidatesAllState(t *testing.T) {
	n := newFakeNode(t)
	f, poll := followerWithLimit(t, n, Readers, 40)
	n.extend(paymentsFrom(account(1), 1)...)
	n.extend(paymentsFrom(account(2), 1)...)
	reported := poll().Outcomes
	n.rollback(1)
	n.extend(paymentsFrom(account(1), 1)...)
	n.extendBy(998)
	n.extend(paymentsFrom(account(1), 1)...)
	n.finalize(1_000)

	logs := n.count("eth_getLogs")
	u := poll()
	require.Equal(t, logs, n.count("eth_getLogs"))
	require.Equal(t, []Header{n.header(1_000), n.header(1_000)}, []Header{u.Latest, u.Finalized})
	require.Equal(t, []uint64{999, 1, 2}, []uint64{u.Skipped, u.Behind, u.Reverted})
	require.Equal(t, reported[:1], u.FinalOutcomes)
	require.Equal(t, reported[1:], u.Replaced)
	require.False(t, u.Senders.Has(account(1)))
	require.False(t, u.Followed.Has(account(1)))
	require.True(t, u.PoliciesChanged)
	require.True(t, u.MayName(account(3)))

	n.finalize(1_001)
	u = poll()
	require.Zero(t, u.Skipped)
	require.Equal(t, n.outcomes(1_001, 1_001), u.FinalOutcomes)
	require.True(t, u.Followed.Has(account(1)))

	n.script(func() { n.finalized = 0 })
	n.rollback(1_000)
	n.extendBy(100)
	n.finalize(1_100)
	_, err := f.poll(t.Context(), rpcHeader{})
	require.ErrorIs(t, err, ErrFinalityViolated, "a skip must not hide a replaced final block")
}
