//go:build e2e

package api_test

import (
	"testing"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// Counters are summed over their other labels, and zero counts are left out.
func TestCountsByLabel(t *testing.T) {
	registry := prometheus.NewRegistry()
	add := func(name, label string, counts map[[2]string]float64) {
		counter := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name}, []string{label, "topic"})
		registry.MustRegister(counter)
		for labels, n := range counts {
			counter.WithLabelValues(labels[:]...).Add(n)
		}
	}
	add("allegro_gossip_drop_total", "where", map[[2]string]float64{{"X", "tx"}: 2, {"X", "cert"}: 3, {"Y", "tx"}: 0})
	add("allegro_validator_dropped_total", "where", map[[2]string]float64{{"X", "tx"}: 1, {"Z", "tx"}: 1})
	add("allegro_gossip_rejected_total", "code", map[[2]string]float64{{"X", "tx"}: 2, {"X", "cert"}: 3})
	var s api.Snapshot
	require.NoError(t, s.ReadCounters(registry))
	require.Equal(t, map[string]uint64{"X": 5}, s.RefusedMessages)
	require.Equal(t, map[string]uint64{}, s.Stages)
	require.Equal(t, map[string]uint64{"X": 6, "Z": 1}, s.Dropped)
}
