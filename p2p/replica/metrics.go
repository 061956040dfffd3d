package replica

import (
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/metric"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the metrics of a replica. No label has unbounded values.
type metrics struct {
	stage     *prometheus.CounterVec
	votes     *prometheus.CounterVec
	qcFormed  prometheus.Counter
	qcLatency prometheus.Observer
	lead      prometheus.Observer
	depth     prometheus.Histogram
	recovered *prometheus.CounterVec
	fetches   *prometheus.CounterVec
	overQuota prometheus.Counter
	evidence  *prometheus.CounterVec
	conflicts prometheus.Counter
	payments  prometheus.Gauge
	expired   prometheus.Counter
	unaudited prometheus.Counter

	// Counters that every payment updates are looked up only once.
	stages map[fastpay.Stage]prometheus.Counter
	voters []prometheus.Counter // children of votes, by signer index

	droppedPayments, droppedVotes, droppedSettled, unrepaired, uncompleted, unsearched prometheus.Counter

	last         fastpay.Dropped
	lastExemplar time.Time // when qcLatency last got an exemplar
}

func newMetrics(reg prometheus.Registerer) *metrics {
	var set metric.Set
	m := &metrics{
		stage:    set.Counter("allegro_tx_stage_total", "Payments that reached a stage, as this peer derives it.", "stage"),
		votes:    set.Counter("allegro_cert_received_total", "Valid votes for known payments, counted once per validator and payment, by validator index.", "validator"),
		qcFormed: set.Counter("allegro_qc_formed_total", "Payments whose QC this peer holds.").WithLabelValues(),
		qcLatency: set.Histogram("allegro_qc_latency_seconds", "Time from when this peer first saw a payment until it had the QC.",
			[]float64{.001, .002, .003, .005, .0075, .01, .015, .02, .03, .05, .1, .25, .5, 1, 2.5, 5}).WithLabelValues(),
		lead: set.Histogram("allegro_qc_lead_seconds", "Time from a QC until this peer saw the next block. At most 0 if the payment's block came first.",
			// The bucket with bound 0 counts exactly the QCs that came after their block.
			[]float64{-1, -.5, -.25, -.1, 0, .05, .1, .25, .5, 1, 1.5, 2, 2.5, 3, 3.5, 4, 4.5, 5, 6}).WithLabelValues(),
		depth: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_qc_depth", Help: "Certified but unexecuted payments that a newly certified payment depends on.",
			Buckets: []float64{0, 1, 2, 3, 4, 6, 8, 12, 16, 24, 32},
		}),
		recovered: set.Counter("allegro_sync_recovered_items_total", "Payments that sync fetched or added votes to, by the reason for the request.", "kind"),
		fetches:   set.Counter("allegro_sync_fetches_total", "Sync requests that this peer sent, by reason and result.", "kind", "result"),
		overQuota: set.Counter("allegro_sync_turned_away_total", "Unknown payments that were not fetched because the validators that voted for them exceeded their fetch quota.").WithLabelValues(),
		evidence:  set.Counter("allegro_equivocation_total", "Proven equivocations, by kind of offender and, for a validator, by index.", "kind", "validator"),
		conflicts: set.Counter("allegro_head_conflicts_total", "Finalized blocks reported by validators that differ from this peer's, counted once per validator and height.").WithLabelValues(),
		payments:  set.Gauge("allegro_board_payments", "Payments on the Board.").WithLabelValues(),
		expired:   set.Counter("allegro_certified_expired_total", "Certified payments that expired without being executed.").WithLabelValues(),
	}
	dropped := set.Counter("allegro_board_dropped_total", "Payments and votes that the Board refused or evicted at its limits.", "what")
	m.droppedPayments, m.droppedVotes, m.droppedSettled = dropped.WithLabelValues("payment"), dropped.WithLabelValues("stray_vote"), dropped.WithLabelValues("settled")
	m.unaudited, m.unrepaired = dropped.WithLabelValues("audit"), dropped.WithLabelValues("repair")
	m.uncompleted, m.unsearched = dropped.WithLabelValues("dependencies"), dropped.WithLabelValues("search")
	m.stages = map[fastpay.Stage]prometheus.Counter{fastpay.StageUnknown: prometheus.NewCounter(prometheus.CounterOpts{Name: "allegro_tx_no_stage_total"})} // never registered
	for _, s := range fastpay.Stages() {
		m.stages[s] = m.stage.WithLabelValues(string(s)) // export 0, or the first stuck or lost payment would not show as an increase
	}
	set = append(set, m.depth)
	set.MustRegister(reg)
	return m
}

// observeBoard copies the Board's own counts.
func (m *metrics) observeBoard(b *fastpay.Board) {
	d := b.Dropped()
	m.droppedPayments.Add(float64(d.Payments - m.last.Payments))
	m.droppedVotes.Add(float64(d.Votes - m.last.Votes))
	m.droppedSettled.Add(float64(d.Settled - m.last.Settled))
	m.last = d
	m.payments.Set(float64(b.Len()))
}

// vote counts a validator's vote. The committee's size bounds the label values.
func (m *metrics) vote(signer int) {
	for signer >= len(m.voters) {
		m.voters = append(m.voters, nil)
	}
	if m.voters[signer] == nil {
		m.voters[signer] = m.votes.WithLabelValues(strconv.Itoa(signer))
	}
	m.voters[signer].Inc()
}

// certified counts a QC. took is the time since its payment was first seen, or negative if that was in an earlier run.
// depth is the number of payments that it depends on.
func (m *metrics) certified(id fastpay.ID, took time.Duration, depth int) {
	m.qcFormed.Inc()
	m.depth.Observe(float64(depth))
	if took < 0 {
		return
	}
	// One exemplar per second is enough.
	if now := time.Now(); now.Sub(m.lastExemplar) >= time.Second {
		m.lastExemplar = now
		m.qcLatency.(prometheus.ExemplarObserver).ObserveWithExemplar(took.Seconds(), prometheus.Labels{"tx": id.String()})
		return
	}
	m.qcLatency.Observe(took.Seconds())
}

func (m *metrics) equivocation(e *fastpay.Evidence) {
	validator := ""
	if signer, ok := e.Signer(); ok {
		validator = strconv.Itoa(signer)
	}
	m.evidence.WithLabelValues(evidenceKind(e), validator).Inc()
}

// evidenceKind returns the metric label of a proof's offender.
func evidenceKind(e *fastpay.Evidence) string {
	if e.Kind() == fastpay.PayerEvidence {
		return "payer"
	}
	return "validator"
}
