package fastpay

import (
	"errors"
	"slices"
	"testing"
)

func requireDeadline(t *testing.T, b *Board, what string, tx *Tx, want uint64, wantComplete bool) {
	t.Helper()
	if got, complete := b.Deadline(tx.ID()); got != want || complete != wantComplete {
		t.Errorf("%s: Deadline = %d, %t, want %d, %t", what, got, complete, want, wantComplete)
	}
}

func TestDeadlineIsTheEarliestExpiryInTheClosure(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10)
	w := newWatcher(m)
	beforeCredit := n.pay(t, 1, 3, 1, until(1_300))
	credit := n.pay(t, 1, 0, 5, on(beforeCredit))
	first := n.pay(t, 0, 3, 1, until(1_500))
	tx := n.pay(t, 0, 3, 12, on(first), citing(credit), until(1_800))
	requireDeadline(t, w.Board, "unknown", tx, 0, false)
	for _, step := range []struct {
		add      *Tx
		deadline uint64
		complete bool
	}{{tx, 1_800, false}, {first, 1_500, false}, {credit, 1_500, false}, {beforeCredit, 1_300, true}} {
		noError(t, w.AddQC(n.qc(t, step.add)))
		requireDeadline(t, w.Board, "as payments arrive", tx, step.deadline, step.complete)
	}
	for _, step := range []struct {
		execute  *Tx
		deadline uint64
	}{{beforeCredit, 1_500}, {first, 1_800}, {credit, 1_800}, {tx, 1_800}} {
		noError(t, m.mine(1, includes(step.execute)))
		w.follow(0)
		requireDeadline(t, w.Board, "as payments execute", tx, step.deadline, true)
	}
	w.revert(2)
	requireDeadline(t, w.Board, "after a reorganisation", tx, 1_500, true)
}

// The cache computes each payment's deadline once per block, however many payments follow it.
func TestDeadlineOfALongLaneIsCached(t *testing.T) {
	n := newNetwork4(t)
	b := n.newBoard(nil)
	lane := certifiedLane(b, n, n.pay(t, 0, 1, 1, until(1_200)), 1_000)
	requireDeadline(t, b, "the last", lane[len(lane)-1], 1_200, true)
	equal(t, "allocations for all deadlines", testing.AllocsPerRun(1, func() {
		for _, tx := range lane {
			b.Deadline(tx.ID())
		}
	}), 0)
}

// certifiedLane adds a payment and count successors as certified, without the cost of signatures.
func certifiedLane(b *Board, n *network, first *Tx, count int) []*Tx {
	lane := []*Tx{first}
	for range count {
		lane = append(lane, unsigned(n.envelope(0, 1, 1, on(lane[len(lane)-1]))))
	}
	for _, tx := range lane {
		rec, _ := b.addTx(tx, true)
		b.certify(rec)
	}
	return lane
}

// withoutSuccessor returns a network whose file lists one committee.
func withoutSuccessor(t *testing.T) *network {
	n := newNetwork4(t)
	cfg := n.cfg
	cfg.Committees = []*Committee{n.c}
	var err error
	n.Rules, err = NewRules(cfg)
	noError(t, err)
	return n
}

func TestQCThatOutlivesItsEpochIsWorthless(t *testing.T) {
	n := withoutSuccessor(t)
	b := n.newBoard(nil)
	inTime, late := n.pay(t, 0, 1, 1, until(1_500)), n.pay(t, 1, 0, 1, until(1_501))
	noError(t, b.AddQC(n.qc(t, inTime)))
	noError(t, b.AddQC(n.qc(t, late)))
	requireDeadline(t, b, "before a successor is chosen", late, 1_501, true)

	n.Relieve(n.c, 1_500)
	requireDeadline(t, b, "in time", inTime, 1_500, true)
	requireDeadline(t, b, "late", late, 1_500, false)
	equal(t, "stage in time", b.Stage(inTime.ID()), StageCertified)
	equal(t, "late stage", b.Stage(late.ID()), StageRejected)
	_, complete := b.PendingClosure(late.ID())
	equal(t, "may be submitted", complete, false)
	equal(t, "reason", b.Trace(late.ID(), allReached)[0].Reason, ReasonEpoch)

	_, err := n.ParseQC(n.qc(t, inTime).Encode())
	noError(t, err)
	_, err = n.ParseQC(n.qc(t, late).Encode())
	refused(t, err, WrongCommittee, "valid_before 1501 outlives the committee, which ends at 1500")
	equal(t, "ErrOutlivesEpoch", errors.Is(err, ErrOutlivesEpoch), true)
}

// allReached is the outlook of a peer that is connected to every validator.
var allReached = Outlook{Reached: func(c *Committee) []bool { return slices.Repeat([]bool{true}, c.Len()) }}

func TestQCDeadlineListsItsUnknowns(t *testing.T) {
	n := withoutSuccessor(t)
	first := n.pay(t, 0, 1, 1)
	for name, c := range map[string]struct {
		tx      *Tx
		closure bool
	}{
		"first of its lane":  {first, false},
		"restart":            {n.pay(t, 0, 1, 1, reopen(4, 1_050)), false},
		"with a predecessor": {n.pay(t, 0, 1, 1, on(first)), true},
		"with a credit":      {n.pay(t, 1, 2, 1, citing(first)), true},
	} {
		deadline, unknown := n.QCDeadline(n.qc(t, c.tx))
		equal(t, name+": deadline", deadline, c.tx.env.ValidBefore)
		equal(t, name+": closure", slices.Contains(unknown, CaveatClosure), c.closure)
		equal(t, name+": committee change", slices.Contains(unknown, CaveatCommitteeChange), true)
	}

	_, unknown := newNetwork4(t).QCDeadline(n.qc(t, first))
	equal(t, "caveats with a known successor", len(unknown), 0)
}

func TestVaultPaymentExpiresWithItsPredecessor(t *testing.T) {
	for _, order := range []string{"predecessor first", "predecessor last"} {
		t.Run(order, func(t *testing.T) {
			p := newPayee(t)
			first := p.n.pay(t, 0, 1, 1, noMaxFee, until(1_150))
			tx := p.n.pay(t, 0, 1, 1, noMaxFee, on(first))
			p.receive(tx)
			if order == "predecessor first" {
				p.receive(first)
			}
			p.block(50)
			equal(t, "stage before the lane is read", p.Stage(tx.ID()), StageCertified)
			version := p.Version()
			p.answer(tx, 0, 10, false)
			if order == "predecessor last" {
				version = p.Version()
				p.receive(first)
			}
			equal(t, "stage", p.Stage(tx.ID()), StageExpired)
			changed, _ := p.Since(version, 10)
			equal(t, "reported as changed", slices.Contains(changed, tx.ID()), true)
			evidence, _ := p.StageEvidence(tx.ID())
			equal(t, "cause", evidence.Cause, CauseUnused)
			equal(t, "expired predecessor", evidence.Parent, first.ID())
			equal(t, "final before its own expiry", p.Final(tx.ID()), false)

			// A restart of the lane depends on neither payment.
			p.block(tx.env.ValidBefore - p.Latest().Time)
			restart := p.n.pay(t, 0, 1, 1, noMaxFee, reopen(0, p.Latest().Time), until(p.Latest().Time+100))
			next := p.n.pay(t, 0, 1, 1, noMaxFee, on(restart), until(p.Latest().Time+100))
			p.receive(restart)
			p.receive(next)
			p.answer(next, 0, 10, false)
			equal(t, "stage after a restart", p.Stage(next.ID()), StageCertified)
			p.requireClosure("after a restart", next, restart, next)
		})
	}
}

// With ordinary accounts the payer can still use the slot, so the payment stays CERTIFIED.
func TestTraceNamesAPredecessorThatExpiresSooner(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	w := newWatcher(m)
	first := n.pay(t, 0, 1, 1, until(1_150))
	tx := n.pay(t, 0, 1, 1, on(first))
	noError(t, w.AddQC(n.qc(t, first)))
	noError(t, w.AddQC(n.qc(t, tx)))
	equal(t, "deadline of", w.Trace(tx.ID(), allReached)[0].Case.DeadlineOf, first.ID())
	noError(t, m.mine(50))
	w.follow(1)
	w.ask()
	steps := w.Trace(tx.ID(), allReached)
	equal(t, "stage", steps[0].Case.Stage, StageCertified)
	equal(t, "root", steps[len(steps)-1].ID, first.ID())
	equal(t, "reason of the root", steps[len(steps)-1].Reason, ReasonEnded)
}
