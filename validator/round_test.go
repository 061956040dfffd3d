package validator

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/stretchr/testify/require"
)

// Votes in quick succession are gossiped under one root, which survives a power cut. After a halt they are not
// gossiped.
func TestVotesAreGossipedInRounds(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t)
			fs := vfs.NewCrashableMem()
			v := w.validator(w.store(fs))
			w.openEngine(v)
			var gossiped []*fastpay.Batch
			v.publisher.gossip = func(_ context.Context, b *fastpay.Batch) error {
				after := w.journal(w.store(fs.CrashClone(vfs.CrashCloneCfg{})))
				root, err := fastpay.BatchRoot(b.IDs())
				require.NoError(t, err)
				known, err := after.has(b.IDs()[0], root)
				require.NoError(t, err)
				require.True(t, known, "the root is on disk before it is published")
				gossiped = append(gossiped, b)
				return nil
			}
			go func() { _ = v.publisher.run(t.Context()) }()
			vote := func(payer int) fastpay.ID {
				b := w.votes(v.journal, w.tx(payer, 0, ""))[0]
				batch, err := v.signBatch(t.Context(), b.committee, b.voteSet)
				require.NoError(t, err)
				v.publisher.signed <- signedBatch{batch, b}
				synctest.Wait()
				return b.ids[0]
			}
			first := []fastpay.ID{vote(0), vote(1)}
			require.Empty(t, gossiped)
			if stopped {
				v.halt.set(errors.New("two final blocks at one height"))
			}
			time.Sleep(maxRound)
			synctest.Wait()
			if stopped {
				require.Empty(t, gossiped)
				return
			}
			last := vote(2)
			time.Sleep(roundInterval)
			synctest.Wait()
			require.Len(t, gossiped, 2)
			require.ElementsMatch(t, first, gossiped[0].IDs())
			require.Equal(t, []fastpay.ID{last}, gossiped[1].IDs())
		})
	}
}

// A full round is followed by a new one, even at the same instant.
func TestFullRoundIsNotTheNext(t *testing.T) {
	now := time.Unix(1_000, 0)
	ids := make([]fastpay.ID, fastpay.MaxBatch)
	for i := range ids {
		ids[i] = fastpay.ID{byte(i >> 8), byte(i)}
	}
	full, committee := ballot{voteSet: voteSet{ids: ids}}, newFixture(t).committee
	var err error
	full.round, err = round{}.with(&full, committee, now, false)
	require.NoError(t, err)
	for range 2 {
		next := ballot{voteSet: voteSet{ids: ids}}
		next.round, err = full.round.with(&next, committee, now, false)
		require.NoError(t, err)
		require.False(t, full.sameRound(&next))
		full = next
	}
}

func TestLengthOfRounds(t *testing.T) {
	const ms = time.Millisecond
	type gossip struct {
		at    time.Duration
		votes int
	}
	for name, tc := range map[string]struct {
		ballots, size int
		every         time.Duration
		oneLane       bool
		observed      bool
		want          []gossip
	}{
		"rare votes":    {ballots: 2, size: 1, every: 150 * ms, want: []gossip{{4 * ms, 1}, {154 * ms, 1}}},
		"steady votes":  {ballots: 15, size: 1, every: 10 * ms, want: []gossip{{4 * ms, 1}, {104 * ms, 10}, {204 * ms, 4}}},
		"an aggregator": {ballots: 3, size: 1, every: 10 * ms, observed: true, want: []gossip{{4 * ms, 1}, {14 * ms, 1}, {24 * ms, 1}}},
		"a busy lane":   {ballots: 10, size: 1, every: 5 * ms, oneLane: true, want: []gossip{{4 * ms, 1}, {40 * ms, 8}, {140 * ms, 1}}},
		"large rounds":  {ballots: 3, size: 32, every: 10 * ms, want: []gossip{{4 * ms, 32}, {35 * ms, 64}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				v := w.validator(w.store(vfs.NewMem()))
				w.openEngine(v)
				v.journal.urgent = func(common.Hash) bool { return tc.observed }
				start, gossiped := time.Now(), make(chan gossip, tc.ballots)
				v.publisher.gossip = func(_ context.Context, b *fastpay.Batch) error {
					gossiped <- gossip{time.Since(start), len(b.IDs())}
					return nil
				}
				go func() { _ = v.publisher.run(t.Context()) }()
				for n := range tc.ballots {
					txs := make([]*fastpay.Tx, tc.size)
					for i := range txs {
						if tc.oneLane {
							txs[i] = w.tx(0, uint64(n*tc.size+i), "")
						} else {
							txs[i] = w.tx(n*tc.size+i, 0, "")
						}
					}
					b := w.votes(v.journal, txs...)[0]
					batch, err := v.signBatch(t.Context(), b.committee, b.voteSet)
					require.NoError(t, err)
					v.publisher.signed <- signedBatch{batch, b}
					time.Sleep(tc.every)
				}
				for _, want := range tc.want {
					require.Equal(t, want, <-gossiped)
				}
			})
		})
	}
}
