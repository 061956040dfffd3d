package httpapi

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	events   *prometheus.CounterVec
	replayed prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		events: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_sse_events_total", Help: "Events published to the event stream, by type.",
		}, []string{"type"}),
		replayed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_sse_replayed_events_total", Help: "Events replayed to clients that reconnected.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.events, m.replayed)
	}
	return m
}
