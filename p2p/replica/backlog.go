package replica

import (
	"container/list"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/prometheus/client_golang/prometheus"
)

// backlog lists the certified payments that no block has executed. The Board never evicts those, so its limits bound
// the list. Its times are those of [Config.Wall].
type backlog struct {
	waiting  list.List // of *backlogEntry, oldest first
	progress time.Time // when a block last executed one of them
}

type backlogEntry struct {
	tx    *fastpay.Tx
	log   *stepLog
	since time.Time
}

// trackBacklog adds a payment to the backlog or removes it, according to its stage. The caller holds mu.
func (r *Replica) trackBacklog(tx *fastpay.Tx, t *stepLog, stage fastpay.Stage) {
	waits := stage == fastpay.StageCertified || stage == fastpay.StageQueuedOnchain
	switch entry := t.backlog; {
	case waits && entry == nil:
		t.backlog = r.backlog.waiting.PushBack(&backlogEntry{tx, t, r.cfg.Wall()})
	case !waits && entry != nil:
		w := r.backlog.waiting.Remove(entry).(*backlogEntry)
		t.backlog = nil
		if stage.Executed() {
			r.backlog.progress = r.cfg.Wall()
		}
		// A peer that starts or catches up also receives QCs that expired long ago.
		if stage == fastpay.StageExpired && chainTime(tx.Envelope().ValidBefore).After(w.since) {
			r.metrics.expired.Inc()
			logger.Errorw("a certified payment has expired", "tx", tx.ID(), "payee", tx.Recipient())
		}
	}
}

// Backlog describes the certified payments that no block has executed. It visits only the payments that it skips,
// and the oldest of the others.
//
// A payment ages only up to the time of the newest block, so a peer whose chain node is behind does not count payments that
// later blocks may have executed. For the same reason a payment is skipped until the node has reported on its lane.
func (r *Replica) Backlog() health.Backlog {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, latest := r.cfg.Wall(), chainTime(r.board.Latest().Time)
	ageOf := func(since time.Time) time.Duration { return max(min(now.Sub(since), latest.Sub(since)), 0) }
	queue := &r.backlog.waiting
	var out health.Backlog
	for next := queue.Front(); next != nil; {
		w := next.Value.(*backlogEntry)
		next = next.Next()
		id := w.tx.ID()
		if stage := r.board.Stage(id); stage.Terminal() { // the end of an epoch does not count as a change of the Board
			r.trackBacklog(w.tx, w.log, stage)
			continue
		}
		if r.board.Unread(id) {
			continue
		}
		deadline, _ := r.board.Deadline(id)
		out.Oldest, out.Age, out.Left = id.Hex(), ageOf(w.since), chainTime(deadline).Sub(latest)
		out.Stalled = min(out.Age, ageOf(r.backlog.progress))
		break
	}
	out.Payments = queue.Len()
	return out
}

// Unsettled returns the certified payments that no block has executed, each with the time at which this run first saw
// it certified. It can include payments whose lanes the node has not reported yet.
func (r *Replica) Unsettled() map[fastpay.ID]time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	since := make(map[fastpay.ID]time.Time, r.backlog.waiting.Len())
	for e := r.backlog.waiting.Front(); e != nil; e = e.Next() {
		w := e.Value.(*backlogEntry)
		since[w.tx.ID()] = w.since
	}
	return since
}

// chainTime converts chain seconds to a time.
func chainTime(seconds uint64) time.Time { return time.Unix(int64(min(seconds, 1<<40)), 0) }

func (r *Replica) registerBacklog(reg prometheus.Registerer) {
	reg.MustRegister(
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "allegro_unsettled_payments", Help: "Certified payments that no block has executed.",
		}, func() float64 { return float64(r.Backlog().Payments) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "allegro_unsettled_age_seconds", Help: "Age of the oldest certified payment that no block has executed; 0 if there is none.",
		}, func() float64 { return r.Backlog().Age.Seconds() }),
	)
}
