package replica

import (
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the series of a replica. No label has unbounded values.
type metrics struct {
	stage      *prometheus.CounterVec
	votes      *prometheus.CounterVec
	qcFormed   prometheus.Counter
	qcLatency  prometheus.Histogram
	lead       prometheus.Histogram
	depth      prometheus.Histogram
	recovered  *prometheus.CounterVec
	fetches    *prometheus.CounterVec
	turnedAway prometheus.Counter
	evidence   *prometheus.CounterVec
	dropped    *prometheus.CounterVec
	conflicts  prometheus.Counter
	payments   prometheus.Gauge
	expired    prometheus.Counter

	// What each payment counts is looked up once.
	stages map[fastpay.Stage]prometheus.Counter
	voters []prometheus.Counter // of votes, by signer

	last    fastpay.Dropped
	example time.Time // of the last QC that the latency names
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		stage: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_tx_stage_total", Help: "Payments that reached a stage, as this peer derives it.",
		}, []string{"stage"}),
		votes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_cert_received_total", Help: "Valid votes for known payments, counted once per validator and payment, by validator index.",
		}, []string{"validator"}),
		qcFormed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_qc_formed_total", Help: "Payments whose QC this peer holds.",
		}),
		qcLatency: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_qc_latency_seconds", Help: "Time from when this peer first saw a payment until it had the QC.",
			Buckets:                     []float64{.001, .002, .003, .005, .0075, .01, .015, .02, .03, .05, .1, .25, .5, 1, 2.5, 5},
			NativeHistogramBucketFactor: 1.1,
		}),
		lead: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_qc_lead_seconds", Help: "Time from a QC until this peer saw the next block. At most 0 if the payment's block came first.",
			// Up to the bound 0 are the QCs that came too late: the share of the others
			// is exact.
			Buckets:                     []float64{-1, -.5, -.25, -.1, 0, .05, .1, .25, .5, 1, 1.5, 2, 2.5, 3, 3.5, 4, 4.5, 5, 6},
			NativeHistogramBucketFactor: 1.1,
		}),
		depth: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_qc_depth", Help: "Certified but unexecuted payments that a newly certified payment depends on.",
			Buckets: []float64{0, 1, 2, 3, 4, 6, 8, 12, 16, 24, 32},
		}),
		recovered: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_sync_recovered_items_total", Help: "Payments that sync fetched or added votes to, by the reason for the request.",
		}, []string{"kind"}),
		fetches: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_sync_fetches_total", Help: "Sync requests that this peer sent, by reason and result.",
		}, []string{"kind", "result"}),
		turnedAway: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_sync_turned_away_total", Help: "Unknown payments that were not fetched because the validators that voted for them exceeded their fetch quota.",
		}),
		evidence: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_equivocation_total", Help: "Proven equivocations, by kind of offender and, for a validator, by index.",
		}, []string{"kind", "validator"}),
		dropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_board_dropped_total", Help: "Payments and votes that the Board refused or evicted at its limits.",
		}, []string{"what"}),
		conflicts: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_head_conflicts_total", Help: "Finalized blocks reported by validators that differ from this peer's, counted once per validator and height.",
		}),
		payments: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_board_payments", Help: "Payments on the Board.",
		}),
		expired: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_certified_expired_total", Help: "Certified payments that expired without being executed.",
		}),
	}
	m.stages = map[fastpay.Stage]prometheus.Counter{fastpay.StageUnknown: prometheus.NewCounter(prometheus.CounterOpts{Name: "allegro_tx_no_stage_total"})} // shown to nobody
	for _, s := range fastpay.Stages() {
		m.stages[s] = m.stage.WithLabelValues(string(s)) // 0 is told: else the first payment that is stuck or lost would be no growth
	}
	if reg != nil {
		reg.MustRegister(m.stage, m.votes, m.qcFormed, m.qcLatency, m.lead, m.depth, m.recovered, m.fetches, m.turnedAway, m.evidence, m.dropped, m.conflicts, m.payments, m.expired)
	}
	return m
}

// observeBoard copies the Board's own counts.
func (m *metrics) observeBoard(b *fastpay.Board) {
	d := b.Dropped()
	m.dropped.WithLabelValues("payment").Add(float64(d.Payments - m.last.Payments))
	m.dropped.WithLabelValues("stray_vote").Add(float64(d.Votes - m.last.Votes))
	m.dropped.WithLabelValues("settled").Add(float64(d.Settled - m.last.Settled))
	m.last = d
	m.payments.Set(float64(b.Len()))
}

// vote counts a member's vote. Indices are those of committees, so they are bounded.
func (m *metrics) vote(signer int) {
	for signer >= len(m.voters) {
		m.voters = append(m.voters, nil)
	}
	if m.voters[signer] == nil {
		m.voters[signer] = m.votes.WithLabelValues(strconv.Itoa(signer))
	}
	m.voters[signer].Inc()
}

// certified counts a QC: its payment, how long ago that was first seen (negative: in
// an earlier run), and on how many payments it stands.
func (m *metrics) certified(id fastpay.ID, took time.Duration, depth int) {
	m.qcFormed.Inc()
	m.depth.Observe(float64(depth))
	if took < 0 {
		return
	}
	// One payment a second is enough to look at.
	if now := time.Now(); now.Sub(m.example) >= time.Second {
		m.example = now
		m.qcLatency.(prometheus.ExemplarObserver).ObserveWithExemplar(took.Seconds(), prometheus.Labels{"tx": id.String()})
		return
	}
	m.qcLatency.Observe(took.Seconds())
}

// convicted counts a proven equivocation.
func (m *metrics) convicted(e *fastpay.Evidence) {
	validator := ""
	if signer, ok := e.Signer(); ok {
		validator = strconv.Itoa(signer)
	}
	m.evidence.WithLabelValues(evidenceKind(e), validator).Inc()
}

// evidenceKind names a kind of evidence in metrics.
func evidenceKind(e *fastpay.Evidence) string {
	if e.Kind() == fastpay.PayerEvidence {
		return "payer"
	}
	return "validator"
}
