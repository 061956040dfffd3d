//go:build e2e

package conformance_test

import (
	"testing"

	"github.com/holiman/uint256"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/allegro-p2p/allegro/tempo"
)

// Nonces at old blocks locate a lane's last transaction.
func TestSearchUsesOldState(t *testing.T) {
	everywhere(t, func(t *testing.T, c *chain) {
		c.send(c.sponsored(draft(0, payment(c.bob, dollars(1), 1)), c.alice))
		c.requireQuickSearch(tempo.Options{}, c.alice, lane, c.mine())
	})
}

// requireQuickSearch mines blocks, and requires that a new client skips them when it searches for a lane's last transaction.
func (c *chain) requireQuickSearch(options tempo.Options, who person, key uint256.Int, used tempo.Header) {
	c.t.Helper()
	for range 20 {
		c.mine()
	}
	registry := prometheus.NewRegistry()
	options.LogRange, options.Registerer = 1, registry
	node, err := tempo.Dial(c.t.Context(), c.url, options)
	require.NoError(c.t, err)
	defer node.Close()
	a, err := node.Account(c.t.Context(), c.head(), tempo.PathUSD, who.address, key)
	require.NoError(c.t, err)
	require.Equal(c.t, used.Hash, a.Last.BlockHash)

	families, err := registry.Gather()
	require.NoError(c.t, err)
	queries := 0.0
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if labels := m.GetLabel(); len(labels) > 0 && labels[0].GetValue() == "eth_getLogs" {
				queries += m.GetCounter().GetValue()
			}
		}
	}
	require.EqualValues(c.t, 2, queries)
}
