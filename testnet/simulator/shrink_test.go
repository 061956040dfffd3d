package simulator

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// The order of goroutines differs between runs of one plan, so a failure may need several attempts.
const (
	shrinkAttempts = 3
	replayCount    = 10
)

// shrink removes events from a failed plan for as long as it still fails the same check. It returns the smallest plan
// and its result.
func shrink(p plan, failed result, run func(plan) result) (plan, result) {
	for before := 0; before != len(p.events); {
		before = len(p.events)
		for i := before - 1; i >= 0; i-- {
			smaller := p
			smaller.events = slices.Delete(slices.Clone(p.events), i, i+1)
			for range shrinkAttempts {
				if r := run(smaller); r.fails(failed.failure.check) {
					p, failed = smaller, r
					break
				}
			}
		}
	}
	return p, failed
}

// replays returns how many of replayCount runs of a plan fail a check.
func replays(p plan, check string, run func(plan) result) (failures int) {
	for range replayCount {
		if r := run(p); r.fails(check) {
			failures++
		}
	}
	return failures
}

func (r *result) fails(check string) bool { return r.failure != nil && r.failure.check == check }

// A failure needs events 1 and 4, and even then appears only in every second run. Without event 2 another check fails
// unless event 0 is gone too.
func TestShrinkingKeepsTheNecessaryEvents(t *testing.T) {
	p := plan{seed: 7}
	for i := range 6 {
		p.events = append(p.events, event{number: i})
	}
	var runs int
	run := func(p plan) result {
		has := func(n int) bool { return slices.ContainsFunc(p.events, func(e event) bool { return e.number == n }) }
		switch runs++; {
		case has(0) && !has(2):
			return result{failure: &failure{check: "other"}}
		case has(1) && has(4) && runs%2 == 0:
			return result{failure: &failure{check: "wanted"}}
		}
		return result{}
	}
	p, r := shrink(p, result{failure: &failure{check: "wanted"}}, run)
	require.True(t, r.fails("wanted"))
	require.Contains(t, p.command(), " -seeds 7 -events 1,4 ")
	require.Equal(t, replayCount/2, replays(p, "wanted", run))
}
