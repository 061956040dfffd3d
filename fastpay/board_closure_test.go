package fastpay

import (
	"fmt"
	"math"
	"slices"
	"testing"
)

func TestPendingClosureIsInOrderOfExecution(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10)
	w := newWatcher(m)
	grand := n.pay(t, 2, 1, 5)
	below := n.pay(t, 1, 3, 2)
	parent := n.pay(t, 1, 0, 8, on(below), citing(grand))
	first := n.pay(t, 0, 3, 1)
	tx := n.pay(t, 0, 3, 9, on(first), citing(parent))
	closure := func(want ...*Tx) {
		t.Helper()
		order, complete := w.PendingClosure(tx.ID())
		equal(t, "complete", complete, true)
		if !slices.EqualFunc(order, want, func(a, b *Tx) bool { return a.ID() == b.ID() }) {
			t.Errorf("closure of %d payments is not the one in order", len(order))
		}
	}
	incomplete := func(what string) {
		t.Helper()
		order, complete := w.PendingClosure(tx.ID())
		equal(t, what+" complete", complete, false)
		equal(t, what, len(order), 0)
	}
	incomplete("closure of an unknown payment")
	for i, p := range []*Tx{tx, parent, grand, first} {
		noError(t, w.AddQC(n.qc(t, p)))
		incomplete(fmt.Sprintf("closure with %d of 5 known", i+1))
	}
	noError(t, w.AddTx(below)) // certified through its descendant
	closure(first, below, grand, parent, tx)
	for _, most := range []int{0, 1, 4, 5, 6} {
		order, complete := w.PendingClosureWithin(tx.ID(), most)
		equal(t, fmt.Sprintf("complete within %d", most), complete, most >= 5)
		equal(t, fmt.Sprintf("closure within %d is whole or none", most), len(order), map[bool]int{true: 5}[complete])
	}
	equal(t, "ready", w.Ready(tx.ID()), false)
	equal(t, "lowest ready", w.Ready(below.ID()), true)

	noError(t, m.mine(5, includes(below), includes(first)))
	w.follow(0)
	closure(grand, parent, tx)
	noError(t, m.mine(5, includes(grand), includes(parent)))
	w.follow(0)
	equal(t, "ready", w.Ready(tx.ID()), true)
	noError(t, m.mine(5, includes(tx)))
	w.follow(0)
	closure() // nothing is left to execute
}

func TestUncertifiedPartsHoldAClosureBack(t *testing.T) {
	n := newNetwork4(t)
	b := n.newBoard(nil)
	parent := n.pay(t, 1, 0, 5)
	tx := n.pay(t, 0, 2, 5, citing(parent))
	noError(t, b.AddTx(parent))
	noError(t, b.AddQC(n.qc(t, tx)))
	if _, complete := b.PendingClosure(tx.ID()); complete {
		t.Error("a payment is submitted with an uncertified parent")
	}
	noError(t, b.AddQC(n.qc(t, parent)))
	equal(t, "closure", len(first(b.PendingClosure(tx.ID()))), 2)

	restarted := n.pay(t, 3, 2, 5, reopen(4, 1_050))
	noError(t, b.AddQC(n.qc(t, restarted)))
	equal(t, "a restart has no dependencies", len(first(b.PendingClosure(restarted.ID()))), 1)
}

// On a chain without FIFO order, nonces still order each lane. A payment that needs money from another lane waits until
// a block has executed that credit, and so do its successors.
func TestByNonce(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10)
	w := newWatcher(m)
	first := n.pay(t, 0, 3, 1)
	second := n.pay(t, 0, 1, 8, on(first))
	below := n.pay(t, 1, 3, 2)
	child := n.pay(t, 1, 3, 12, on(below), citing(second))
	above := n.pay(t, 1, 3, 1, on(child))
	for _, p := range []*Tx{first, second, below, child, above} {
		noError(t, w.AddQC(n.qc(t, p)))
	}
	goes := func(what string, known func(ID) bool, want ...*Tx) {
		t.Helper()
		order, complete := w.PendingClosureBut(above.ID(), math.MaxInt, known)
		equal(t, what+" complete", complete, true)
		if got := w.ByNonce(order); !slices.Equal(got, want) {
			t.Errorf("%s: %d payments go, want %d", what, len(got), len(want))
		}
	}
	goes("all", nil, below, first, second)
	goes("what was not sent", func(id ID) bool { return id == first.ID() || id == below.ID() }, second)
	goes("while the money is on its way", func(id ID) bool { return id == second.ID() || id == below.ID() })

	noError(t, m.mine(5, includes(first), includes(second)))
	w.follow(0)
	goes("once the money is there", nil, below, child, above)
}

// If a payment executed without the credit that it cites, its successors wait for that credit.
func TestByNonceWaitsForDebts(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10)
	w := newWatcher(m)
	credit := n.pay(t, 0, 1, 8)
	covered := n.pay(t, 1, 3, 2, citing(credit))
	above := n.pay(t, 1, 3, 12, on(covered))
	for _, p := range []*Tx{credit, covered, above} {
		noError(t, w.AddQC(n.qc(t, p)))
	}
	noError(t, m.mine(5, includes(covered)))
	w.follow(0)
	for _, included := range []bool{false, true} {
		if included {
			noError(t, m.mine(5, includes(credit)))
			w.follow(0)
		}
		order, complete := w.PendingClosure(above.ID())
		equal(t, "complete", complete, true)
		equal(t, "goes", slices.Contains(w.ByNonce(order), above), included)
	}
}

// The depth is that of the longest chain of dependencies, and the expiry is the earliest one.
func TestDepth(t *testing.T) {
	n := newNetwork4(t)
	grand := n.pay(t, 2, 1, 5, until(1_140))
	below := n.pay(t, 1, 3, 2)
	parent := n.pay(t, 1, 0, 8, on(below), citing(grand))
	lone := n.pay(t, 3, 0, 1, until(1_150))
	tx := n.pay(t, 0, 3, 9, citing(parent, lone))
	for _, c := range []struct {
		order   []*Tx
		depth   int
		expires uint64
	}{
		{[]*Tx{tx}, 0, tx.env.ValidBefore},
		{[]*Tx{lone, tx}, 1, 1_150},
		{[]*Tx{below, grand, parent, lone, tx}, 2, 1_140},
		{[]*Tx{parent, lone, tx}, 1, 1_150}, // the parent's predecessor has executed
	} {
		depth, expires := Depth(c.order)
		equal(t, "depth", depth, c.depth)
		equal(t, "expires", expires, c.expires)
	}
}

// Decisions count an expired parent as 0, so a payment that cites it can be certified, and must not wait for it
// forever. A payment does wait for an expired predecessor in its own lane.
func TestDeadParentsHoldNothingBack(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10, 10)
	w := newWatcher(m)
	dying := n.pay(t, 1, 0, 5, until(1_150))
	above := n.pay(t, 1, 0, 1, on(dying)) // cannot execute once its predecessor has expired
	failing, conflicted := n.pay(t, 2, 0, 20), n.pay(t, 3, 0, 5)
	first := n.pay(t, 0, 3, 1)
	tx := n.pay(t, 0, 3, 5, on(first), citing(dying, above, failing, conflicted))
	for _, p := range []*Tx{dying, above, failing, conflicted, first, tx} {
		noError(t, w.AddQC(n.qc(t, p)))
	}
	w.follow(0)
	w.ask()
	order, complete := w.PendingClosure(tx.ID())
	equal(t, "complete", complete, true)
	equal(t, "closure while all live", len(order), 6)
	equal(t, "unfunded while all live", w.Unfunded(order), false)

	noError(t, m.mine(60, includes(failing), burns(3)))
	w.follow(0)
	order, _ = w.PendingClosure(tx.ID())
	equal(t, "closure before the block is final", len(order), 4) // the expiry is not known yet
	w.follow(1)
	w.ask()
	for p, want := range map[*Tx]Stage{dying: StageExpired, above: StageCertified, failing: StageFailed, conflicted: StageConflicted} {
		equal(t, "stage", w.Stage(p.ID()), want)
	}
	order, complete = w.PendingClosure(tx.ID())
	equal(t, "complete", complete, true)
	if !slices.EqualFunc(order, []*Tx{first, tx}, func(a, b *Tx) bool { return a.ID() == b.ID() }) {
		t.Errorf("closure of %d payments, want the predecessor and the payment", len(order))
	}
	equal(t, "ready", w.Ready(tx.ID()), false)
	equal(t, "unfunded", w.Unfunded(order), true)
	equal(t, "unfunded predecessor", w.Unfunded([]*Tx{first}), false)
	for _, dead := range []*Tx{dying, above, failing, conflicted} {
		equal(t, "unfunded by one parent", w.Unfunded([]*Tx{n.pay(t, 0, 3, 5, on(first), citing(dead))}), true)
		equal(t, "unfunded in its lane", w.Unfunded([]*Tx{n.pay(t, 0, 3, 5, on(dead))}), true)
	}
	noError(t, m.mine(5, includes(first)))
	w.follow(2)
	equal(t, "ready", w.Ready(tx.ID()), true)
	equal(t, "unfunded by what a block has", w.Unfunded([]*Tx{n.pay(t, 3, 0, 1, citing(first))}), false)

	// An expired predecessor stays in the closure, because the payment depends on it.
	if order, _ := w.PendingClosure(above.ID()); len(order) != 2 || order[0] != dying {
		t.Errorf("closure of %d payments, want the dead predecessor first", len(order))
	}
}

func first[T any](v T, _ bool) T { return v }

// A validator submits the payments of its home lanes, except those that depend on payments of other lanes: the order
// between nodes is not guaranteed.
func TestAtHome(t *testing.T) {
	n := newNetwork4(t)
	c := subBlockCommittee(t, 3)
	foreign := subBlockCommittee(t, 2)
	var payers [3][]int // by the home validator of their lanes
	for i := range 12 {
		home := Lane{ChainID: testChainID, Asset: usd, Sender: account(i)}.Home(c, 0)
		payers[home] = append(payers[home], i)
	}
	from := func(payer int, committee *Committee, changes ...change) *Tx {
		e := n.envelope(payer, 3, 1, changes...)
		e.CommitteeID = committee.ID()
		return unsigned(e)
	}
	grand := from(payers[0][0], c)
	parent := from(payers[0][1], c, citing(grand))
	below := from(payers[0][2], c)
	tx := from(payers[0][2], c, on(below), citing(parent))
	other := from(payers[1][0], c, citing(grand))
	onOther := from(payers[0][3], c, citing(other, grand))
	onThat := from(payers[0][3], c, on(onOther))
	earlier := from(payers[0][0], foreign) // of another committee, in which the lane has another home validator
	onEarlier := from(payers[0][1], c, citing(earlier))
	for _, tc := range []struct {
		name        string
		order, want []*Tx
		member      int
	}{
		{"all at one home", []*Tx{grand, parent, below, tx}, []*Tx{grand, parent, below, tx}, 0},
		{"another's home", []*Tx{grand, parent, below, tx}, nil, 1},
		{"a parent at another home", []*Tx{grand, other, onOther, onThat}, []*Tx{grand}, 0},
		{"a grandparent at another home", []*Tx{grand, other}, nil, 1},
		{"that parent executed", []*Tx{onOther, onThat}, []*Tx{onOther, onThat}, 0},
		{"its parent executed", []*Tx{other}, []*Tx{other}, 1},
		{"another committee", []*Tx{earlier, onEarlier, below}, []*Tx{below}, 0},
	} {
		got := AtHome(tc.order, c, tc.member)
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: %d payments, want %d", tc.name, len(got), len(tc.want))
		}
	}
}

// Lack lists exactly the missing evidence: with it the closure is complete.
func TestLackListsTheMissingEvidence(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10)
	w := newWatcher(m)
	grand := n.pay(t, 2, 1, 5)
	below := n.pay(t, 1, 3, 2)
	parent := n.pay(t, 1, 0, 3, on(below), citing(grand))
	first := n.pay(t, 0, 3, 1)
	tx := n.pay(t, 0, 3, 9, on(first), citing(parent))
	w.follow(0)
	noError(t, w.AddQC(n.qc(t, tx)))
	lack := w.Lack(tx.ID())
	equal(t, "unread", lack.Unread, true)
	equal(t, "ids", len(lack.IDs), 1)
	for rounds := 0; ; rounds++ {
		if _, complete := w.PendingClosure(tx.ID()); complete {
			break
		}
		if rounds == 9 {
			t.Fatalf("what is lacking never comes to an end: %+v", w.Lack(tx.ID()))
		}
		w.ask()
		lack := w.Lack(tx.ID())
		for _, p := range []*Tx{grand, below, parent, first} {
			if from, lane := lack.Lanes[p.LaneID()]; lane && p.Seq() >= from || slices.Contains(lack.IDs, p.ID()) {
				_ = w.AddQC(n.qc(t, p))
			}
		}
	}
	lack = w.Lack(tx.ID())
	equal(t, "lacking of a whole closure", len(lack.IDs)+len(lack.Lanes), 0)
}

// A payee can receive the refusals of a conflicted payment before it has read the outcome of that slot.
func TestRejectedPaymentMakesPaymentsUnfunded(t *testing.T) {
	n := newNetwork4(t)
	w := newWatcher(newModel(n, 1_100, 10, 10, 10, 10))
	rejected := n.pay(t, 1, 0, 5)
	noError(t, w.AddTx(rejected))
	check := func(when string, want bool) {
		equal(t, "unfunded by its parent "+when, w.Unfunded([]*Tx{n.pay(t, 0, 3, 5, citing(rejected))}), want)
		equal(t, "unfunded by its predecessor "+when, w.Unfunded([]*Tx{n.pay(t, 1, 3, 5, on(rejected))}), want)
	}
	refusal := Reject{Code: NonceSeqTooLow}
	w.NoteReject(rejected.ID(), 0, refusal)
	check("while a quorum is possible", false)
	w.NoteReject(rejected.ID(), 1, refusal)
	equal(t, "stage", w.Stage(rejected.ID()), StageRejected)
	check("once it is rejected", true)
	noError(t, w.AddQC(n.qc(t, rejected)))
	check("once it has a QC after all", false)
}

func TestEvictedFailuresStillMakePaymentsUnfunded(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10, 10)
	w := newWatcher(m)
	w.limits.Settled = 0
	settled, expired := n.pay(t, 0, 1, 1), n.pay(t, 1, 0, 5, until(1_150))
	failed, conflicted := n.pay(t, 2, 0, 20), n.pay(t, 3, 0, 5)
	all := []*Tx{settled, expired, failed, conflicted}
	for _, p := range all {
		noError(t, w.AddQC(n.qc(t, p)))
	}
	w.follow(0)
	w.ask()
	noError(t, m.mine(60, includes(settled), includes(failed), burns(3)))
	w.follow(1)
	w.ask()
	noError(t, m.mine(5))
	w.follow(2)
	equal(t, "stored payments", w.Len(), 0)
	for _, p := range all {
		equal(t, "unfunded by its parent", w.Unfunded([]*Tx{n.pay(t, 0, 3, 5, citing(p))}), p != settled)
		equal(t, "unfunded by its predecessor", w.Unfunded([]*Tx{n.pay(t, 0, 3, 5, on(p))}), p != settled)
	}
	noError(t, w.AddQC(n.qc(t, failed)))
	equal(t, "unfunded by a predecessor that was received again", w.Unfunded([]*Tx{n.pay(t, 2, 0, 1, on(failed))}), true)
}
