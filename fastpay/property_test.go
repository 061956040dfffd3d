package fastpay

import (
	"errors"
	"testing"
)

// historyConfigs are the networks of the property tests.
var historyConfigs = map[string]historyConfig{
	"one of four Byzantine":    {weights: equalWeights(4), byzantine: 1, steps: 160},
	"two of seven Byzantine":   {weights: equalWeights(7), byzantine: 2, steps: 160},
	"a light one is Byzantine": {weights: []uint64{3, 2, 2, 1, 2}, byzantine: 1, steps: 160},
	"nobody is Byzantine":      {weights: equalWeights(3), steps: 160},
	"foreign transactions":     {weights: equalWeights(4), byzantine: 1, foreign: true, steps: 160},
	"with fees":                {weights: equalWeights(4), byzantine: 1, fees: feesOf(1, 1), steps: 160},
	"all votes signed":         {weights: equalWeights(4), byzantine: 1, signed: true, steps: 100},
}

// After any history, each Board's incremental indexes, such as digests and buckets, equal those computed from its
// payments.
func TestIndexesFollowRandomHistories(t *testing.T) {
	t.Parallel()
	cfg := historyConfigs["foreign transactions"]
	n := newNetwork(t, cfg.weights...)
	removed := 0
	for seed := range uint64(10) {
		h := newHistory(t, n, cfg, seed, newCoverage())
		h.watcher.limits.Open, h.watcher.limits.Settled = 12, 4
		for range h.steps {
			noError(t, h.step())
			removed += len(h.watcher.TakeRemoved())
			checkBoard(t, h.watcher.Board)
		}
		for _, m := range h.honest {
			checkBoard(t, m.board)
		}
	}
	if removed == 0 {
		t.Error("vacuous: nothing was removed")
	}
}

// The histories are strong enough to find each loss of section 9 that a voting rule prevents: with the rule off, an
// adversary with the right strategy breaks an invariant.
func TestHistoriesFindTheLossOfEachMissingRule(t *testing.T) {
	t.Parallel()
	patient := strategy{focus: 100, asks: 70, greedy: 100, frugal: 80, gossip: 25, newest: 100, blocks: 3, settles: 1}
	restarts := strategy{focus: 95, rivals: 3, stale: 80, reopens: 60, greedy: 95, frugal: 60, asks: 90, notifies: 90, hides: 100, gossip: 1, blocks: 25}
	splits := strategy{focus: 50, rivals: 40, greedy: 50, frugal: 60, asks: 70, notifies: 15, gossip: 10, blocks: 8, settles: 3}
	for _, c := range []struct {
		name    string
		without rule
		manner  strategy
	}{
		{"9c predecessor not named", ruleLink, splits},
		{"9d prefix not known in full", rulePrefix, patient},
		{"9e included parent counted twice", ruleExecuted, splits},
		{"9f void payments stay positions", ruleMargin, restarts},
		{"9l slots above a voided one stay", ruleTogether, restarts},
	} {
		t.Run(c.name, func(t *testing.T) {
			const enough = 1_000
			cfg := historyConfigs["one of four Byzantine"]
			cfg.without = c.without
			n := newNetwork(t, cfg.weights...)
			for seed := range uint64(enough) {
				h := newHistory(t, n, cfg, seed, newCoverage())
				h.strategy = c.manner
				if err := h.run(); errors.Is(err, errLoss) {
					t.Logf("history %d: %v", seed, err)
					return
				} else if err != nil {
					t.Fatalf("history %d: %v", seed, err)
				}
			}
			t.Errorf("%d histories lost nothing without the rule", enough)
		})
	}
}
