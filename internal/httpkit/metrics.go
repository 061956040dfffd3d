package httpkit

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics holds a server's metrics. The route label is the route's pattern, so its values are bounded.
type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	refused  *prometheus.CounterVec
	clients  prometheus.Gauge
	dropped  *prometheus.CounterVec
}

func newMetrics(reg prometheus.Registerer) *metrics {
	factory := promauto.With(reg)
	return &metrics{
		requests: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_http_requests_total", Help: "Completed HTTP requests, by route and status.",
		}, []string{"route", "status"}),
		seconds: factory.NewHistogramVec(prometheus.HistogramOpts{
			Name: "allegro_http_request_seconds", Help: "Duration of HTTP requests, excluding streams.",
			Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30},
		}, []string{"route"}),
		refused: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_http_refused_total", Help: "HTTP requests rejected before they reached a route, by error code.",
		}, []string{"code"}),
		clients: factory.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_sse_clients", Help: "Open event streams.",
		}),
		dropped: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_sse_dropped_total", Help: "Event streams ended by the server, by reason: slow (the reader did not receive in time) or behind (its next events were already evicted).",
		}, []string{"reason"}),
	}
}

// observe records a completed request.
func (m *metrics) observe(route string, status int, took time.Duration, stream bool) {
	m.requests.WithLabelValues(route, strconv.Itoa(status)).Inc()
	if !stream {
		m.seconds.WithLabelValues(route).Observe(took.Seconds())
	}
}
