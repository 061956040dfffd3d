package validator

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics holds a validator's series. Every label has a bounded set of values.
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
			Name: "allegro_tx_rejected_total", Help: "Payments refused, by code.",
		}, []string{"code"}),
		pool: f.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_validator_pool_payments", Help: "Refused payments that are kept because they may become valid.",
		}),
		dropped: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_validator_dropped_total", Help: "Payments dropped because a bounded queue was full.",
		}, []string{"where"}),
		batchSize: f.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_validator_batch_votes", Help: "Votes per signed batch.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 11),
		}),
		syncTime: f.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_journal_sync_seconds", Help: "Duration of one synced commit of votes.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 14),
		}),
		reads: f.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_validator_chain_reads_total", Help: "Reads of chain state, by subject and result.",
		}, []string{"what", "result"}),
		signing: f.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_validator_signing", Help: "1 while this validator may sign, 0 while it is recovering or has stopped.",
		}),
		pinned: f.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_validator_pinned_height", Help: "Height of the finalized block on which votes are based.",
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
