//go:build e2e

package doctor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Applying the remedy for a finding about the chain or the committee clears the finding.
func TestChainAndCommitteeFindingRemediesWork(t *testing.T) {
	t.Parallel()
	w := newFixture(t, nil)
	w.freezeClock(time.Now()) // keeps blocks recent on a busy machine
	other, _ := serveChain(t, nil, otherChain)
	chain := &w.home.Config().Chain
	own := chain.RPC
	remedies := func() string {
		var all []string
		for _, f := range w.notGreen() {
			if f.Check == "chain" || f.Check == "backup" || f.Check == "committee" {
				all = append(all, *f.Remedy)
			}
		}
		return strings.Join(all, "\n")
	}
	for _, tt := range []struct {
		remedy      string
		damage, fix func()
	}{
		{"that chain.rpc in config.toml points to it", func() { chain.RPC = deadURL }, func() { chain.RPC = own }},
		{"set chain.rpc to a node on the network's chain", func() { chain.RPC = other }, func() { chain.RPC = own }},
		{"remove it from chain.backups", func() { chain.Backups = []string{deadURL, other} }, func() { chain.Backups = nil }},
		{"check their addresses in network.toml", func() { w.edit(func() { w.member(1).Addresses = nil }) }, func() { w.edit(func() { w.member(1).Addresses = []string{w.address("edgar")} }) }},
	} {
		tt.damage()
		require.Contains(t, remedies(), tt.remedy)
		tt.fix()
		require.Empty(t, remedies(), tt.remedy)
	}
}
