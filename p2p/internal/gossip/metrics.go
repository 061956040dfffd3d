package gossip

import (
	"github.com/allegro-p2p/allegro/p2p/internal/metric"
	"github.com/prometheus/client_golang/prometheus"
)

// Metrics are the gossip metrics of one node. Label values are bound in advance to keep lookups off the hot path.
type Metrics struct {
	Topics   [Kinds]TopicMetrics
	Rejected *prometheus.CounterVec // topic, code

	rpcDropped, dropOutbound, dropThrottle, bytesIn, bytesOut prometheus.Counter
}

// TopicMetrics are the metrics of one kind of topic.
type TopicMetrics struct {
	delivered, duplicate, rejected, ignored, undeliverable prometheus.Counter
	dropValidate                                           prometheus.Counter
	Mesh                                                   prometheus.Gauge
	Graft, Prune                                           prometheus.Counter
	duplicateDelay, Validation                             prometheus.Observer
}

// NewMetrics adds the gossip metrics to set.
func NewMetrics(set *metric.Set) *Metrics {
	m := new(Metrics)
	messages := set.Counter("allegro_gossip_messages_total", "Gossip messages received, by validation result.", "topic", "result")
	drops := set.Counter("allegro_gossip_drop_total", "Gossip messages that this node dropped, by the queue that was full.", "where")
	bytes := set.Counter("allegro_gossip_bytes_total", "Bytes of gossip RPCs.", "dir")
	mesh := set.Gauge("allegro_gossip_mesh_peers", "Peers in the mesh.", "topic")
	graft := set.Counter("allegro_gossip_graft_total", "Peers added to the mesh.", "topic")
	prune := set.Counter("allegro_gossip_prune_total", "Peers removed from the mesh.", "topic")
	delay := set.Histogram("allegro_gossip_duplicate_delay_seconds", "Time from the first copy of a message to a duplicate.",
		prometheus.ExponentialBuckets(0.000_25, 2, 14), "topic")
	validation := set.Histogram("allegro_gossip_validation_seconds", "Time to decode, verify and store a message.",
		prometheus.ExponentialBuckets(0.000_05, 2, 14), "topic")

	m.Rejected = set.Counter("allegro_gossip_rejected_total", "Gossip messages not forwarded, by reject code or by pubsub's lower-case reason. Excludes already known messages.", "topic", "code")
	m.rpcDropped = set.Counter("allegro_gossip_rpc_dropped_total", "Gossip RPCs dropped because an outbound queue was full.").WithLabelValues()
	m.dropOutbound = drops.WithLabelValues("outbound")
	m.dropThrottle = drops.WithLabelValues("throttle")
	dropValidate := drops.WithLabelValues("validate")
	m.bytesIn, m.bytesOut = bytes.WithLabelValues("in"), bytes.WithLabelValues("out")
	for kind := range Kind(Kinds) {
		t := kind.String()
		m.Topics[kind] = TopicMetrics{
			delivered:      messages.WithLabelValues(t, "delivered"),
			duplicate:      messages.WithLabelValues(t, "duplicate"),
			rejected:       messages.WithLabelValues(t, "rejected"),
			ignored:        messages.WithLabelValues(t, "ignored"),
			undeliverable:  messages.WithLabelValues(t, "undeliverable"),
			dropValidate:   dropValidate,
			Mesh:           mesh.WithLabelValues(t),
			Graft:          graft.WithLabelValues(t),
			Prune:          prune.WithLabelValues(t),
			duplicateDelay: delay.WithLabelValues(t),
			Validation:     validation.WithLabelValues(t),
		}
	}
	return m
}
