package validator

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// Once a validator may no longer sign, it signs no vote that it decided earlier, at any stage of the pipeline.
func TestVotesOnTheirWayAreNotSigned(t *testing.T) {
	for name, stop := range map[string]func(*fixture, *Validator){
		"a forgotten vote turns up": func(w *fixture, v *Validator) {
			require.NoError(w.t, v.GossipBatch("peer", w.batch(w.tx(0, 0, "forgotten").ID())))
		},
		"it halts": func(_ *fixture, v *Validator) { v.halt.set(errors.New("two final blocks at one height")) },
	} {
		for _, stage := range []string{"decided", "durable"} {
			t.Run(name+", "+stage, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newFixture(t)
					v := w.validator(w.store(vfs.NewMem()))
					e := w.openEngine(v)
					tx := w.tx(0, 0, "")
					w.submit(e, tx)
					require.Len(t, e.outbox, 1)
					if stage == "durable" {
						ballots, err := v.journal.append(e.outbox, time.Now())
						require.NoError(t, err)
						e.outbox = nil
						v.durable <- ballots[0]
					}
					stop(w, v)
					running := make(chan error, 3)
					go func() { running <- v.runCommitter(t.Context()) }()
					go func() { running <- v.runSigner(t.Context()) }()
					go func() { running <- e.run(t.Context()) }()
					synctest.Wait()
					require.Empty(t, v.durable)
					v.replica.Read(func(b *fastpay.Board) {
						require.False(t, b.Voted(tx.ID(), 0), "it signed after it had to stop")
					})
				})
			})
		}
	}
}

// A request that waits for a withdrawn vote is refused.
func TestWithdrawnVotesAreAnswered(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	e := w.openEngine(v)
	tx := w.tx(0, 0, "")
	_, answered := w.submit(e, tx)
	require.False(t, answered)
	require.NoError(t, v.GossipBatch("peer", w.batch(w.tx(0, 0, "forgotten").ID())))
	e.setGate(<-e.abstain)
	require.Empty(t, e.outbox)
	require.Empty(t, e.signing)
	require.Zero(t, e.waiting)
	res, answered := w.submit(e, tx)
	require.True(t, answered)
	require.ErrorIs(t, res.Reject, fastpay.TemporaryUnavailable)
}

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
			time.Sleep(maxRound)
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
	full.round, err = round{}.with(&full, committee, now)
	require.NoError(t, err)
	for range 2 {
		next := ballot{voteSet: voteSet{ids: ids}}
		next.round, err = full.round.with(&next, committee, now)
		require.NoError(t, err)
		require.False(t, full.sameRound(&next))
		full = next
	}
}
