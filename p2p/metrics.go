package p2p

import (
	"fmt"
	"runtime"
	"strconv"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/internal/gossip"
	"github.com/allegro-p2p/allegro/p2p/internal/metric"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the metrics of one node. No label holds a peer or a payment, because those are unbounded.
type metrics struct {
	gossip      *gossip.Metrics
	certInvalid *prometheus.CounterVec // reason
	certVerify  prometheus.Observer
	signatures  prometheus.Counter

	hello         *prometheus.CounterVec // result
	helloServed   *prometheus.CounterVec // result
	submitSent    *prometheus.CounterVec // result
	submitServed  *prometheus.CounterVec // result
	submitItems   *prometheus.CounterVec // code
	syncSent      *prometheus.CounterVec // kind, result
	syncServed    *prometheus.CounterVec // kind, result
	syncItems     *prometheus.CounterVec // kind
	syncDropped   prometheus.Counter
	subscribers   prometheus.Gauge
	accounts      prometheus.Gauge
	dropAccount   prometheus.Counter
	dropPayment   prometheus.Counter
	newsDropped   prometheus.Counter
	peers         *prometheus.GaugeVec   // role
	dials         *prometheus.CounterVec // result
	connsRefused  prometheus.Counter
	throttled     *prometheus.CounterVec   // input
	committee     *prometheus.GaugeVec     // epoch
	threshold     *prometheus.GaugeVec     // epoch
	reachable     *prometheus.GaugeVec     // epoch
	streamSeconds *prometheus.HistogramVec // protocol

	registerer prometheus.Registerer
	collectors metric.Set
}

// newMetrics creates the metrics and registers them unless reg is nil.
func newMetrics(reg prometheus.Registerer, role Role, version string) (*metrics, error) {
	m := &metrics{registerer: reg}
	set := &m.collectors
	m.gossip = gossip.NewMetrics(set)
	m.certInvalid = set.Counter("allegro_cert_invalid_total", "Gossiped vote batches that failed verification, by reject code.", "reason")
	m.certVerify = set.Histogram("allegro_cert_verify_seconds", "Time to decode and verify a gossiped vote batch.",
		[]float64{.000_05, .000_1, .000_2, .000_5, .001, .002, .005, .01, .02, .05}).WithLabelValues()
	m.signatures = set.Counter("allegro_signature_checks_total", "Signatures of received payments and votes that were checked.").WithLabelValues()
	m.hello = set.Counter("allegro_hello_total", "Hello requests sent, by result.", "result")
	m.helloServed = set.Counter("allegro_hello_served_total", "Hello requests served, by result.", "result")
	m.submitSent = set.Counter("allegro_submit_requests_total", "Submit requests sent, by result.", "result")
	m.submitServed = set.Counter("allegro_submit_served_total", "Submit requests served, by result.", "result")
	m.submitItems = set.Counter("allegro_submit_items_total", "Submitted payments answered, by reject code. The code is empty for a vote.", "code")
	m.syncSent = set.Counter("allegro_sync_requests_total", "Sync requests sent, by result.", "kind", "result")
	m.syncServed = set.Counter("allegro_sync_served_total", "Sync requests served, by result.", "kind", "result")
	m.syncItems = set.Counter("allegro_sync_items_total", "Verified payments received by sync.", "kind")
	m.syncDropped = set.Counter("allegro_sync_dropped_total", "Payments and votes in sync responses that were invalid or not requested.").WithLabelValues()
	m.subscribers = set.Gauge("allegro_followers", "Wallets subscribed to account updates from this peer.").WithLabelValues()
	m.accounts = set.Gauge("allegro_follow_accounts", "Accounts that wallets have subscribed to at this peer.").WithLabelValues()
	followDropped := set.Counter("allegro_follow_dropped_total", "Account subscriptions refused at the limit, and payment updates dropped because a wallet read too slowly.", "what")
	m.dropAccount, m.dropPayment = followDropped.WithLabelValues("account"), followDropped.WithLabelValues("payment")
	m.newsDropped = set.Counter("allegro_news_dropped_total", "Items in account updates to this wallet that were invalid or not requested.").WithLabelValues()
	m.peers = set.Gauge("allegro_peers", "Connected peers whose hello succeeded.", "role")
	m.dials = set.Counter("allegro_dials_total", "Dials of configured peers and validators, by result.", "result")
	m.connsRefused = set.Counter("allegro_connections_refused_total", "Inbound connections refused at the connection limit.").WithLabelValues()
	m.throttled = set.Counter("allegro_throttled_total", "Inputs that were refused or delayed because their peer or its address exceeded a limit.", "input")
	m.throttled.WithLabelValues("connection")
	m.committee = set.Gauge("allegro_committee_size", "Validators in a joined committee.", "epoch")
	m.threshold = set.Gauge("allegro_committee_threshold", "Weight that a QC of a joined committee requires.", "epoch")
	m.reachable = set.Gauge("allegro_committee_reachable", "Weight of the validators that are connected, subscribed, voting and able to pay chain fees, including this node.", "epoch")
	m.streamSeconds = set.Histogram("allegro_stream_seconds", "Time to answer a request.", prometheus.ExponentialBuckets(0.000_5, 2, 16), "protocol")

	// Dashboards join other series with this one.
	set.Gauge("allegro_build_info", "Always 1. The labels give the peer's version, role and Go version.", "version", "role", "go").
		WithLabelValues(version, string(role), runtime.Version()).Set(1)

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

// unregister frees the registry for another node in the process.
func (m *metrics) unregister() {
	if m.registerer == nil {
		return
	}
	for _, c := range m.collectors {
		m.registerer.Unregister(c)
	}
}

func (m *metrics) setCommittee(c *fastpay.Committee, reachable uint64) {
	epoch := strconv.FormatUint(c.Epoch(), 10)
	m.committee.WithLabelValues(epoch).Set(float64(c.Len()))
	m.threshold.WithLabelValues(epoch).Set(float64(c.Quorum()))
	m.reachable.WithLabelValues(epoch).Set(float64(reachable))
}

func (m *metrics) dropCommittee(c *fastpay.Committee) {
	epoch := strconv.FormatUint(c.Epoch(), 10)
	m.committee.DeleteLabelValues(epoch)
	m.threshold.DeleteLabelValues(epoch)
	m.reachable.DeleteLabelValues(epoch)
}
