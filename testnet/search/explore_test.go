//go:build e2e

package search

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/allegro-p2p/allegro/fastpay"
)

// maxStates bounds the memory of a search that is meant to be complete, to about 2 GB.
const maxStates = 30_000_000

// search is a breadth-first search of one universe. Far fewer questions to the product exist than states, so all answers
// are cached.
type search struct {
	*network
	rng    *rand.Rand
	states *stateQueue

	chain      numbering[block]
	accounts   numbering[accounts]
	snapshotOf []uint16            // the id in accounts, by block id
	snapshots  []*fastpay.Snapshot // by id in accounts

	decisions map[decisionKey]decisions
	voters    map[voter]decisions
	ready     map[situation]set
	plans     map[planKey]int
	drafts    map[fastpay.ID]*fastpay.Tx // signed by the wallet, but not necessarily sent
	accepted  map[observer][]reliance
	failures  map[settlement]string
	checked   checked

	violation     string // the first one
	truncated     bool   // a payment of the wallet was omitted because the universe is full
	everCertified set
	everAccepted  set
}

// situation is a block with all evidence that exists.
type situation struct {
	certified, signed set
	block             uint16
}

func newSearch(t testing.TB, u universe) *search {
	return &search{
		network: newNetwork(t, u), rng: rand.New(rand.NewPCG(1, 2)), states: newStateQueue(),
		decisions: make(map[decisionKey]decisions), voters: make(map[voter]decisions), ready: make(map[situation]set),
		plans: make(map[planKey]int), drafts: make(map[fastpay.ID]*fastpay.Tx),
		accepted: make(map[observer][]reliance), failures: make(map[settlement]string),
	}
}

// violate records a violated invariant, which ends the search.
func (s *search) violate(format string, args ...any) {
	if s.violation == "" {
		s.violation = fmt.Sprintf(format, args...)
	}
}

func (s *search) blockID(b block) uint16 {
	id, added := s.chain.id(b)
	if added {
		s.snapshotOf = append(s.snapshotOf, s.snapshotID(b.accounts))
	}
	return id
}

func (s *search) snapshotID(l accounts) uint16 {
	id, added := s.accounts.id(l)
	if added {
		s.snapshots = append(s.snapshots, s.snapshot(&l))
	}
	return id
}

// situationOf returns the newest block of a state, with its evidence.
func (s *search) situationOf(st *state) situation {
	certified := s.certifiedBy(st.votes[:len(s.honest)]) | s.forgeable(s.chain.values[st.head()].tick)
	return situation{certified, st.signed, st.head()}
}

// voterAt returns an honest validator of a state, as it would be at a block.
func (s *search) voterAt(st *state, now situation, validator int, block uint16) voter {
	return voter{st.votes[validator], now.certified, now.signed, s.snapshotOf[block]}
}

type result struct {
	violation string
	trace     []string // leads to the violation
	complete  bool
}

// run searches until an invariant is violated, no state is left, or the bound on states is reached.
func (s *search) run() result {
	s.states.push(state{signed: s.all(), chain: [window]uint16{s.blockID(block{ledger: s.firstLedger()})}, length: 1}, -1)
	for i := 0; i < s.states.len; i++ {
		if i == cmp.Or(s.partial, maxStates) {
			return result{}
		}
		st := &s.states.at(i).state
		now := s.situationOf(st)
		s.everCertified |= now.certified
		s.checkState(st, now)
		var last *step
		s.steps(st, now, func(next step) {
			if s.violation != "" {
				return
			}
			if s.checkStep(st, now, &next); s.violation != "" {
				last = new(next)
			}
			s.states.push(s.canonical(next.to), i)
		})
		if s.violation != "" {
			return result{violation: s.violation, trace: s.trace(i, last)}
		}
	}
	return result{complete: !s.truncated}
}

// trace describes the steps to the state at an index, followed by last if that is not nil. It replays them without sorting
// the validators, so that each keeps its number.
func (s *search) trace(index int, last *step) (lines []string) {
	var path []state
	for i := index; i >= 0; i = int(s.states.at(i).parent) {
		path = append(path, s.states.at(i).state)
	}
	slices.Reverse(path)
	if last != nil {
		path = append(path, s.canonical(last.to))
	}
	st := path[0]
	for _, want := range path[1:] {
		from, now, found := st, s.situationOf(&st), false
		s.steps(&from, now, func(next step) {
			if !found && s.canonical(next.to) == want {
				lines, st, found = append(lines, s.explain(&from, now, &next)), s.trim(next.to), true
			}
		})
	}
	return lines
}
