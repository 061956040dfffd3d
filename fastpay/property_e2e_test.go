//go:build e2e

package fastpay

import (
	"flag"
	"maps"
	"slices"
	"testing"
)

var histories = flag.Int("histories", 100, "random histories per configuration of the property tests")

// historyEvents are the events that the histories must cover to be meaningful.
var historyEvents = []string{
	"certified", "certified restarts", "certified above a restart", "certified on a pending prefix", "certified on a pending credit",
	"several pending parents", "chains of credits", "cycles of credits", "counted parents included", "votes from different heights",
	"certified although votes were split", "executed", "expired", "failed", "reverts", "foreign outflow", "foreign transaction in a lane",
	"executed without a QC", "accounts unharmed despite foreign traffic", "members convicted", "payers convicted", "members restarted", "twins compared",
	"refused by the payee",
}

// Checks I1, I2, I3, I4 and I10 for any order and timing of deliveries, and that no certified payment fails if its
// dependencies execute first.
func TestInvariantsHoldInRandomHistories(t *testing.T) {
	t.Parallel()
	seen, ran := newCoverage(), 0
	for name, cfg := range historyConfigs {
		t.Run(name, func(t *testing.T) {
			ran++
			n := newNetwork(t, cfg.weights...)
			if !cfg.fees.IsZero() {
				n.charging(t, cfg.fees)
			}
			runs := *histories
			if cfg.signed {
				runs = max(1, runs/15)
			}
			for seed := range uint64(runs) {
				if err := newHistory(t, n, cfg, seed, seen).run(); err != nil {
					t.Fatalf("history %d: %v", seed, err)
				}
			}
		})
	}
	if ran < len(historyConfigs) {
		return // only some histories ran, so the coverage is meaningless
	}
	for _, code := range ledgerCodes() {
		t.Logf("%6d %s", seen.codes[code], code)
		if seen.codes[code] == 0 {
			t.Errorf("vacuous: no member answered %s", code)
		}
	}
	for _, event := range slices.Sorted(maps.Keys(seen.events)) {
		t.Logf("%6d %s", seen.events[event], event)
	}
	for _, event := range historyEvents {
		if seen.events[event] == 0 {
			t.Errorf("vacuous: no %s", event)
		}
	}
}
