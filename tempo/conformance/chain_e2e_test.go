//go:build e2e

package conformance_test

import (
	"testing"
	"time"

	"github.com/allegro-p2p/allegro/tempo/anvil"
	"github.com/allegro-p2p/allegro/tempo/anvil/anviltest"
	"github.com/allegro-p2p/allegro/tempo/devnode/devnodetest"
)

// TestTempo reports a missing Tempo node once, as a skip, for all cases.
func TestTempo(t *testing.T) { devnodetest.Path(t) }

func init() {
	kinds = append(kinds, []kind{
		{name: "anvil T0", fork: "T0", open: openAnvil(anvil.Options{})},
		{name: "anvil T4", fork: "T4", contracts: true, open: openAnvil(anvil.Options{Hardfork: "t4"})},
		{name: "anvil with its own fees and order", fork: "T0", fees: true, open: openAnvil(anvil.Options{OwnFees: true})},
		{name: "Tempo's own node", fork: "T12", fees: true, contracts: true, live: true, open: openTempo},
	}...)
}

func openAnvil(opts anvil.Options) func(*testing.T) string {
	return func(t *testing.T) string {
		opts.GenesisTime = genesisTime
		return anviltest.Start(t, opts).URL()
	}
}

// openTempo starts Tempo's own node, with enough time between blocks to submit several transactions.
func openTempo(t *testing.T) string { return devnodetest.Start(t, 500*time.Millisecond) }
