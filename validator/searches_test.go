package validator

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// submitOld submits a payment whose lane requires a search.
func (w *fixture) submitOld(e *engine, tx *fastpay.Tx) <-chan p2p.SubmitResult {
	reply := make(chan p2p.SubmitResult, 1)
	e.decide([]request{{tx: tx, reply: reply, received: time.Now()}})
	e.takeReads([]readResult{{readJob: <-e.reads, err: tempo.ErrSearchRequired}})
	w.serveReads(e)
	return reply
}

func TestRequestsShareASearchAndLeaveRoomForOthers(t *testing.T) {
	w := newFixture(t)
	e := w.openEngine(w.validator(w.store(vfs.NewMem())))
	e.cfg.Limits.Waiting = 4
	old := w.tx(0, 0, "")
	for range 2 {
		require.Empty(t, w.submitOld(e, old))
		w.pinNext(e, tempo.Update{})
	}
	require.Len(t, w.submitOld(e, old), 1, "it is refused")
	require.Len(t, e.searches.jobs, 1)

	e.decide([]request{{tx: w.tx(1, 0, ""), received: time.Now()}})
	w.serveReads(e)
	require.Len(t, e.outbox, 1)

	e.takeReads(e.read(t.Context(), <-e.searches.jobs))
	require.Len(t, e.outbox, 2)
	require.Empty(t, e.searches.byLane)
	require.Empty(t, e.parked)
}

func TestSearchIsRepeatedAfterAFailureOrAFullQueue(t *testing.T) {
	w := newFixture(t)
	e := w.openEngine(w.validator(w.store(vfs.NewMem())))
	e.searches.jobs = make(chan readJob, 1)
	first, second := w.tx(0, 0, ""), w.tx(1, 0, "")
	reply := w.submitOld(e, first)
	require.True(t, (<-w.submitOld(e, second)).Reject.Retryable)
	for _, tx := range []*fastpay.Tx{first, second} {
		e.takeReads([]readResult{{readJob: <-e.searches.jobs, err: tempo.ErrUnreachable}})
		require.True(t, (<-reply).Reject.Retryable)
		require.Zero(t, e.waiting)
		reply = w.submitOld(e, tx)
		require.Len(t, e.searches.jobs, 1)
	}
}

func TestSearchesDoNotPostponeTheReadOfAPolicy(t *testing.T) {
	w := newFixture(t)
	e := w.openEngine(w.validator(w.store(vfs.NewMem())))
	for payer := range maxEagerReads + 1 {
		w.submitOld(e, w.tx(1+payer, 0, ""))
	}
	e.decide([]request{{tx: w.tx(0, 0, ""), received: time.Now()}})
	require.Len(t, e.reads, 2, "the lane and the policy")
}
