//go:build e2e

package search

import (
	"flag"
	"fmt"
	"strings"
	"testing"
)

var (
	large     = flag.Bool("large", false, "also search the large universes, which takes minutes")
	random    = flag.Uint64("random", 40, "number of random universes")
	firstSeed = flag.Uint64("seed", 0, "seed of the first random universe")
)

func TestUniverses(t *testing.T) {
	universes := append(accountUniverses(), vaultUniverses()...)
	if *large {
		universes = append(universes, largeUniverses()...)
	}
	for _, u := range universes {
		t.Run(u.name, func(t *testing.T) {
			if s := explore(t, u); s.everAccepted == 0 {
				t.Error("no payment is ever accepted, so the universe tests nothing")
			}
		})
	}
}

func TestRandomUniverses(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*random; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { explore(t, randomUniverse(seed)) })
	}
}

// explore searches a universe. It fails the test with a shortest trace if an invariant is violated.
func explore(t *testing.T, u universe) *search {
	t.Helper()
	s := newSearch(t, u)
	r := s.run()
	if r.violation != "" {
		var b strings.Builder
		for i, step := range r.trace {
			fmt.Fprintf(&b, "\n%3d. %s", i+1, step)
		}
		fmt.Fprintf(&b, "\nbalances of %s: %v", strings.Join(accountNames[:len(u.balances)], ", "), u.balances)
		for _, p := range s.payments {
			fmt.Fprintf(&b, "\n%s", &p.spec)
		}
		t.Fatalf("%s%s", r.violation, &b)
	}
	if !r.complete && u.partial == 0 {
		t.Fatalf("the search is incomplete after %d states and %d payments: make the universe smaller", s.states.len, len(s.payments))
	}
	t.Logf("%d states, complete: %t, never certified: %s", s.states.len, r.complete, s.names(s.all()&^s.everCertified))
	return s
}
