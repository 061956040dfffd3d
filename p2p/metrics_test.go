package p2p

import (
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/p2p/internal/wire"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// Dashboards and `allegro metrics` depend on these names.
func TestMetricNames(t *testing.T) {
	reg := prometheus.NewRegistry()
	m, err := newMetrics(reg, RoleClient, "test")
	require.NoError(t, err)
	w := NewWorld(t, 4)
	m.setCommittee(w.Now, 3)
	for _, vec := range []*prometheus.CounterVec{m.hello, m.helloServed, m.submitSent, m.submitServed, m.dials} {
		vec.WithLabelValues(wire.ResultOK)
	}
	m.certInvalid.WithLabelValues("INVALID_FORMAT")
	m.gossip.Rejected.WithLabelValues("tx", "EXPIRED")
	m.submitItems.WithLabelValues("")
	m.syncSent.WithLabelValues("since", wire.ResultOK)
	m.syncServed.WithLabelValues("since", wire.ResultOK)
	m.syncItems.WithLabelValues("since")
	m.peers.WithLabelValues(string(RoleClient))
	m.streamSeconds.WithLabelValues(string(wire.Sync.ID))
	got := make(map[string]bool)
	families, err := reg.Gather()
	require.NoError(t, err)
	for _, f := range families {
		var labels []string
		for _, l := range f.GetMetric()[0].GetLabel() {
			labels = append(labels, l.GetName())
		}
		got[f.GetName()+"{"+strings.Join(labels, ",")+"}"] = true
	}
	for _, name := range []string{
		"allegro_gossip_messages_total{result,topic}", "allegro_gossip_rejected_total{code,topic}",
		"allegro_cert_invalid_total{reason}", "allegro_cert_verify_seconds{}", "allegro_signature_checks_total{}", "allegro_build_info{go,role,version}",
		"allegro_gossip_mesh_peers{topic}", "allegro_gossip_graft_total{topic}", "allegro_gossip_prune_total{topic}",
		"allegro_gossip_rpc_dropped_total{}", "allegro_gossip_drop_total{where}", "allegro_gossip_bytes_total{dir}",
		"allegro_gossip_duplicate_delay_seconds{topic}", "allegro_gossip_validation_seconds{topic}",
		"allegro_hello_total{result}", "allegro_hello_served_total{result}", "allegro_dials_total{result}", "allegro_connections_refused_total{}", "allegro_throttled_total{input}",
		"allegro_submit_requests_total{result}", "allegro_submit_served_total{result}", "allegro_submit_items_total{code}",
		"allegro_sync_requests_total{kind,result}", "allegro_sync_served_total{kind,result}",
		"allegro_sync_items_total{kind}", "allegro_sync_dropped_total{}", "allegro_peers{role}", "allegro_stream_seconds{protocol}",
		"allegro_followers{}", "allegro_follow_accounts{}", "allegro_follow_dropped_total{what}", "allegro_news_dropped_total{}",
		"allegro_committee_size{epoch}", "allegro_committee_threshold{epoch}", "allegro_committee_reachable{epoch}",
	} {
		if !got[name] {
			t.Errorf("there is no %s", name)
		}
		delete(got, name)
	}
	for name := range got {
		t.Errorf("%s is not listed here", name)
	}
}

func TestMetricsOfTwoNodes(t *testing.T) {
	reg := prometheus.NewRegistry()
	first, err := newMetrics(reg, RoleClient, "test")
	require.NoError(t, err)
	if _, err := newMetrics(reg, RoleClient, "test"); err == nil || !strings.Contains(err.Error(), "its own registry") {
		t.Errorf("a second node on a registry: %v", err)
	}
	first.unregister()
	if _, err := newMetrics(reg, RoleClient, "test"); err != nil {
		t.Errorf("a node on the registry of a stopped one: %v", err)
	}
	reg = prometheus.NewRegistry()
	for _, name := range []string{"one", "two"} {
		if _, err := newMetrics(prometheus.WrapRegistererWith(prometheus.Labels{"peer": name}, reg), RoleClient, "test"); err != nil {
			t.Errorf("a node on a wrapped registry: %v", err)
		}
	}
}
