package tempo

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics holds the metrics of one Chain and its Follower.
type metrics struct {
	height     prometheus.Gauge
	finalized  prometheus.Gauge
	requests   *prometheus.CounterVec
	reconnects prometheus.Counter
	reorgs     prometheus.Counter
	skipped    prometheus.Counter
	node       prometheus.Gauge
	switches   prometheus.Counter

	headSeen atomic.Pointer[time.Time] // nil until a Follower has seen a head
}

// newMetrics creates the metrics, and registers them unless registerer is nil. It panics if registerer already has the
// metrics of another Chain.
func newMetrics(registerer prometheus.Registerer, now func() time.Time) *metrics {
	factory := promauto.With(registerer)
	m := &metrics{
		height: factory.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_chain_height",
			Help: "Number of the latest block that the peer has processed.",
		}),
		finalized: factory.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_chain_finalized_height",
			Help: "Number of the latest finalized block that the peer has processed.",
		}),
		requests: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "allegro_chain_rpc_requests_total",
			Help: "JSON-RPC calls to the chain node by method and result. Each call in a batch is counted.",
		}, []string{"method", "result"}),
		reconnects: factory.NewCounter(prometheus.CounterOpts{
			Name: "allegro_chain_reconnects_total",
			Help: "Recoveries from a chain node outage, and renewals of the head subscription.",
		}),
		reorgs: factory.NewCounter(prometheus.CounterOpts{
			Name: "allegro_chain_reorgs_total",
			Help: "Chain reorganisations that replaced unfinalized blocks.",
		}),
		skipped: factory.NewCounter(prometheus.CounterOpts{
			Name: "allegro_chain_skipped_blocks_total",
			Help: "Blocks that the peer has not read after an outage, because they were too many or the node had pruned their logs.",
		}),
		node: factory.NewGauge(prometheus.GaugeOpts{
			Name: "allegro_chain_node",
			Help: "Index of the active chain node: 0 is the primary node, 1 the first backup, and so on.",
		}),
		switches: factory.NewCounter(prometheus.CounterOpts{
			Name: "allegro_chain_node_switches_total",
			Help: "Switches to a backup chain node or back to the primary node.",
		}),
	}
	factory.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "allegro_chain_head_age_seconds",
		Help: "Seconds since the latest chain head was first seen; 0 before the first head.",
	}, func() float64 {
		seen := m.headSeen.Load()
		if seen == nil {
			return 0
		}
		return now().Sub(*seen).Seconds()
	})
	return m
}

// request counts one call. The methods and results are fixed, so the number of series is bounded.
func (m *metrics) request(method string, err error) {
	m.requests.WithLabelValues(method, resultOf(err)).Inc()
}

// resultOf returns the value of the result label for the error of a call.
func resultOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return "canceled"
	case errors.Is(err, ErrUnreachable):
		return "unreachable"
	case errors.Is(err, ErrBadAnswer):
		return "bad_answer"
	default:
		return "error"
	}
}
