package tempo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/go-faster/jx"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/internal/suite"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// reader tracks the lanes of some accounts from updates, and reads a lane from the node only if the updates do not
// cover it.
type reader struct {
	t       testing.TB
	n       *fakeNode
	chain   *Chain
	wanted  []common.Address
	lanes   map[common.Address]*Account
	reads   int
	checked int
}

// apply applies an update and compares every lane with the node's.
func (r *reader) apply(u Update) error {
	for a := range r.lanes {
		if !u.Followed.Has(a) {
			delete(r.lanes, a)
		}
	}
	for _, c := range u.Balances {
		if lane := r.lanes[c.Account]; lane != nil {
			lane.Balance.Add(&lane.Balance, &c.In).Sub(&lane.Balance, &c.Out)
		}
	}
	for _, o := range u.FinalOutcomes {
		if lane := r.lanes[o.Sender]; lane != nil {
			lane.Nonce = o.Nonce + 1
		}
	}
	r.n.mu.Lock()
	at := r.n.known[u.Finalized.Hash]
	r.n.mu.Unlock()
	for a, lane := range r.lanes {
		r.checked++
		assert.Equal(r.t, at.balance(a), lane.Balance.Uint64(), "balance of %s at block %d", a, at.Number)
		assert.Equal(r.t, at.nonces[a], lane.Nonce, "nonce of %s at block %d", a, at.Number)
	}
	for _, a := range r.wanted {
		if r.lanes[a] != nil {
			continue
		}
		r.reads++
		account, err := r.chain.Account(context.Background(), u.Finalized, token, a, laneKey)
		if err != nil {
			return err
		}
		r.lanes[a] = &account
	}
	return nil
}

// After one read, the updates keep a lane correct at every later final block, for any node behaviour that respects
// finality and while other accounts pay each other.
func TestUpdatesKeepALaneCorrectAfterOneRead(t *testing.T) {
	for held, holds := range map[string]func(tx76.Lane) bool{
		"all": nil, "none": func(tx76.Lane) bool { return false }, "some": func(l tx76.Lane) bool { return l.Owner != account(1) },
	} {
		for seed := range suite.Seeds(8) {
			t.Run(fmt.Sprint("payments held ", held, " seed ", seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					random := rand.New(rand.NewPCG(seed, 6))
					n := newFakeNode(t)
					c := n.inProcess(t, Options{})
					f, err := NewFollower(c, FollowerConfig{Tokens: []common.Address{token}, Scope: Readers, Holds: holds, NonceKeys: func() []uint256.Int { return []uint256.Int{laneKey} }})
					require.NoError(t, err)
					if seed%2 == 1 {
						f.Narrow(Narrowing{Senders: func(int) ([]common.Address, bool) { return nil, true }})
					}
					r := &reader{t: t, n: n, chain: c, wanted: []common.Address{account(1), account(2)}, lanes: make(map[common.Address]*Account)}
					ctx, cancel := context.WithCancel(t.Context())
					done := make(chan error, 1)
					go func() { done <- f.Run(ctx, r.apply) }()
					for range 150 {
						n.mutate(random)
						time.Sleep(time.Duration(random.IntN(1500)) * time.Millisecond)
					}
					n.extend()
					n.finalize(n.head().Number)
					settle()
					require.Positive(t, r.checked)
					require.LessOrEqual(t, r.reads, 3*len(r.wanted), "each once, and again for blocks that were read before")
					cancel()
					require.ErrorIs(t, <-done, context.Canceled)
				})
			})
		}
	}
}

// fill adds accounts that neither pay nor receive.
func (k *recentAccounts) fill(count int) {
	for i := range count {
		k.add(common.Address{1, byte(i), byte(i >> 8)})
	}
}

func TestScopeOfABlock(t *testing.T) {
	transfer := payment{from: account(1), to: account(2), amount: 3, foreign: true}
	busy := payment{from: account(3), to: account(4), foreign: true, extraGas: 30_000_000}
	payments := slices.Repeat([]payment{{from: account(5), to: account(6)}}, 600)
	for name, tc := range map[string]struct {
		recent int
		others []payment
		narrow bool
		all    bool
	}{
		"room for more accounts":          {recent: maxRecentAccounts - 1},
		"full list":                       {recent: maxRecentAccounts, all: true},
		"full list, many payments":        {recent: maxRecentAccounts, others: payments, all: true},
		"full list, much other traffic":   {recent: maxRecentAccounts, others: []payment{busy}},
		"full list, both":                 {recent: maxRecentAccounts, others: append(payments, busy, busy)},
		"full list, outcomes are omitted": {recent: maxRecentAccounts, narrow: true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFakeNode(t)
			n.extend(append([]payment{transfer}, tc.others...)...)
			n.finalize(1)
			c := n.inProcess(t, Options{})
			c.recent.fill(tc.recent)
			f, err := NewFollower(c, FollowerConfig{Tokens: []common.Address{token}, Scope: Readers, Start: 1})
			require.NoError(t, err)
			if tc.narrow {
				f.Narrow(Narrowing{Senders: func(int) ([]common.Address, bool) { return nil, true }})
				f.narrowing.budget = maxRecentAccounts
			}
			u, err := f.poll(t.Context(), rpcHeader{})
			require.NoError(t, err)
			if !tc.all {
				require.Len(t, u.Followed.List(), tc.recent)
				require.Empty(t, u.Balances)
				return
			}
			require.Nil(t, u.Followed)
			require.Contains(t, u.Balances, tx76.BalanceChange{Account: account(1), Token: token, Out: *uint256.NewInt(3)})
			require.Contains(t, u.Balances, tx76.BalanceChange{Account: account(2), Token: token, In: *uint256.NewInt(3)})
		})
	}
}

func TestBlockOfUnknownSizeIsReadByTheList(t *testing.T) {
	var h rpcHeader
	require.NoError(t, h.read(jx.DecodeStr(`{"number":"0x1"}`)))
	recent := newChain(nil, Options{}).recent
	recent.fill(maxRecentAccounts)
	b := block{gasUsed: h.gasUsed}
	require.NotNil(t, b.scope(recent.snapshot()))
}

// Other accounts keep displacing two lanes from the recent ones. The lanes stay correct, and must be read again only after
// blocks with much other traffic.
func TestUpdatesKeepAnEvictedLaneCorrect(t *testing.T) {
	for seed := range suite.Seeds(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 7))
			n := newFakeNode(t)
			c := n.inProcess(t, Options{})
			f, err := NewFollower(c, FollowerConfig{Tokens: []common.Address{token}, Scope: Readers})
			require.NoError(t, err)
			r := &reader{t: t, n: n, chain: c, wanted: []common.Address{account(1), account(2)}, lanes: make(map[common.Address]*Account)}
			poll := func() {
				c.recent.fill(maxRecentAccounts)
				u, err := f.poll(t.Context(), rpcHeader{})
				require.NoError(t, err)
				if u != nil {
					require.NoError(t, r.apply(*u))
				}
			}
			poll()
			for busyBlocks := range 3 {
				for range 20 {
					n.mutate(random)
					poll()
				}
				require.Equal(t, (1+busyBlocks)*len(r.wanted), r.reads)
				n.extend(payment{from: account(1), to: account(2), amount: 1, foreign: true, extraGas: maxOtherGas})
				n.finalize(n.head().Number)
				for f.window.finalized().Header != n.head() {
					poll()
				}
			}
			require.Greater(t, r.checked, r.reads)
		})
	}
}

// The logs that are read for a sender's outcome also supply its debits, including those outside its lane.
func TestSendersTransfersAreRequestedOnce(t *testing.T) {
	n := newFakeNode(t)
	n.extend(
		payment{from: account(1), to: account(2), amount: 3}, payment{from: account(1), to: account(2), amount: 4, foreign: true},
		payment{from: account(3), to: account(2), amount: 5},
	)
	n.finalize(1)
	c := n.inProcess(t, Options{})
	c.recent.add(account(1))
	for followed, want := range map[common.Address][]tx76.BalanceChange{
		token: {{Account: account(1), Token: token, Out: *uint256.NewInt(7)}},
		{9}:   nil,
	} {
		f, err := NewFollower(c, FollowerConfig{Tokens: []common.Address{followed}, Scope: Readers, Start: 1})
		require.NoError(t, err)
		n.script(func() { clear(n.calls) })
		u, err := f.poll(t.Context(), rpcHeader{})
		require.NoError(t, err)
		require.Equal(t, want, u.Balances)
		n.script(func() { require.LessOrEqual(t, n.calls["eth_getLogs"], 3, "nonces, debits and credits") })
	}
}

// The least recently read account is no longer followed once the limit is exceeded.
func TestKnownAccountsAreBounded(t *testing.T) {
	k := newChain(nil, Options{}).recent
	first := k.snapshot()
	require.False(t, first.Has(account(1)))
	k.add(account(1))
	require.Same(t, k.snapshot(), k.snapshot())
	k.fill(maxRecentAccounts)
	require.Len(t, k.snapshot().List(), maxRecentAccounts)
	require.False(t, k.snapshot().Has(account(1)))
	require.True(t, k.snapshot().Has(common.Address{1}))
	require.Empty(t, first.List(), "a set does not change")
}

// Long account lists are split into filters that nodes accept, and omit accounts that the bloom filter rules out.
func TestAccountsAreAskedForInParts(t *testing.T) {
	var all []common.Hash
	for i := range maxRecentAccounts {
		all = append(all, addressWord(common.Address{1, byte(i), byte(i >> 8)}))
	}
	filter := logFilter{Topics: [][]common.Hash{{TopicTransfer}, all}}
	parts := new(Follower).accountQueries(new(block), sentLogs, filter, 1)
	require.Len(t, parts, 5)
	sent := 0
	for _, q := range parts {
		require.LessOrEqual(t, len(q.Topics[1]), maxFilterAccounts)
		sent += len(q.Topics[1])
	}
	require.Equal(t, maxRecentAccounts, sent)

	n := newFakeNode(t)
	n.extend(payment{from: common.Address{1, 7}, to: common.Address{1, 8}, amount: 1})
	named := new(Follower).accountQueries(&block{bloom: &wireOf(n.canonical[1]).LogsBloom}, sentLogs, filter, 1)
	require.Len(t, named, 1)
	require.Contains(t, named[0].Topics[1], addressWord(common.Address{1, 7}))
	require.Less(t, len(named[0].Topics[1]), 10)
	filter.Topics[0] = []common.Hash{TopicPauseStateUpdate}
	require.Empty(t, new(Follower).accountQueries(&block{bloom: &wireOf(n.canonical[1]).LogsBloom}, sentLogs, filter, 1), "no such event")
	require.Empty(t, new(Follower).accountQueries(new(block), sentLogs, logFilter{Topics: [][]common.Hash{{TopicTransfer}, {}}}, 1), "no accounts")
}

// Combining several steps follows only the accounts that all of them cover.
func TestAccountsOfSeveralSteps(t *testing.T) {
	a, b := tx76.NewAccounts(account(1), account(2)), tx76.NewAccounts(account(2), account(3))
	require.Equal(t, []common.Address{account(2)}, a.And(b).List())
	require.Same(t, a, a.And(nil))
	require.Same(t, a, (*tx76.Accounts)(nil).And(a))
	require.Nil(t, (*tx76.Accounts)(nil).And(nil))
}
