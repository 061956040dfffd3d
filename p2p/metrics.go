package p2p

import (
	"fmt"
	"runtime"
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the counters of one node. No label names a peer or a payment: both
// are unbounded. Label values are bound before the hot path.
type metrics struct {
	gossip [topicKinds]topicMetrics

	rejected     *prometheus.CounterVec // topic, code
	certInvalid  *prometheus.CounterVec // reason
	certVerify   prometheus.Observer
	rpcDropped   prometheus.Counter
	dropOutbound prometheus.Counter
	dropThrottle prometheus.Counter
	bytesIn      prometheus.Counter
	bytesOut     prometheus.Counter

	hello         *prometheus.CounterVec // result
	helloServed   *prometheus.CounterVec // result
	submitAsked   *prometheus.CounterVec // result
	submitServed  *prometheus.CounterVec // result
	submitItems   *prometheus.CounterVec // code
	syncAsked     *prometheus.CounterVec // kind, result
	syncServed    *prometheus.CounterVec // kind, result
	syncItems     *prometheus.CounterVec // kind
	syncDropped   prometheus.Counter
	followers     prometheus.Gauge
	followed      prometheus.Gauge
	dropAccount   prometheus.Counter
	dropPayment   prometheus.Counter
	newsDropped   prometheus.Counter
	peers         *prometheus.GaugeVec   // role
	dials         *prometheus.CounterVec // result
	connsRefused  prometheus.Counter
	committee     *prometheus.GaugeVec     // epoch
	threshold     *prometheus.GaugeVec     // epoch
	reachable     *prometheus.GaugeVec     // epoch
	streamSeconds *prometheus.HistogramVec // protocol

	registerer prometheus.Registerer
	collectors []prometheus.Collector
}

// topicMetrics are the counters of one kind of topic.
type topicMetrics struct {
	delivered, duplicate, rejected, ignored, undeliverable prometheus.Counter
	dropValidate                                           prometheus.Counter
	mesh                                                   prometheus.Gauge
	graft, prune                                           prometheus.Counter
	duplicateDelay, validation                             prometheus.Observer
}

// Results of streams, as labels.
const (
	resultOK          = "ok"
	resultInvalid     = "invalid"      // the peer broke the protocol
	resultRateLimited = "rate_limited" // too many requests
	resultOverload    = "overload"     // no streams or memory left for the peer
	resultUnsupported = "unsupported"  // the peer does not speak the protocol
	resultNetwork     = "wrong_network"
	resultForged      = "forged_member"
	resultError       = "error" // timeout, lost connection, or a fault of the role
)

// newMetrics makes the collectors and registers them if reg is not nil.
func newMetrics(reg prometheus.Registerer, role Role, version string) (*metrics, error) {
	m := &metrics{registerer: reg}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
		m.collectors = append(m.collectors, c)
		return c
	}
	gauge := func(name, help string, labels ...string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
		m.collectors = append(m.collectors, g)
		return g
	}
	histogram := func(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
		h := prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: name, Help: help, Buckets: buckets, NativeHistogramBucketFactor: 1.1,
		}, labels)
		m.collectors = append(m.collectors, h)
		return h
	}
	messages := counter("allegro_gossip_messages_total", "Gossip messages received, by validation result.", "topic", "result")
	drops := counter("allegro_gossip_drop_total", "Gossip messages that this node dropped, by the queue that was full.", "where")
	bytes := counter("allegro_gossip_bytes_total", "Bytes of gossip RPCs.", "dir")
	mesh := gauge("allegro_gossip_mesh_peers", "Peers in the mesh.", "topic")
	graft := counter("allegro_gossip_graft_total", "Peers added to the mesh.", "topic")
	prune := counter("allegro_gossip_prune_total", "Peers removed from the mesh.", "topic")
	delay := histogram("allegro_gossip_duplicate_delay_seconds", "Time from the first copy of a message to a duplicate.",
		prometheus.ExponentialBuckets(0.000_25, 2, 14), "topic")
	validation := histogram("allegro_gossip_validation_seconds", "Time to decode, verify and store a message.",
		prometheus.ExponentialBuckets(0.000_05, 2, 14), "topic")

	m.rejected = counter("allegro_gossip_rejected_total", "Gossip messages not forwarded, by reject code or by pubsub's lower-case reason. Excludes already known messages.", "topic", "code")
	m.certInvalid = counter("allegro_cert_invalid_total", "Gossiped vote batches that failed verification, by reject code.", "reason")
	m.certVerify = histogram("allegro_cert_verify_seconds", "Time to decode and verify a gossiped vote batch.",
		[]float64{.000_05, .000_1, .000_2, .000_5, .001, .002, .005, .01, .02, .05}).WithLabelValues()
	m.rpcDropped = counter("allegro_gossip_rpc_dropped_total", "Gossip RPCs dropped because an outbound queue was full.").WithLabelValues()
	m.dropOutbound = drops.WithLabelValues("outbound")
	m.dropThrottle = drops.WithLabelValues("throttle")
	dropValidate := drops.WithLabelValues("validate")
	m.bytesIn, m.bytesOut = bytes.WithLabelValues("in"), bytes.WithLabelValues("out")
	m.hello = counter("allegro_hello_total", "Hello requests sent, by result.", "result")
	m.helloServed = counter("allegro_hello_served_total", "Hello requests served, by result.", "result")
	m.submitAsked = counter("allegro_submit_requests_total", "Submit requests sent, by result.", "result")
	m.submitServed = counter("allegro_submit_served_total", "Submit requests served, by result.", "result")
	m.submitItems = counter("allegro_submit_items_total", "Submitted payments answered, by reject code. The code is empty for a vote.", "code")
	m.syncAsked = counter("allegro_sync_requests_total", "Sync requests sent, by result.", "kind", "result")
	m.syncServed = counter("allegro_sync_served_total", "Sync requests served, by result.", "kind", "result")
	m.syncItems = counter("allegro_sync_items_total", "Verified payments received by sync.", "kind")
	m.syncDropped = counter("allegro_sync_dropped_total", "Payments and votes in sync responses that were invalid or not requested.").WithLabelValues()
	m.followers = gauge("allegro_followers", "Wallets subscribed to account updates from this peer.").WithLabelValues()
	m.followed = gauge("allegro_follow_accounts", "Accounts that wallets have subscribed to at this peer.").WithLabelValues()
	untold := counter("allegro_follow_dropped_total", "Account subscriptions refused at the limit, and payment updates dropped because a wallet read too slowly.", "what")
	m.dropAccount, m.dropPayment = untold.WithLabelValues("account"), untold.WithLabelValues("payment")
	m.newsDropped = counter("allegro_news_dropped_total", "Items in account updates to this wallet that were invalid or not requested.").WithLabelValues()
	m.peers = gauge("allegro_peers", "Connected peers whose hello succeeded.", "role")
	m.dials = counter("allegro_dials_total", "Dials of configured peers and validators, by result.", "result")
	m.connsRefused = counter("allegro_connections_refused_total", "Inbound connections refused at the connection limit.").WithLabelValues()
	m.committee = gauge("allegro_committee_size", "Validators in a joined committee.", "epoch")
	m.threshold = gauge("allegro_committee_threshold", "Weight that a QC of a joined committee requires.", "epoch")
	m.reachable = gauge("allegro_committee_reachable", "Weight of the validators that are connected, subscribed, voting and able to pay chain fees, including this node.", "epoch")
	m.streamSeconds = histogram("allegro_stream_seconds", "Time to answer a request.", prometheus.ExponentialBuckets(0.000_5, 2, 16), "protocol")

	// The program's version and the peer's role: what other series are joined with.
	gauge("allegro_build_info", "Always 1. The labels give the peer's version, role and Go version.", "version", "role", "go").
		WithLabelValues(version, string(role), runtime.Version()).Set(1)

	for kind := range topicKind(topicKinds) {
		t := kind.String()
		m.gossip[kind] = topicMetrics{
			delivered:      messages.WithLabelValues(t, "delivered"),
			duplicate:      messages.WithLabelValues(t, "duplicate"),
			rejected:       messages.WithLabelValues(t, "rejected"),
			ignored:        messages.WithLabelValues(t, "ignored"),
			undeliverable:  messages.WithLabelValues(t, "undeliverable"),
			dropValidate:   dropValidate,
			mesh:           mesh.WithLabelValues(t),
			graft:          graft.WithLabelValues(t),
			prune:          prune.WithLabelValues(t),
			duplicateDelay: delay.WithLabelValues(t),
			validation:     validation.WithLabelValues(t),
		}
	}
	return m, m.register()
}

func (m *metrics) register() error {
	if m.registerer == nil {
		return nil
	}
	for i, c := range m.collectors {
		if err := m.registerer.Register(c); err != nil {
			m.collectors = m.collectors[:i]
			m.unregister()
			return fmt.Errorf("p2p: registering metrics: %w: give each node of a process its own registry", err)
		}
	}
	return nil
}

// unregister lets another node of the process use the registry.
func (m *metrics) unregister() {
	if m.registerer == nil {
		return
	}
	for _, c := range m.collectors {
		m.registerer.Unregister(c)
	}
}

// setCommittee reports a joined committee.
func (m *metrics) setCommittee(c *fastpay.Committee, reachable uint64) {
	epoch := strconv.FormatUint(c.Epoch(), 10)
	m.committee.WithLabelValues(epoch).Set(float64(c.Len()))
	m.threshold.WithLabelValues(epoch).Set(float64(c.Quorum()))
	m.reachable.WithLabelValues(epoch).Set(float64(reachable))
}

// dropCommittee ends the reports on a committee that was left.
func (m *metrics) dropCommittee(c *fastpay.Committee) {
	epoch := strconv.FormatUint(c.Epoch(), 10)
	m.committee.DeleteLabelValues(epoch)
	m.threshold.DeleteLabelValues(epoch)
	m.reachable.DeleteLabelValues(epoch)
}
