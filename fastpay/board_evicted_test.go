package fastpay

import "testing"

func TestEvictedPaymentsKeepTheirStageAndEvidence(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10, 10)
	w := newWatcher(m)
	w.limits.Settled = 0
	settled, failed, conflicted := n.pay(t, 0, 1, 1), n.pay(t, 2, 0, 20), n.pay(t, 3, 0, 5)
	stages := map[*Tx]Stage{settled: StageFinalized, failed: StageFailed, conflicted: StageConflicted}
	for tx := range stages {
		noError(t, w.AddQC(n.qc(t, tx)))
	}
	w.follow(0)
	noError(t, m.mine(5, includes(settled), includes(failed), burns(3)))
	w.follow(1)
	before := make(map[*Tx]StageEvidence)
	for tx := range stages {
		evidence, known := w.StageEvidence(tx.ID())
		equal(t, "has evidence", known, true)
		before[tx] = evidence
	}

	noError(t, m.mine(5))
	w.follow(2)
	gone := w.TakeGone()
	equal(t, "evicted payments", len(gone), len(stages))
	for _, g := range gone {
		stage, evidence := g.Stage()
		equal(t, "stage", stage, stages[g.Tx()])
		equal(t, "evidence", evidence, before[g.Tx()])
	}
}
