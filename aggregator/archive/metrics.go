package archive

import "github.com/prometheus/client_golang/prometheus"

// Values of the metric label for the reason of a drop.
const (
	tooOld   = "age"
	tooLarge = "size"
	evicted  = "uncertified" // the Board evicted the payment

	withPayment = "payment" // an idempotency key was dropped together with its payment
)

type metrics struct {
	payments    prometheus.Gauge
	bytes       prometheus.Gauge
	dropped     *prometheus.CounterVec
	keysDropped *prometheus.CounterVec
	syncTime    prometheus.Histogram
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		payments: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_archive_payments", Help: "Number of payments in the archive.",
		}),
		bytes: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_archive_bytes", Help: "Size of the archived payments, as counted for retention.",
		}),
		dropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_archive_dropped_total", Help: "Payments dropped from the archive, by reason.",
		}, []string{"why"}),
		keysDropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_archive_keys_dropped_total", Help: "Idempotency keys dropped from the archive, by reason.",
		}, []string{"why"}),
		syncTime: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "allegro_archive_sync_seconds", Help: "Duration of one synced commit of changed payments.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 14),
		}),
	}
	if reg != nil {
		reg.MustRegister(m.payments, m.bytes, m.dropped, m.keysDropped, m.syncTime)
	}
	return m
}

func (m *metrics) observe(s *state) {
	m.payments.Set(float64(s.Payments))
	m.bytes.Set(float64(s.Bytes))
}
