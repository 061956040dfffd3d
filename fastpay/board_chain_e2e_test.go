//go:build e2e

package fastpay

import (
	"math/rand/v2"
	"testing"
)

// I9: peers with the same evidence and block derive the same stage, regardless of their history.
func TestStageDoesNotDependOnTheWay(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(9, 9))
	n := newNetwork4(t)
	reverts, stages := 0, make(map[Stage]int)
	for range 60 {
		m := newModel(n, 1_100, 6, 6, 6)
		travelled := newWatcher(m)
		var txs []*Tx
		for i := range 9 {
			tx := n.pay(t, i%3, 3+i%4, uint64(1+rng.IntN(4)), at(uint64(rng.IntN(3)), id(1)), until(1_110+uint64(rng.IntN(60))))
			txs = append(txs, tx)
		}
		evidence := func(w *watcher, i int) {
			if i%2 == 0 {
				_ = w.AddQC(n.qc(t, txs[i]))
			} else {
				_ = w.AddTx(txs[i])
				_ = w.AddBatch(n.batch(t, n.c, i%4, txs[i].ID()))
			}
		}
		order := rng.Perm(len(txs))
		for range 25 {
			switch rng.IntN(5) {
			case 0:
				if len(order) > 0 {
					evidence(travelled, order[0])
					order = order[1:]
				}
			case 1:
				if low, high := travelled.Finalized().Number, m.head().Number; high > low+1 {
					travelled.revert(low + 1 + uint64(rng.IntN(int(high-low))))
					reverts++
				}
			case 2:
				travelled.ask()
			default:
				effects := []effect{includes(txs[rng.IntN(len(txs))])}
				if rng.IntN(6) == 0 {
					effects = append(effects, burns(rng.IntN(3)))
				}
				_ = m.mine(5, effects...)
				travelled.follow(max(travelled.Finalized().Number, uint64(max(0, len(m.states)-4))))
			}
		}
		for _, i := range order {
			evidence(travelled, i)
		}
		travelled.follow(m.head().Number)
		travelled.ask()

		fresh := newWatcher(m)
		for _, i := range rng.Perm(len(txs)) {
			evidence(fresh, i)
		}
		fresh.follow(m.head().Number)
		fresh.ask()
		for _, tx := range txs {
			stage := fresh.Stage(tx.ID())
			stages[stage]++
			equal(t, "stage", travelled.Stage(tx.ID()), stage)
		}
		checkBoard(t, travelled.Board)
	}
	for _, s := range []Stage{StageAccepted, StageCertified, StageFinalized, StageFailed, StageConflicted, StageExpired} {
		if stages[s] == 0 || reverts == 0 {
			t.Errorf("vacuous: no %s among %v, %d reverts", s, stages, reverts)
		}
	}
}
