//go:build e2e

package search

import (
	"fmt"
	"iter"
	"math/bits"
	"strings"
)

// universe is a network, the payments that dishonest payers have signed in it, and the bounds of the search. Times are in
// ticks.
type universe struct {
	name     string
	balances []uint16 // by account
	payments []spec   // each after those that it names

	honest    []uint64 // weights of the honest validators; nil selects three of weight 1 and a dishonest one
	dishonest uint64   // weight of the validator that votes for everything
	handover  uint8    // start of a second committee with the same validators; 0 for none
	life      uint8    // default_life; at least 2
	maxLife   uint8    // max_life, which is also a vault's exit delay; 0 selects a time that the search does not reach

	// In a vault, the bounds premature and outflows do not apply: anybody submits certified payments in any order.
	vault bool
	fee   uint16    // required of every payment
	exits []account // the accounts that can exit, once each

	ticks      uint8     // empty blocks, each of which advances the time
	blocks     uint8     // blocks that execute a payment
	premature  uint8     // how many of those may execute a payment that an honest submitter would not send
	outflows   uint8     // transactions outside the protocol, which take a slot or empty an account
	outflowsBy []account // the accounts that can send them

	wallet   *wallet // an honest payer, or nil
	progress bool    // see [search.checkProgress]

	// partial is the number of states after which the search stops. If it is 0, the search must be complete.
	partial int
}

// account is the index of an account.
type account uint8

const (
	alice account = iota
	bob
	carol
	dave
	shop // never pays, so the ledger omits it

	payers = int(shop)
)

var accountNames = [...]string{"alice", "bob", "carol", "dave", "shop"}

func (a account) String() string { return accountNames[a] }

// spec describes a payment.
type spec struct {
	name      string
	from, to  account
	amount    uint16
	fee       uint16
	payout    bool
	seq       uint8
	prev      string // the name of a payment, or one of the positions below
	restart   uint8  // generation
	expiry    uint8
	cites     string // names of the parents, separated by spaces
	committee int
}

// Positions that are not payments (sections 4.1 and 4.5).
const (
	genesis  = ""
	restart  = "a restart"
	foreign  = "a foreign transaction"
	reverted = "the reverted " // followed by the name of a payment
)

func (p *spec) debit() uint16 { return p.amount + p.fee }

// credits reports whether the payment adds to the balance of an account.
func (p *spec) credits(a account) bool { return p.to == a && !p.payout }

func (p *spec) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s pays %s %d in slot %d until tick %d", p.name, p.from, p.to, p.amount, p.seq, p.expiry)
	clause := func(applies bool, words ...any) {
		if applies {
			b.WriteString(", " + fmt.Sprint(words...))
		}
	}
	clause(p.fee > 0, "fee ", p.fee)
	clause(p.payout, "as a payout")
	clause(p.prev != genesis, "after ", p.prev)
	clause(p.restart > 0, "generation ", p.restart)
	clause(p.cites != "", "citing ", p.cites)
	clause(p.committee > 0, "second committee")
	return b.String()
}

// set is a set of payments, by their index in the universe.
type set uint32

const maxPayments = 32

func only(i int) set { return 1 << i }

func (s set) has(i int) bool { return s&only(i) != 0 }

func (s set) len() int { return bits.OnesCount32(uint32(s)) }

// all yields the indexes in ascending order.
func (s set) all() iter.Seq[int] {
	return func(yield func(int) bool) {
		for rest := s; rest != 0 && yield(bits.TrailingZeros32(uint32(rest))); {
			rest &= rest - 1
		}
	}
}

// subsets yields every subset, from s itself to the empty set.
func (s set) subsets() iter.Seq[set] {
	return func(yield func(set) bool) {
		for sub := s; yield(sub) && sub != 0; {
			sub = (sub - 1) & s
		}
	}
}
