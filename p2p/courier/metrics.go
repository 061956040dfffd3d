package courier

import (
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/internal/metric"
	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	submits *prometheus.CounterVec
	answers *prometheus.CounterVec
	open    prometheus.Gauge
}

func newMetrics(reg prometheus.Registerer) *metrics {
	var set metric.Set
	m := &metrics{
		submits: set.Counter("allegro_client_submits_total", "Submit requests to validators, by result.", "result"),
		answers: set.Counter("allegro_client_answers_total", "Validators' responses to submitted payments: certificate, a reject code, or other for an unknown code.", "answer"),
		open:    set.Gauge("allegro_client_open_payments", "This wallet's payments that have no QC yet.").WithLabelValues(),
	}
	set.MustRegister(reg)
	return m
}

// answerOf returns the metric label of a result. Unknown codes share one label, so that a validator cannot create
// unlimited series.
func answerOf(res p2p.SubmitResult) string {
	switch {
	case res.Certificate != nil:
		return "certificate"
	case slices.Contains(fastpay.Codes(), res.Reject.Code):
		return string(res.Reject.Code)
	}
	return "other"
}
