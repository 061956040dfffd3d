package client

import "github.com/prometheus/client_golang/prometheus"

// metrics are the series of a client.
type metrics struct {
	paid             prometheus.Counter
	requestsDropped  prometheus.Counter
	transfersIgnored prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		paid: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_payments_total", Help: "Payments signed and journaled.",
		}),
		requestsDropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_requests_dropped_total", Help: "Expired payment requests that made room for new ones.",
		}),
		transfersIgnored: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "allegro_client_transfers_ignored_total", Help: "Transfers that are no order: below the least amount, or between own accounts.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.paid, m.requestsDropped, m.transfersIgnored)
	}
	return m
}
