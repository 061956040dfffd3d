//go:build e2e

package search

import (
	"strings"
	"testing"
)

// attack is a trace that would lose money if one rule were missing. Unlike in the search, its validators keep their Boards
// from step to step.
type attack struct {
	universe
	// script lists the steps, separated by semicolons. V stands for validators, one letter each, and P for a payment.
	//
	//	V votes P     they decide on P
	//	V learns P    they receive its QC, if one can be assembled
	//	V reads       they move to the newest block
	//	V crashes     they lose everything but their votes
	//	block P       a block executes P
	//	tick          an empty block advances the time
	script    string
	certified string // the payments that have a QC at the end
}

func TestAttacks(t *testing.T) {
	for _, a := range attacks {
		t.Run(a.name, func(t *testing.T) {
			s := newSearch(t, a.universe)
			certified := s.play(a.script)
			if s.violation != "" {
				t.Error(s.violation)
			}
			if got := s.names(certified); got != a.certified {
				t.Errorf("certified payments = %s, want %s", got, a.certified)
			}
		})
	}
}

// play runs the script of an attack, checks the invariants after each step, and returns the certified payments.
func (s *search) play(script string) set {
	head := block{ledger: s.firstLedger()}
	votes, peers, reads := make([]set, len(s.honest)), make([]*peer, len(s.honest)), make([]uint16, len(s.honest))
	for v := range peers {
		peers[v], reads[v] = s.newPeer(evidence{}), s.snapshotID(head.accounts)
	}
	act := func(v int, verb string, args []string) {
		switch verb {
		case "votes":
			i := s.index(args[0])
			if p := s.payments[i]; peers[v].decide(p.tx, p.committee, s.snapshots[reads[v]]) == nil {
				s.checkVote(votes[v], p)
				peers[v].receive(evidence{promised: only(i)})
				votes[v] |= only(i)
			}
		case "learns":
			peers[v].receive(evidence{qcs: only(s.index(args[0])) & s.certifiedBy(votes)})
		case "reads":
			reads[v] = s.snapshotID(head.accounts)
		case "crashes":
			peers[v] = s.newPeer(evidence{promised: votes[v]})
		default:
			s.t.Fatalf("unknown step %q", verb)
		}
	}
	for line := range strings.SplitSeq(script, ";") {
		switch words := strings.Fields(line); words[0] {
		case "tick":
			head.tick++
		case "block":
			if !s.execute(&head.ledger, s.index(words[1])) {
				s.t.Fatalf("no block can include %s", words[1])
			}
		default:
			for _, letter := range words[0] {
				act(int(letter-'a'), words[1], words[2:])
			}
		}
		s.checkSafety(s.certifiedBy(votes), &head)
	}
	return s.certifiedBy(votes)
}

var attacks = []attack{
	{
		universe: universe{name: "three payments with two votes each", balances: []uint16{10}, payments: []spec{
			{name: "K1", from: alice, to: shop, amount: 5, expiry: 9},
			{name: "K2", from: alice, to: shop, amount: 5, expiry: 9},
			{name: "K3", from: alice, to: shop, amount: 5, expiry: 9},
		}},
		script:    "ab votes K1; ac votes K2; bc votes K3",
		certified: "[K1]",
	},
	{
		universe: universe{name: "a budget that QCs renew", balances: []uint16{9}, payments: []spec{
			{name: "K1", from: alice, to: shop, amount: 6, expiry: 9},
			{name: "K2", from: alice, to: shop, amount: 2, expiry: 9},
			{name: "K3", from: alice, to: shop, amount: 2, seq: 1, prev: "K1", expiry: 9},
			{name: "K3'", from: alice, to: shop, amount: 2, seq: 1, prev: "K2", expiry: 9},
		}},
		script:    "ab votes K1; c votes K2; ab learns K1; a votes K2; ac votes K3; bc votes K3'",
		certified: "[K1]",
	},
	{
		universe: universe{name: "a budget that blocks renew", balances: []uint16{9}, payments: []spec{
			{name: "K1", from: alice, to: shop, amount: 6, expiry: 9},
			{name: "K2", from: alice, to: shop, amount: 2, expiry: 9},
			{name: "K3", from: alice, to: shop, amount: 2, seq: 1, prev: "K2", expiry: 9},
			{name: "K2'", from: alice, to: shop, amount: 2, seq: 1, prev: "K1", expiry: 9},
			{name: "K3'", from: alice, to: shop, amount: 2, seq: 2, prev: "K2'", expiry: 9},
		}},
		script:    "ab votes K1; c votes K2; c votes K3; block K1; ab reads; ab votes K2'; abc votes K3'",
		certified: "[K1 K2']",
	},
	{
		universe: universe{name: "two dishonest validators of seven", balances: []uint16{10}, honest: []uint64{1, 1, 1, 1, 1}, dishonest: 2, payments: []spec{
			{name: "K1", from: alice, to: shop, amount: 5, expiry: 9},
			{name: "K2", from: alice, to: shop, amount: 5, expiry: 9},
			{name: "K3", from: alice, to: shop, amount: 5, expiry: 9},
		}},
		script:    "abc votes K1; ade votes K2; bcd votes K3; e votes K3",
		certified: "[K1]",
	},
	{
		universe: universe{name: "balances that diverge without a predecessor", balances: []uint16{10}, payments: []spec{
			{name: "P0", from: alice, to: shop, amount: 4, expiry: 9},
			{name: "a0", from: alice, to: shop, amount: 1, expiry: 9},
			{name: "P1", from: alice, to: shop, amount: 4, seq: 1, prev: "P0", expiry: 9},
			{name: "a1", from: alice, to: shop, amount: 1, seq: 1, prev: "P0", expiry: 9},
			{name: "P2", from: alice, to: shop, amount: 4, seq: 2, prev: "P1", expiry: 9},
		}},
		script:    "ab votes P0; c votes a0; a votes P1; b votes a1; c votes P1; bc votes P2",
		certified: "[P0]",
	},
	{
		universe: universe{name: "gaps in the evidence", balances: []uint16{10}, payments: []spec{
			{name: "T0", from: alice, to: shop, amount: 4, expiry: 9},
			{name: "T1", from: alice, to: shop, amount: 1, seq: 1, prev: "T0", expiry: 9},
			{name: "T2", from: alice, to: shop, amount: 4, seq: 2, prev: "T1", expiry: 9},
			{name: "T3", from: alice, to: shop, amount: 1, seq: 3, prev: "T2", expiry: 9},
			{name: "T4", from: alice, to: shop, amount: 4, seq: 4, prev: "T3", expiry: 9},
		}},
		script:    "ab votes T0; ab votes T1; c learns T1; bc votes T2; bc votes T3; a learns T3; ac votes T4",
		certified: "[T0 T1]",
	},
	{
		universe: universe{name: "a parent counted in the balance and as a credit", balances: []uint16{10, 5}, payments: []spec{
			{name: "P", from: alice, to: bob, amount: 10, expiry: 9},
			{name: "c0", from: bob, to: shop, amount: 10, expiry: 9, cites: "P"},
			{name: "c1", from: bob, to: shop, amount: 10, seq: 1, prev: "c0", expiry: 9, cites: "P"},
		}},
		script:    "ab votes P; abc learns P; ab votes c0; block P; ab reads; ab votes c1",
		certified: "[P c0]",
	},
	{
		universe: universe{name: "a slot released at expiry", balances: []uint16{10}, payments: []spec{
			{name: "T", from: alice, to: shop, amount: 5, expiry: 2},
			{name: "T'", from: alice, to: shop, amount: 5, expiry: 9},
		}},
		script:    "ab votes T; c votes T'; tick; tick; tick; ab reads; ab votes T'",
		certified: "[T]",
	},
	{
		universe: universe{name: "a slot released one block early", balances: []uint16{10}, payments: []spec{
			{name: "T", from: alice, to: shop, amount: 7, expiry: 2},
			{name: "R", from: alice, to: shop, amount: 7, prev: restart, restart: 1, expiry: 4},
		}},
		script:    "ab votes T; tick; abc reads; abc votes R",
		certified: "[T]",
	},
	{
		universe: universe{name: "a crash that forgets a vote", balances: []uint16{10}, payments: []spec{
			{name: "T", from: alice, to: shop, amount: 5, expiry: 9},
			{name: "T'", from: alice, to: shop, amount: 5, expiry: 9},
		}},
		script:    "ab votes T; a crashes; ac votes T'",
		certified: "[T]",
	},
	{
		universe: universe{name: "a threshold of half", balances: []uint16{10}, honest: []uint64{1, 1, 1, 1}, payments: []spec{
			{name: "T", from: alice, to: shop, amount: 5, expiry: 9},
			{name: "T'", from: alice, to: shop, amount: 5, expiry: 9},
		}},
		script:    "ab votes T; cd votes T'",
		certified: "[]",
	},
	{
		universe: universe{name: "a live slot above a void one", balances: []uint16{10}, payments: []spec{
			{name: "T0", from: alice, to: shop, amount: 1, expiry: 1},
			{name: "T1", from: alice, to: shop, amount: 9, seq: 1, prev: "T0", expiry: 3},
			{name: "G0", from: alice, to: shop, amount: 9, restart: 1, expiry: 3},
			{name: "R0", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 3},
		}},
		script:    "ab votes T0; ab votes T1; tick; abc reads; abc votes G0; abc votes R0",
		certified: "[T0 T1]",
	},
	{
		universe: universe{name: "a successor of an expired payment after a restart", balances: []uint16{10}, payments: []spec{
			{name: "T", from: alice, to: shop, amount: 1, expiry: 1},
			{name: "R0", from: alice, to: shop, amount: 9, prev: restart, restart: 1, expiry: 3},
			{name: "C", from: alice, to: shop, amount: 9, seq: 1, prev: "T", expiry: 3},
		}},
		script:    "abc votes T; abc learns T; tick; abc reads; abc votes R0; abc votes C",
		certified: "[T R0]",
	},
	{
		universe: universe{name: "votes in two committees", balances: []uint16{10}, handover: 1, payments: []spec{
			{name: "T0", from: alice, to: shop, amount: 4, expiry: 1},
			{name: "V0", from: alice, to: shop, amount: 9, expiry: 3, committee: 1},
		}},
		script:    "ab votes T0; tick; abc reads; abc votes V0",
		certified: "[T0 V0]",
	},
}
