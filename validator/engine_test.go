package validator

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

// submit passes a payment to the engine, serves its reads, and returns the result if there is one yet.
func (w *fixture) submit(e *engine, tx *fastpay.Tx) (p2p.SubmitResult, bool) {
	w.t.Helper()
	reply := make(chan p2p.SubmitResult, 1)
	e.decide([]request{{tx: tx, reply: reply}})
	w.serveReads(e)
	select {
	case res := <-reply:
		return res, true
	default:
		return p2p.SubmitResult{}, false
	}
}

// openEngine returns an engine that may sign and has pinned a block.
func (w *fixture) openEngine(v *Validator) *engine {
	w.t.Helper()
	e := v.engine
	h := w.chain.block(1, 0)
	e.pin(tempo.Update{Latest: h, Finalized: h, FinalizedSeen: time.Now()})
	<-e.views
	e.open(gate{committee: w.committee.ID()})
	return e
}

// Each obstacle to voting is reported. The payment waits, and is decided when the last obstacle is gone.
func TestNothingIsSignedBeforeRecoveryAndBlock(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	e := v.engine
	tx := w.tx(0, 0, "")
	refusal := func(text string) {
		t.Helper()
		res, ok := w.submit(e, tx)
		require.True(t, ok)
		require.ErrorIs(t, res.Reject, fastpay.TemporaryUnavailable)
		require.Contains(t, res.Reject.Text, text)
		require.Empty(t, e.outbox)
	}
	refusal("recovering")
	e.open(gate{committee: w.committee.ID()})
	refusal("has not reported a finalized block")
	h := w.chain.block(1, 0)
	e.pin(tempo.Update{Latest: h, Finalized: h, FinalizedSeen: time.Now()})
	w.serveReads(e)
	require.Len(t, e.outbox, 1)
	require.Equal(t, tx.ID(), e.outbox[0].Tx.ID())
	require.Zero(t, e.pool.len())
}

// An own vote that the store lacks is detected before any waiting payment gets a vote, whether it arrives by sync or by
// gossip.
func TestForgottenVoteClosesTheGateFirst(t *testing.T) {
	for name, arrive := range map[string]func(w *fixture, v *Validator, tx *fastpay.Tx){
		"with its payment, by sync": func(w *fixture, v *Validator, tx *fastpay.Tx) {
			require.NoError(w.t, v.replica.Update(func(b *fastpay.Board) {
				require.NoError(w.t, b.AddTx(tx))
				require.NoError(w.t, b.AddCertificate(w.batch(tx.ID()).Certificate(0)))
			}))
		},
		"without it, by gossip": func(w *fixture, v *Validator, tx *fastpay.Tx) {
			require.NoError(w.t, v.GossipBatch("peer", w.batch(tx.ID())))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			v := w.validator(w.store(vfs.NewMem()))
			e := v.engine
			h := w.chain.block(1, 0)
			e.pin(tempo.Update{Latest: h, Finalized: h, FinalizedSeen: time.Now()})
			waiting, forgotten := w.tx(0, 0, ""), w.tx(0, 0, "forgotten")
			_, ok := w.submit(e, waiting)
			require.True(t, ok)
			arrive(w, v, forgotten)
			e.open(gate{committee: w.committee.ID()})
			w.serveReads(e)
			require.Empty(t, e.outbox, "it still votes")
			res, ok := w.submit(e, waiting)
			require.True(t, ok)
			require.Contains(t, res.Reject.Text, "rolled back")
			e.open(gate{committee: w.committee.ID()})
			require.ErrorIs(t, e.seats.of(w.committee.ID()).closed, errAbstain, "an abstention stays")
		})
	}
}

// An own vote that the store contains does not stop signing when gossip returns it.
func TestOwnVoteComesBackUnchanged(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	e := w.openEngine(v)
	tx := w.tx(0, 0, "")
	_, answered := w.submit(e, tx)
	require.False(t, answered, "there is no response before the vote is durable")
	_, err := v.journal.append(e.outbox, time.Now())
	require.NoError(t, err)
	require.NoError(t, v.GossipBatch("peer", w.batch(tx.ID())))
	e.followBoard()
	require.NoError(t, e.seats.of(w.committee.ID()).closed)
	require.Empty(t, e.abstain)
}

// After a halt, waiting and later requests are refused with the reason. A vote that was already signed is still
// returned.
func TestStopAnswersWaitingRequests(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	e := w.openEngine(v)
	signed, waiting := w.tx(0, 0, ""), w.tx(1, 0, "")
	require.NoError(t, v.replica.Update(func(b *fastpay.Board) {
		require.NoError(t, b.AddTx(signed))
		require.NoError(t, b.AddCertificate(w.batch(signed.ID()).Certificate(0)))
	}))
	reply := make(chan p2p.SubmitResult, 1)
	e.decide([]request{{tx: waiting, reply: reply}})
	w.serveReads(e)
	require.Empty(t, reply)
	v.halt.set(errors.New("the disk is gone"))
	v.halt.set(errors.New("something else"))
	<-e.stopped
	e.failWaiting()
	res := <-reply
	require.Equal(t, waiting.ID(), res.ID)
	require.ErrorIs(t, res.Reject, fastpay.TemporaryUnavailable)
	require.Contains(t, res.Reject.Text, "the disk is gone", "the first reason stays")

	res, ok := w.submit(e, waiting)
	require.True(t, ok)
	require.Contains(t, res.Reject.Text, "the disk is gone")
	res, ok = w.submit(e, signed)
	require.True(t, ok)
	require.NotNil(t, res.Certificate)
	require.EqualError(t, v.Halted(), "the disk is gone")
}

// A failed read pools the payment, and the next submission repeats the read.
func TestFailingReadsAreRetried(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	e := w.openEngine(v)
	tx := w.tx(0, 0, "")
	w.chain.err = tempo.ErrUnreachable
	res, ok := w.submit(e, tx)
	require.True(t, ok)
	require.ErrorIs(t, res.Reject, fastpay.TemporaryUnavailable)
	require.True(t, res.Reject.Retryable)
	require.Equal(t, 1, e.pool.len())
	w.chain.err = nil
	_, ok = w.submit(e, tx)
	require.False(t, ok)
	require.Len(t, e.outbox, 1)
}

// If the node has pruned the lane's last transaction, the refusal is permanent and explains why.
func TestUnknownPayerHistoryIsReported(t *testing.T) {
	w := newFixture(t)
	e := w.openEngine(w.validator(w.store(vfs.NewMem())))
	w.chain.err = fmt.Errorf("block 7: %w", tempo.ErrPruned)
	res, ok := w.submit(e, w.tx(0, 0, ""))
	require.True(t, ok)
	require.ErrorIs(t, res.Reject, fastpay.TemporaryUnavailable)
	require.False(t, res.Reject.Retryable)
	require.Contains(t, res.Reject.Text, "cannot determine your account's last payment")
	require.Zero(t, e.pool.len())
}

// A payment is submitted repeatedly while the node hangs, and then while its vote is unsigned. Requests beyond the
// limit are refused immediately, and the others eventually get the certificate.
func TestWaitingRequestsAreBounded(t *testing.T) {
	w := newFixture(t)
	registry := prometheus.NewRegistry()
	cfg := w.config(w.store(vfs.NewMem()))
	cfg.Limits.Waiting, cfg.Registerer = 4, registry
	v, err := New(cfg)
	require.NoError(t, err)
	defer func() { require.NoError(t, v.node.Close()) }()
	e, tx := w.openEngine(v), w.tx(0, 0, "")
	replies := make(chan p2p.SubmitResult, 100)
	submit := func(n int) {
		for range n {
			e.decide([]request{{tx: tx, reply: replies}})
		}
	}
	busy := func(n int) {
		t.Helper()
		for range n {
			select {
			case res := <-replies:
				require.ErrorIs(t, res.Reject, fastpay.TemporaryUnavailable)
				require.Contains(t, res.Reject.Text, "send again later")
			default:
				t.Fatal("nothing was answered")
			}
		}
		require.Empty(t, replies)
	}
	submit(7) // the node hangs
	busy(3)
	other := w.tx(1, 0, "")
	e.decide([]request{{tx: other}})
	require.NotContains(t, e.parked, readKey{block: e.header, lane: other.Lane()}, "requests without a caller count against the limit too")
	require.Contains(t, e.pool.items, other.ID())

	w.serveReads(e)
	require.Empty(t, e.parked)
	require.Len(t, e.outbox, 1)
	submit(2) // the disk hangs
	busy(2)
	require.NoError(t, v.replica.Update(func(b *fastpay.Board) { require.NoError(t, b.AddBatch(w.batch(tx.ID()))) }))
	e.answerSigned([]fastpay.ID{tx.ID()})
	require.Len(t, replies, 4)
	for range 4 {
		require.NotNil(t, (<-replies).Certificate)
	}
	require.Zero(t, e.waiting)
	require.Empty(t, e.signing)
	require.Equal(t, 6.0, counter(t, registry, "allegro_validator_dropped_total"))
}

// A permanent refusal is stored once with its payment. A temporary one is not stored.
func TestPermanentRefusalsAreServedBySync(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	e := w.openEngine(v)
	first, second, early := w.tx(0, 0, ""), w.tx(0, 0, "again"), w.tx(1, 3, "")
	require.NoError(t, v.replica.Update(func(b *fastpay.Board) {
		for _, tx := range []*fastpay.Tx{first, second, early} {
			require.NoError(t, b.AddTx(tx))
		}
	}))
	for _, tx := range []*fastpay.Tx{first, second, early} {
		w.submit(e, tx)
	}
	rejects := func(tx *fastpay.Tx) []fastpay.Reject {
		resp, err := v.Sync(t.Context(), "peer", p2p.SyncRequest{Kind: p2p.SyncIDs, IDs: []fastpay.ID{tx.ID()}})
		require.NoError(t, err)
		return resp.Items[0].Rejects
	}
	require.Empty(t, rejects(first))
	require.Empty(t, rejects(early), "it may become valid")
	require.Len(t, rejects(second), 1)
	require.Equal(t, fastpay.Equivocation, rejects(second)[0].Code)
	require.False(t, rejects(second)[0].Retryable)

	var before, after uint64
	v.replica.Read(func(b *fastpay.Board) { before = b.Version() })
	res, answered := w.submit(e, second)
	require.True(t, answered)
	require.Equal(t, fastpay.Equivocation, res.Reject.Code)
	v.replica.Read(func(b *fastpay.Board) { after = b.Version() })
	require.Equal(t, before, after, "the same refusal is not stored again")
}

// The fetcher skips payments that have a vote or QC by now. For the others it requests the lowest missing slot and the
// parents without a QC.
func TestSearchesForMissingPayments(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	parent := w.tx(9, 0, "")
	a, b, done := w.tx(0, 5, ""), w.tx(0, 6, "", parent.ID()), w.tx(0, 4, "")
	require.NoError(t, v.replica.Update(func(board *fastpay.Board) {
		for _, tx := range []*fastpay.Tx{a, b, done} {
			require.NoError(t, board.AddTx(tx))
		}
		require.NoError(t, board.AddCertificate(w.batch(done.ID()).Certificate(0)))
	}))
	lack := v.stillMissing([]missing{{done, 0}, {b, 3}, {a, 2}})
	require.Equal(t, uint64(2), lack.Lanes[a.LaneID()])
	require.Equal(t, []fastpay.ID{parent.ID()}, lack.IDs)
	require.True(t, v.stillMissing([]missing{{done, 0}}).None())

	require.NoError(t, v.replica.Update(func(board *fastpay.Board) {
		require.NoError(t, board.AddTx(w.tx(0, 2, "")))
	}))
	require.Equal(t, uint64(3), v.stillMissing([]missing{{a, 2}}).Lanes[a.LaneID()], "stored payments are not fetched")
	env := b.Envelope()
	env.Seq, env.Prev = 7, b.ID()
	next, err := w.rules.SignTx(env, w.key("payer", 0))
	require.NoError(t, err)
	require.Equal(t, fastpay.Lack{IDs: []fastpay.ID{parent.ID()}}, v.stillMissing([]missing{{next, 2}}), "its predecessor is stored")
}

func TestFetchedPaymentsAreQueuedAfterTheFetchEnds(t *testing.T) {
	w := newFixture(t)
	v := w.validator(w.store(vfs.NewMem()))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	tx, room := w.tx(0, 0, ""), cap(v.engine.requests)
	for range room + 1 {
		v.enqueueFetched(ctx, tx)
	}
	require.Len(t, v.engine.requests, room)
	require.Equal(t, 1.0, testutil.ToFloat64(v.metrics.dropped.WithLabelValues("intake")))
}
