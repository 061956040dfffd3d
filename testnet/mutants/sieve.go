package main

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

// A sieve finds the mutants that a tool catches. Most trials catch none, so a trial first runs with all remaining
// mutants at once, and the group is split only if that fails. A mutant counts as caught only if a trial fails with this
// mutant alone and passes without it.
type sieve struct {
	workers int
	// report is called for each caught mutant, by one goroutine at a time.
	report func(name string, t trial, r result) error

	mu       sync.Mutex // guards the fields below
	caught   map[string]bool
	effects  map[string]int    // the number of trials in which a mutant has changed what the product did
	problems map[string]result // the last run of a mutant alone that was undecided
	broken   map[string]error  // by the name of a trial that fails without a mutant
	passed   map[string]int    // runs without a mutant, by the name of the trial
}

func newSieve(workers int, report func(string, trial, result) error) *sieve {
	return &sieve{
		workers: workers, report: report,
		caught: make(map[string]bool), effects: make(map[string]int), problems: make(map[string]result),
		broken: make(map[string]error), passed: make(map[string]int),
	}
}

// A runner runs one trial with a group of mutants.
type runner func(ctx context.Context, t trial, mutants []string) result

// sift runs the trials in order until all mutants are caught.
func (s *sieve) sift(ctx context.Context, run runner, trials []trial, mutants []string) error {
	g, running := errgroup.WithContext(ctx)
	g.SetLimit(s.workers)
	for _, t := range trials {
		g.Go(func() error {
			effective := make(map[string]bool)
			err := s.try(t, mutants, func(group []string) (result, error) {
				r := run(running, t, group)
				for _, name := range r.effective {
					effective[name] = true
				}
				return r, running.Err()
			})
			s.mu.Lock()
			defer s.mu.Unlock()
			for name := range effective {
				s.effects[name]++
			}
			return err
		})
	}
	return g.Wait()
}

// try runs a trial with a group of mutants. While it fails, try finds one culprit by bisection and removes it.
func (s *sieve) try(t trial, group []string, run func([]string) (result, error)) error {
	for group = s.remaining(t, group); len(group) > 0; group = s.remaining(t, group) {
		suspects, tried := group, group
		for {
			r, err := run(tried)
			switch {
			case err != nil:
				return err
			case r.verdict == survived:
				group, suspects = without(group, tried), without(suspects, tried)
			case len(r.effective) == 0:
				s.discard(t, r)
				return nil
			case len(tried) > 1:
				suspects = without(tried, without(tried, r.effective))
			default:
				if err := s.confirm(t, tried[0], r, run); err != nil {
					return err
				}
				group, suspects = without(group, tried), nil
			}
			if len(suspects) == 0 {
				break
			}
			tried = s.likelierHalf(suspects)
		}
	}
	return nil
}

func without(names, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(removed, name) })
}

// likelierHalf returns those suspects that contain the culprit with a probability of about a half. A mutant is the less
// likely the more trials it has already survived.
func (s *sieve) likelierHalf(suspects []string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	sorted := slices.SortedStableFunc(slices.Values(suspects), func(a, b string) int { return s.effects[a] - s.effects[b] })
	odds := func(name string) float64 { return 1 / float64(2+s.effects[name]) }
	var half float64
	for _, name := range sorted {
		half += odds(name) / 2
	}
	n := 1
	for sum := odds(sorted[0]); n < len(sorted)-1 && sum+odds(sorted[n])/2 < half; n++ {
		sum += odds(sorted[n])
	}
	return sorted[:n]
}

// baselineRuns is how often a trial must pass without a mutant. The simulator's runs of one seed differ.
const baselineRuns = 2

// confirm records a trial that has failed with one mutant.
func (s *sieve) confirm(t trial, name string, r result, run func([]string) (result, error)) error {
	s.mu.Lock()
	passed := s.passed[t.name]
	s.mu.Unlock()
	for ; passed < baselineRuns; passed++ {
		baseline, err := run(nil)
		if err != nil {
			return err
		}
		if baseline.verdict != survived {
			s.discard(t, baseline)
			return nil
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.passed[t.name] = passed
	if r.verdict == undecided {
		s.problems[name] = r
	}
	if r.verdict == undecided || s.caught[name] {
		return nil
	}
	s.caught[name] = true
	return s.report(name, t, r)
}

// discard ends a trial that fails without a mutant, and would thus seem to catch all of them.
func (s *sieve) discard(t trial, r result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken[t.name] = baselineFailure(t, r)
}

func baselineFailure(t trial, r result) error {
	return fmt.Errorf("%s fails without a mutant: %s\n%s", t.name, r.reason, r.output)
}

// remaining returns the mutants that a trial can still catch.
func (s *sieve) remaining(t trial, mutants []string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(mutants), func(name string) bool {
		return s.caught[name] || s.broken[t.name] != nil || t.only != "" && t.only != name
	})
}
