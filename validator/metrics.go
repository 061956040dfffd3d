package validator

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics are the series of a validator. No label has unbounded values.
type metrics struct {
	issued    prometheus.Counter
	rejected  *prometheus.CounterVec
	pool      prometheus.Gauge
	dropped   *prometheus.CounterVec
	batchSize prometheus.Histogram
	syncTime  prometheus.Histogram
	reads     *prometheus.CounterVec
	signing   prometheus.Gauge
	pinned    prometheus.Gauge
}

func newMetrics(reg prometheus.Registerer) *metrics {
	f := promauto.With(reg)
	return &metrics{
		issued: f.NewCounter(prometheus.CounterOpts{
			Name: "allegro_cert_issued_total", Help: "Votes signed and published.",
		}),
		rejected: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_tx_rejected_total", Help: "Decisions against a payment, by code.",
		}, []string{"code"}),
		pool: f.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_validator_pool_payments", Help: "Refused payments kept because they may become valid.",
		}),
		dropped: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_validator_dropped_total", Help: "Payments dropped because a bounded queue was full.",
		}, []string{"where"}),
		batchSize: f.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_validator_batch_votes", Help: "Votes under one signature.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 11),
		}),
		syncTime: f.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_journal_sync_seconds", Help: "Time of one synced commit of votes.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 14),
		}),
		reads: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_validator_chain_reads_total", Help: "Reads of chain state for decisions, by what and result.",
		}, []string{"what", "result"}),
		signing: f.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_validator_signing", Help: "1 while this validator may sign, 0 while it recovers or has stopped.",
		}),
		pinned: f.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_validator_pinned_height", Help: "Height of the finalized block that decisions read.",
		}),
	}
}

// countRead counts a read of chain state by its result.
func (m *metrics) countRead(what string, err error) {
	result := "ok"
	if err != nil {
		result = "error"
	}
	m.reads.WithLabelValues(what, result).Inc()
}
