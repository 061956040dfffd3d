//go:build e2e

package tempo_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
	"github.com/allegro-p2p/allegro/tempo/devchain"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// memoryStore is an in-memory OutcomeStore.
type memoryStore struct {
	mu   sync.Mutex // guards the fields below
	last map[tx76.Lane]tx76.Outcome
}

func (s *memoryStore) Last(l tx76.Lane) (*tx76.Outcome, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o, ok := s.last[l]; ok {
		return &o, nil
	}
	return nil, nil
}

func (s *memoryStore) Keep(all []tx76.Outcome) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range all {
		s.last[o.Slot().Lane] = o
	}
	return nil
}

// A node that has pruned its receipts returns empty logs. The client neither trusts that nor scans all blocks. It
// returns the stored outcome if it has one, and ErrPruned otherwise.
func TestPrunedNode(t *testing.T) {
	s := newScene(t, func(cfg *devchain.Config) { cfg.KeepReceipts = 600 })
	paid := s.send(s.payment(s.alice, s.bob, 10, 0, common.Hash{1}))
	s.mine()
	stored := &memoryStore{last: make(map[tx76.Lane]tx76.Outcome)}
	seen := errors.New("seen")
	first := tempo.New(s.chain.Client(), tempo.Options{Outcomes: stored})
	defer first.Close()
	follower, err := tempo.NewFollower(first, tempo.FollowerConfig{Start: 1, Finality: tempo.Latest})
	require.NoError(t, err)
	require.ErrorIs(t, follower.Run(t.Context(), func(tempo.Update) error { return seen }), seen)

	at := func(blocks int) tempo.Header {
		for nonce := range uint64(blocks) {
			s.send(s.payment(s.carol, s.bob, 0, nonce, common.Hash{2}))
			s.mine()
		}
		head, err := s.client.Header(t.Context(), tempo.Latest)
		require.NoError(t, err)
		return head
	}
	head := at(700)

	knows := tempo.New(s.chain.Client(), tempo.Options{Outcomes: stored})
	defer knows.Close()
	account, err := knows.Account(t.Context(), head, tempo.PathUSD, s.alice.address, laneKey)
	require.NoError(t, err)
	require.Equal(t, paid, account.Last.TxHash)
	require.Len(t, account.Last.Transfers, 1)

	now := time.Now()
	registry := prometheus.NewRegistry()
	fresh := tempo.New(s.chain.Client(), tempo.Options{Registerer: registry, Now: func() time.Time { return now }})
	defer fresh.Close()
	sent := func() (queries float64) {
		families, err := registry.Gather()
		require.NoError(t, err)
		for _, f := range families {
			if f.GetName() == "allegro_chain_rpc_requests_total" {
				for _, m := range f.GetMetric() {
					queries += m.GetCounter().GetValue()
				}
			}
		}
		return queries
	}
	_, err = fresh.Account(t.Context(), head, tempo.PathUSD, s.alice.address, laneKey)
	require.ErrorIs(t, err, tempo.ErrPruned)
	require.Less(t, sent(), 20.0)
	require.Equal(t, 1, fresh.Lost())
	before := sent()
	_, err = fresh.Account(t.Context(), head, tempo.PathUSD, s.alice.address, laneKey)
	require.ErrorIs(t, err, tempo.ErrPruned)
	require.Equal(t, before+2, sent(), "balance and nonce, and no search")
	now = now.Add(time.Hour)
	require.Zero(t, fresh.Lost(), "a later check asks the node again")
	_, err = fresh.Account(t.Context(), head, tempo.PathUSD, s.carol.address, laneKey)
	require.NoError(t, err, "a recent outcome is found")

	for number, want := range map[uint64]bool{1: false, head.Number: true} {
		keeps, err := fresh.KeepsReceipts(t.Context(), number)
		require.NoError(t, err)
		require.Equal(t, want, keeps, "block %d", number)
	}
	require.NotZero(t, testutil.CollectAndCount(registry))
}
