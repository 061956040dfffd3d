package validator

import (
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
