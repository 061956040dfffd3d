package replica_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"github.com/stretchr/testify/require"
)

// slowSearch is a chain node with one old and one recent outcome. A search for the old one takes its error from result.
type slowSearch struct {
	old, recent tx76.Outcome
	result      chan error
	searches    atomic.Int32
}

func (c *slowSearch) NonceAt(_ context.Context, _ uint64, _ common.Hash, owner common.Address, _ uint256.Int) (uint64, error) {
	if owner == c.old.Sender {
		return 1, nil
	}
	return 0, nil
}

func (c *slowSearch) OutcomeAt(ctx context.Context, _ uint64, _ common.Hash, owner common.Address, _ uint256.Int, _ uint64) (*tx76.Outcome, error) {
	if owner == c.recent.Sender {
		return &c.recent, nil
	}
	c.searches.Add(1)
	select {
	case err := <-c.result:
		return &c.old, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// concurrentSearch adds the capability that permits concurrent calls.
type concurrentSearch struct{ *slowSearch }

func (concurrentSearch) BalancesAt(_ context.Context, _ uint64, _ common.Hash, _ common.Address, owners []common.Address) ([]uint256.Int, error) {
	return make([]uint256.Int, len(owners)), nil
}

// searchScene is a replica that is searching for the outcome of the payment old.
type searchScene struct {
	*replica.Replica
	w                  *world
	node               *slowSearch
	old, recent, fresh *fastpay.Tx
}

func duringSearch(t *testing.T, concurrent bool, test func(*testing.T, *searchScene)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		s := &searchScene{w: w, old: w.tx(0, 0, ""), recent: w.tx(1, 0, ""), fresh: w.tx(2, 0, "")}
		s.node = &slowSearch{old: w.settles(s.old, 1), recent: w.settles(s.recent, 10), result: make(chan error)}
		s.Replica = w.replica(func(c *replica.Config) {
			if c.Chain = s.node; concurrent {
				c.Chain = concurrentSearch{s.node}
			}
		})
		defer running(t, s.Replica, newFakeNet())()
		partial := s.node.recent
		partial.Partial = true
		s.advance(10, partial)
		s.receive(s.old)
		require.EqualValues(t, 1, s.node.searches.Load())
		test(t, s)
	})
}

func (s *searchScene) advance(latest uint64, outcomes ...tx76.Outcome) {
	s.Advance(fastpay.ChainView{Latest: fastpay.Block{Number: latest}, Finalized: fastpay.Block{Number: 9, Time: 1_000}, Outcomes: outcomes}, time.Now())
	synctest.Wait()
}

func (s *searchScene) receive(tx *fastpay.Tx) {
	require.NoError(s.w.t, s.Update(func(b *fastpay.Board) { require.NoError(s.w.t, b.AddQC(s.w.qc(tx))) }))
	s.AskNode()
	synctest.Wait()
}

func (s *searchScene) endSearch(err error) {
	s.node.result <- err
	synctest.Wait()
}

func (s *searchScene) record(tx *fastpay.Tx) replica.Record {
	rec, held := s.Record(tx.ID())
	require.True(s.w.t, held)
	return rec
}

func TestSearchDoesNotDelayOtherPayers(t *testing.T) {
	duringSearch(t, true, func(t *testing.T, s *searchScene) {
		s.receive(s.fresh)
		require.False(t, s.record(s.fresh).Unread)
		s.receive(s.recent)
		require.Equal(t, fastpay.StageIncluded, s.record(s.recent).Stage)

		s.advance(11)
		s.endSearch(nil)
		require.Equal(t, fastpay.StageFinalized, s.record(s.old).Stage)
		require.EqualValues(t, 1, s.node.searches.Load(), "the block has neither interrupted nor repeated the search")
	})
}

func TestFailedSearchIsRepeatedAtTheNextBlock(t *testing.T) {
	duringSearch(t, true, func(t *testing.T, s *searchScene) {
		s.endSearch(errors.New("timeout"))
		require.EqualValues(t, 1, s.node.searches.Load())
		require.Equal(t, fastpay.StageCertified, s.record(s.old).Stage)
		s.advance(11)
		s.endSearch(nil)
		require.Equal(t, fastpay.StageFinalized, s.record(s.old).Stage)
	})
}

// A LaneReader that was written for a release need not be safe for concurrent use.
func TestPlainReaderIsNotCalledDuringASearch(t *testing.T) {
	duringSearch(t, false, func(t *testing.T, s *searchScene) {
		s.receive(s.fresh)
		require.True(t, s.record(s.fresh).Unread)
		s.endSearch(nil)
		require.False(t, s.record(s.fresh).Unread)
	})
}
