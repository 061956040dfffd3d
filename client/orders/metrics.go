package orders

import (
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/orders")

type metrics struct {
	orders      *prometheus.CounterVec
	attempts    *prometheus.CounterVec
	undelivered prometheus.Gauge
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		orders: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_orders_total", Help: "Orders that reached a state: accepted, reversed or final.",
		}, []string{"state"}),
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_orders_told_total", Help: "Attempts to deliver an order message, by result.",
		}, []string{"result"}),
		undelivered: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_orders_untold", Help: "Order messages that the receiver has not acknowledged yet.",
		}),
	}
	if reg != nil {
		reg.MustRegister(m.orders, m.attempts, m.undelivered)
	}
	return m
}
