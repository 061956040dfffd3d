package planner

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// searchNode is a [TipSearcher] without a cache. Every account holds 100 units, and all but Bob's require a search.
type searchNode struct {
	nonce    uint64
	reads    int
	searches []int // the number of tips in each
	lost     common.Address
	maxTips  int // a larger search fails; 0 means no limit
	onSearch func(context.Context)
}

var errLost = errors.New("the transaction cannot be found")

func (n *searchNode) Read(_ context.Context, _ fastpay.Block, _ *fastpay.Committee, lanes []fastpay.Lane, transfers []fastpay.Transfer) (read []fastpay.Account, _ []error, _ error) {
	n.reads++
	for _, lane := range lanes {
		account := fastpay.Account{Balance: *uint256.NewInt(100), Nonce: n.nonce}
		if lane.Sender == bob {
			account.Nonce, account.Tip = 0, lane.Genesis()
		}
		read = append(read, account)
	}
	return read, make([]error, len(transfers)), nil
}

func (n *searchNode) SearchTips(ctx context.Context, _ fastpay.Block, _ *fastpay.Committee, tips []Tip) (values []common.Hash, errs []error) {
	n.searches = append(n.searches, len(tips))
	n.onSearch(ctx)
	for _, tip := range tips {
		err := ctx.Err()
		if tip.Lane.Sender == n.lost || n.maxTips > 0 && len(tips) > n.maxTips {
			err = errLost
		}
		values, errs = append(values, common.Hash{byte(tip.Nonce)}), append(errs, err)
	}
	return values, errs
}

func searching(t *testing.T) (*world, *searchNode) {
	w, node := newWorld(t), &searchNode{nonce: 1, onSearch: func(context.Context) {}}
	w.cfg.State = node
	w.Planner = New(w.cfg)
	w.touchAlice()
	return w, node
}

// touchAlice pins the next block, at which Alice's account must be read again.
func (w *world) touchAlice() {
	w.Pin(fastpay.Block{Number: w.height + 1, Time: 1_000}, []common.Address{alice}, false, w.cfg.Now())
}

func (w *world) nextOfAlice(t *testing.T) (env fastpay.Envelope) {
	t.Helper()
	require.NoError(t, w.Do(t.Context(), func(turn *Turn) (err error) {
		env, err = turn.Next(t.Context(), alice, Order{To: bob, Asset: asset, Amount: *uint256.NewInt(1)})
		return err
	}))
	return env
}

func TestTurnIsFreeDuringASearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, node := searching(t)
		node.onSearch = func(ctx context.Context) {
			_, err := w.Funds(ctx, bob, asset)
			require.NoError(t, err)
		}
		require.Equal(t, common.Hash{1}, w.nextOfAlice(t).Prev)
		require.Equal(t, 2, node.reads, "each account is read once")
	})
}

func TestTipOutlastsItsBlock(t *testing.T) {
	w, node := searching(t)
	node.onSearch = func(context.Context) { w.touchAlice() }
	require.Equal(t, common.Hash{1}, w.nextOfAlice(t).Prev)
	require.Len(t, node.searches, 1)
}

// The plan must neither use an outdated tip nor be repeated forever.
func TestLaneIsUsedDuringEverySearch(t *testing.T) {
	w, node := searching(t)
	node.onSearch = func(context.Context) {
		node.nonce++
		w.touchAlice()
	}
	env := w.nextOfAlice(t)
	require.EqualValues(t, 1+maxYields, env.Seq)
	require.Equal(t, common.Hash{1 + maxYields}, env.Prev)
}

func TestLaterCreditsCauseNoFurtherSearch(t *testing.T) {
	w, node := searching(t)
	w.credit(t, 100, 1, 2_000)
	node.onSearch = func(context.Context) { w.credit(t, byte(len(node.searches)), 1, 2_000) }
	_, err := w.Funds(t.Context(), alice, asset)
	require.NoError(t, err)
	require.Equal(t, []int{1, 1}, node.searches, "Alice and her first payer")
}

func TestCallersShareASearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, node := searching(t)
		node.lost = alice
		turn := w.pinAndTake(t, 2, 1_000)
		var calls errgroup.Group
		defer w.Expect(alice, Order{Asset: asset})()
		for i := range byte(100) {
			calls.Go(func() error {
				_, err := w.Funds(t.Context(), common.Address{1, i}, asset)
				return err
			})
		}
		synctest.Wait()
		turn.Release()
		require.NoError(t, calls.Wait(), "Alice's lane fails no other caller")
		require.Equal(t, []int{101}, node.searches)
		require.Equal(t, 1, node.reads)

		_, err := w.Funds(t.Context(), alice, asset)
		require.ErrorIs(t, err, fastpay.TemporaryUnavailable)
		require.ErrorIs(t, err, errLost)
	})
}

func TestFailedSharedSearchIsRepeatedAlone(t *testing.T) {
	w, node := searching(t)
	node.maxTips = 1
	defer w.Expect(common.Address{1}, Order{Asset: asset})()
	require.Equal(t, common.Hash{1}, w.nextOfAlice(t).Prev)
	require.Equal(t, []int{2, 1}, node.searches)
}

func TestCanceledSearchFailsOnlyItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, node := searching(t)
		node.onSearch = func(ctx context.Context) {
			if len(node.searches) == 1 {
				<-ctx.Done()
			}
		}
		start := func(ctx context.Context) (wait func() error) {
			var call errgroup.Group
			call.Go(func() error {
				_, err := w.Funds(ctx, alice, asset)
				return err
			})
			synctest.Wait()
			return call.Wait
		}
		first, cancelFirst := context.WithCancel(t.Context())
		second, cancelSecond := context.WithCancel(t.Context())
		searcher, waiter, last := start(first), start(second), start(t.Context())
		cancelSecond()
		require.ErrorIs(t, waiter(), context.Canceled)
		cancelFirst()
		require.ErrorIs(t, searcher(), context.Canceled)
		require.NoError(t, last())
	})
}
