package courier

import (
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the series of a wallet's Courier.
type metrics struct {
	submits *prometheus.CounterVec
	answers *prometheus.CounterVec
	open    prometheus.Gauge
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		submits: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_client_submits_total", Help: "Submit requests to validators, by result.",
		}, []string{"result"}),
		answers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_client_answers_total", Help: "Validators' responses to submitted payments: certificate, a reject code, or other for an unknown code.",
		}, []string{"answer"}),
		open: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_client_open_payments", Help: "This wallet's payments that have no QC yet.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.submits, m.answers, m.open)
	}
	return m
}

// answerOf is how an answer is counted. Validators write codes as they like, and one that
// makes them up must not make series without end.
func answerOf(res p2p.SubmitResult) string {
	switch {
	case res.Certificate != nil:
		return "certificate"
	case slices.Contains(fastpay.Codes(), res.Reject.Code):
		return string(res.Reject.Code)
	}
	return "other"
}
