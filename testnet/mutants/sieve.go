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
	report func(name string, r result) error

	mu       sync.Mutex // guards the fields below
	caught   map[string]bool
	effects  map[string]int    // the number of trials in which a mutant has changed what the product did
	problems map[string]result // the last run of a mutant alone that was undecided
	broken   map[string]error  // by the name of a trial that fails without a mutant
}

func newSieve(workers int, report func(string, result) error) *sieve {
	return &sieve{
		workers: workers, report: report,
		caught: make(map[string]bool), effects: make(map[string]int), problems: make(map[string]result),
		broken: make(map[string]error),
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
			err := s.try(running, run, t, mutants, effective)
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

// try runs a trial with the uncaught mutants of a group, and adds those that had an effect to effective.
func (s *sieve) try(ctx context.Context, run runner, t trial, group []string, effective map[string]bool) error {
	if group = s.remaining(t, group); len(group) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	r := run(ctx, t, group)
	for _, name := range r.effective {
		effective[name] = true
	}
	suspects := slices.DeleteFunc(slices.Clone(group), func(name string) bool { return !slices.Contains(r.effective, name) })
	switch {
	case ctx.Err() != nil, r.verdict == survived:
		return ctx.Err()
	case len(suspects) == 0:
		s.discard(t, r)
		return nil
	case len(group) == 1:
		return s.confirm(ctx, run, t, group[0], r)
	}
	first := suspects[:(len(suspects)+1)/2]
	if err := s.try(ctx, run, t, first, effective); err != nil {
		return err
	}
	return s.try(ctx, run, t, slices.DeleteFunc(group, func(name string) bool { return slices.Contains(first, name) }), effective)
}

// confirm records a trial that has failed with one mutant.
func (s *sieve) confirm(ctx context.Context, run runner, t trial, name string, r result) error {
	if baseline := run(ctx, t, nil); ctx.Err() != nil {
		return ctx.Err()
	} else if baseline.verdict != survived {
		s.discard(t, baseline)
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.verdict == undecided {
		s.problems[name] = r
	}
	if r.verdict == undecided || s.caught[name] {
		return nil
	}
	s.caught[name] = true
	return s.report(name, r)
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
	return slices.DeleteFunc(slices.Clone(mutants), func(name string) bool { return s.caught[name] || s.broken[t.name] != nil })
}
