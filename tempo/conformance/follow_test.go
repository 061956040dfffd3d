//go:build e2e

package conformance_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/stretchr/testify/require"
)

// waitLimit bounds waits for asynchronous events. Only a failing test reaches it.
const waitLimit = 30 * time.Second

// receive returns the next value of a channel.
func receive[T any](t *testing.T, what string, ch <-chan T) T {
	t.Helper()
	select {
	case v := <-ch:
		return v
	case <-time.After(waitLimit):
		require.Fail(t, "waited in vain for "+what)
		panic("unreachable")
	}
}

// Subscriptions deliver new heads and logs in order.
func TestSubscriptions(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		heads := make(chan *types.Header, 16)
		headSubscription, err := c.eth.SubscribeNewHead(t.Context(), heads)
		require.NoError(t, err)
		defer headSubscription.Unsubscribe()
		logs := make(chan types.Log, 16)
		logSubscription, err := c.eth.SubscribeFilterLogs(t.Context(), ethereum.FilterQuery{
			Addresses: []common.Address{tempo.PathUSD}, Topics: [][]common.Hash{{tempo.TopicTransferWithMemo}},
		}, logs)
		require.NoError(t, err)
		defer logSubscription.Unsubscribe()
		for nonce := range uint64(3) {
			hash := c.send(c.sponsored(draft(nonce, payment(c.bob, dollars(1), byte(nonce))), c.alice))
			block := c.mine()
			head := receive(t, "a head", heads)
			for c.live && head.Number.Uint64() < block.Number {
				head = receive(t, "the next head", heads)
			}
			require.Equal(t, block.Number, head.Number.Uint64())
			c.checkHash(block, head)
			log := receive(t, "a log", logs)
			require.Equal(t, []any{hash, block.Hash}, []any{log.TxHash, log.BlockHash})
			memo, ok := tempo.ParseTransferWithMemo(&log)
			require.True(t, ok)
			require.Equal(t, memoTransfer(c.alice, c.bob, dollars(1), byte(nonce)), memo)
		}
	})
}

// followerRun is a running follower and the updates that it has reported.
type followerRun struct {
	*tempo.Follower
	t       *testing.T
	updates chan tempo.Update

	last     tempo.Update
	outcomes []tx76.Outcome
	changes  []tx76.BalanceChange    // of final blocks
	touched  map[common.Address]bool // in final blocks
}

// follow starts a follower of the node at url. It polls only after a head notification.
func follow(t *testing.T, url string, finality tempo.Tag) *followerRun {
	t.Helper()
	return followWith(t, url, finality, tempo.Options{})
}

// followWith is like follow, with options.
func followWith(t *testing.T, url string, finality tempo.Tag, options tempo.Options) *followerRun {
	t.Helper()
	node, err := tempo.Dial(t.Context(), url, options)
	require.NoError(t, err)
	t.Cleanup(node.Close)
	f := &followerRun{t: t, updates: make(chan tempo.Update, 1024), touched: make(map[common.Address]bool)}
	f.Follower, err = tempo.NewFollower(node, tempo.FollowerConfig{
		Finality: finality, Tokens: []common.Address{tempo.PathUSD},
		PollInterval: time.Hour, MinBackoff: time.Millisecond, MaxBackoff: 20 * time.Millisecond,
	})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- f.Run(ctx, func(u tempo.Update) error {
			f.updates <- u
			return nil
		})
	}()
	t.Cleanup(func() {
		cancel()
		require.ErrorIs(t, receive(t, "the follower's end", ended), context.Canceled)
	})
	f.subscribed(true)
	return f
}

// subscribed waits until the follower's subscription status has the given value.
func (f *followerRun) subscribed(yes bool) {
	f.t.Helper()
	require.Eventually(f.t, func() bool { return f.Status().Subscribed == yes }, waitLimit, time.Millisecond)
}

// reaches waits until the follower has reached a block, and checks each update on the way.
func (f *followerRun) reaches(block tempo.Header) {
	f.t.Helper()
	for f.last.Latest.Number < block.Number {
		u := receive(f.t, "the follower", f.updates)
		require.Zero(f.t, u.Reverted)
		require.Greater(f.t, u.Latest.Number+1, f.last.Latest.Number)
		require.GreaterOrEqual(f.t, u.Finalized.Number, f.last.Finalized.Number)
		f.last = u
		f.outcomes, f.changes = append(f.outcomes, u.Outcomes...), append(f.changes, u.Balances...)
		for _, account := range u.Touched {
			f.touched[account] = true
		}
	}
	if f.last.Latest.Number == block.Number {
		require.Equal(f.t, block, f.last.Latest)
	}
}

// change returns the total change of an account's pathUSD balance that the follower has reported, in units.
func (f *followerRun) change(who person) (units int64) {
	for _, c := range f.changes {
		if c.Account == who.address && c.Token == tempo.PathUSD {
			units += int64(c.In.Uint64()) - int64(c.Out.Uint64())
		}
	}
	return units
}

// finalize makes all existing blocks final, and waits for the follower if there is one.
func (c *chain) finalize(f *followerRun) {
	for range finalityLag {
		c.mine()
	}
	if f != nil {
		f.reaches(c.head())
	}
}

// A follower receives every block by WebSocket. After its connection breaks, it resumes without missing a block.
func TestFollowerOutlastsItsConnection(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		for range finalityLag { // make the follower's starting block final
			c.mine()
		}
		host := strings.TrimPrefix(c.url, "http://")
		for i, scheme := range []string{"http://", "ws://"} {
			relay := newRelay(t, host)
			f := follow(t, scheme+relay.address(), tempo.Finalized)
			f.reaches(c.head())
			nonce := uint64(5 * i)
			var want []common.Hash
			pay := func() tempo.Header {
				want = append(want, c.send(c.sponsored(draft(nonce, payment(c.bob, dollars(1), byte(nonce))), c.alice)))
				nonce++
				return c.mine()
			}
			f.reaches(pay()) // through the subscription
			relay.cut()
			f.subscribed(false)
			pay()
			pay()
			head := pay()
			relay.restore()
			f.reaches(head)
			f.subscribed(true)
			f.reaches(pay())
			require.True(t, f.Status().Connected)

			var got []common.Hash
			for j, o := range f.outcomes {
				require.Equal(t, nonce-uint64(len(want)-j), o.Nonce)
				got = append(got, o.TxHash)
			}
			require.Equal(t, want, got)
			c.final(f.last.Latest, f.last.Finalized)
			for range finalityLag {
				f.reaches(c.mine())
			}
			require.Equal(t, map[common.Address]bool{c.alice.address: true, c.bob.address: true}, f.touched)
			require.EqualValues(t, nonce, c.nonce(c.alice.address, &lane))
		}
	})
}

// By default anvil finalizes nothing for 64 blocks. Until then the follower reports block 0 as finalized, so that its
// callers can show that height.
func TestFinalityThatDoesNotCome(t *testing.T) {
	k := kind{name: "anvil with its own finality", fork: "T0", open: openAnvil(anvil.Options{OwnFinality: true})}
	c := k.start(t)
	hash := c.send(c.sponsored(draft(0, payment(c.bob, dollars(10), 1)), c.alice))
	head := c.mine()
	final, err := c.node.Header(t.Context(), tempo.Finalized)
	require.NoError(t, err)
	require.Zero(t, final.Number)
	require.EqualValues(t, genesisTime.Unix(), final.Time)

	f := follow(t, c.url, tempo.Finalized)
	f.reaches(head)
	require.Equal(t, final, f.last.Finalized)
	require.Empty(t, f.touched)
	require.Len(t, f.outcomes, 1)
	require.Equal(t, hash, f.outcomes[0].TxHash, "it is included, and not final")
	account, err := c.node.Account(t.Context(), f.last.Finalized, tempo.PathUSD, c.alice.address, lane)
	require.NoError(t, err)
	require.Zero(t, account.Nonce)
	require.Nil(t, account.Last)

	// A peer can be configured to treat the latest block as final.
	byLatest := follow(t, c.url, tempo.Latest)
	head = c.mine()
	f.reaches(head)
	byLatest.reaches(head)
	require.Equal(t, final, f.last.Finalized)
	require.Equal(t, head, byLatest.last.Finalized)

	for c.head().Number < 70 {
		f.reaches(c.mine())
	}
	require.EqualValues(t, 70-64, f.last.Finalized.Number)
	require.True(t, f.touched[c.bob.address])
}
