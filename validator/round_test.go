package validator

import (
	"context"
	"errors"
	"sync/atomic"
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
	full.round, err = round{}.with(&full, committee, now, pace{})
	require.NoError(t, err)
	for range 2 {
		next := ballot{voteSet: voteSet{ids: ids}}
		next.round, err = full.round.with(&next, committee, now, pace{})
		require.NoError(t, err)
		require.False(t, full.sameRound(&next))
		full = next
	}
}

const ms = time.Millisecond

// gossip is a published round.
type gossip struct {
	at    time.Duration // since the start of the test, which is a multiple of every interval
	votes int
}

// roundsTest feeds ballots to a validator's publisher, in virtual time.
type roundsTest struct {
	*fixture
	v        *Validator
	payers   int
	observed bool         // an aggregator subscribes to the votes
	lateness atomic.Int64 // of the publisher's timers, as a time.Duration
	gossiped chan gossip
}

func newRoundsTest(t *testing.T, validators int) *roundsTest {
	r := &roundsTest{fixture: newFixtureAmong(t, validators), gossiped: make(chan gossip, 1_000)}
	r.v = r.validator(r.store(vfs.NewMem()))
	r.openEngine(r.v)
	r.v.journal.pace = func(c common.Hash) pace { return pace{urgent: r.observed, saturated: r.v.paceOf(c).saturated} }
	start := time.Now()
	r.v.publisher.after = func(d time.Duration) <-chan time.Time { return time.After(d + time.Duration(r.lateness.Load())) }
	r.v.publisher.gossip = func(_ context.Context, b *fastpay.Batch) error {
		r.gossiped <- gossip{time.Since(start), len(b.IDs())}
		return nil
	}
	go func() { _ = r.v.publisher.run(t.Context()) }()
	return r
}

// vote syncs and signs one ballot.
func (r *roundsTest) vote(txs ...*fastpay.Tx) { r.sign(r.votes(r.v.journal, txs...)[0]) }

// sign passes a synced ballot to the publisher.
func (r *roundsTest) sign(b ballot) {
	batch, err := r.v.signBatch(r.t.Context(), b.committee, b.voteSet)
	require.NoError(r.t, err)
	r.v.publisher.signed <- signedBatch{batch, b}
}

// voteSteadily signs ballots for payments of different lanes, with a pause after each.
func (r *roundsTest) voteSteadily(ballots, size int, pause time.Duration) {
	for range ballots {
		txs := make([]*fastpay.Tx, size)
		for i := range txs {
			txs[i] = r.tx(r.payers, 0, "")
			r.payers++
		}
		r.vote(txs...)
		time.Sleep(pause)
	}
}

// takeGossip returns the rounds since the last call.
func (r *roundsTest) takeGossip() (rounds []gossip) {
	synctest.Wait()
	for len(r.gossiped) > 0 {
		rounds = append(rounds, <-r.gossiped)
	}
	return rounds
}

func TestLengthOfRounds(t *testing.T) {
	for name, tc := range map[string]struct {
		start, every  time.Duration
		ballots, size int
		oneLane       bool
		observed      bool
		want          []gossip
	}{
		"rare votes":    {ballots: 2, size: 1, every: 150 * ms, want: []gossip{{4 * ms, 1}, {154 * ms, 1}}},
		"steady votes":  {ballots: 15, size: 1, every: 11 * ms, want: []gossip{{4 * ms, 1}, {100 * ms, 9}, {200 * ms, 5}}},
		"a later start": {start: 35 * ms, ballots: 10, size: 1, every: 11 * ms, want: []gossip{{39 * ms, 1}, {100 * ms, 5}, {200 * ms, 4}}},
		"an aggregator": {ballots: 3, size: 1, every: 10 * ms, observed: true, want: []gossip{{4 * ms, 1}, {14 * ms, 1}, {24 * ms, 1}}},
		"a busy lane":   {ballots: 10, size: 1, every: 5 * ms, oneLane: true, want: []gossip{{4 * ms, 1}, {40 * ms, 8}, {100 * ms, 1}}},
		"large rounds":  {ballots: 3, size: 32, every: 10 * ms, want: []gossip{{4 * ms, 32}, {35 * ms, 64}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRoundsTest(t, 20) // without saturation, the size does not matter
				r.observed = tc.observed
				time.Sleep(tc.start)
				if tc.oneLane {
					for seq := range uint64(tc.ballots) {
						r.vote(r.tx(0, seq, ""))
						time.Sleep(tc.every)
					}
				} else {
					r.voteSteadily(tc.ballots, tc.size, tc.every)
				}
				time.Sleep(time.Second)
				require.Equal(t, tc.want, r.takeGossip())
			})
		})
	}
}

// A ballot joins a round just before its end, and is signed only afterwards. The round waits for it, unless the disk or
// the signer hangs.
func TestRoundWaitsForItsLastBallot(t *testing.T) {
	for signing, want := range map[time.Duration][]gossip{
		30 * ms:     {{32 * ms, 2}},
		time.Second: {{204 * ms, 1}, {1_002 * ms, 2}},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRoundsTest(t, 4)
			r.voteSteadily(1, 1, 2*ms)
			slow := r.votes(r.v.journal, r.tx(1, 0, ""))[0]
			time.Sleep(signing)
			r.sign(slow)
			time.Sleep(time.Second)
			require.Equal(t, want, r.takeGossip())
		})
	}
}

// While its timers are late, a validator of a large committee gossips fewer rounds. It returns to short ones afterwards.
func TestSaturationLengthensTheRoundsOfALargeCommittee(t *testing.T) {
	for validators, want := range map[int]time.Duration{2: 100 * ms, 4: 100 * ms, 8: 200 * ms, 20: 500 * ms, 40: 500 * ms} {
		synctest.Test(t, func(t *testing.T) {
			r := newRoundsTest(t, validators)
			lastInterval := func(votes int) time.Duration {
				r.voteSteadily(votes, 1, 100*ms)
				rounds := r.takeGossip()
				return rounds[len(rounds)-1].at - rounds[len(rounds)-2].at
			}
			time.Sleep(50 * ms)
			r.lateness.Store(int64(3 * ms))
			require.Equal(t, want, lastInterval(20), "%d validators", validators)
			r.lateness.Store(0)
			require.Equal(t, 100*ms, lastInterval(60), "%d validators", validators)
		})
	}
}

// Long rounds end early for the same reasons as short ones, but hold more votes.
func TestEarlyEndsOfLongRounds(t *testing.T) {
	w, now := newFixtureAmong(t, 20), time.Unix(1_000, 0)
	votes := func(count, lanes int) *ballot {
		b := new(ballot)
		for i := range count {
			tx := w.tx(i%lanes, uint64(i/lanes), "")
			b.ids, b.payments = append(b.ids, tx.ID()), append(b.payments, tx)
		}
		return b
	}
	for name, tc := range map[string]struct {
		ballot *ballot
		urgent bool
		want   time.Duration
	}{
		"not full":      {ballot: votes(319, 319), want: 500 * ms},
		"full":          {ballot: votes(320, 320), want: 4 * ms},
		"a busy lane":   {ballot: votes(8, 1), want: 4 * ms},
		"an aggregator": {ballot: votes(1, 1), urgent: true, want: 4 * ms},
	} {
		next, err := round{end: now}.with(tc.ballot, w.committee, now, pace{urgent: tc.urgent, saturated: true})
		require.NoError(t, err)
		require.Equal(t, tc.want, next.end.Sub(now), name)
	}
}
