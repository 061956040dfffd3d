//go:build e2e

package fastpay

import "testing"

// Section 8: the cost of a decision does not grow with the number of pending payments. Two accounts pay each other back
// and forth, and each payment cites the last incoming one.
func TestDecisionCostsTheSameOnAnyHeight(t *testing.T) {
	cost := make(map[int]float64)
	for _, n := range []int{16, 1_000} {
		s := newScene(t, 1_000_000, 1_000_000)
		var tops [2]*Tx
		next := func(me int) *Tx {
			var changes []change
			if tops[me] != nil {
				changes = append(changes, on(tops[me]))
			}
			if tops[1-me] != nil {
				changes = append(changes, citing(tops[1-me]))
			}
			return s.pay(me, 1-me, 1, changes...)
		}
		decide := func(tx *Tx) {
			_, err := answer(s.me, func() (*Promise, error) { return s.me.ledger.Decide(tx, s.me.snap, s.me.now) })
			noError(t, err)
		}
		for i := range 2 * n {
			tops[i%2] = s.certified(next(i % 2))
			decide(next(1 - i%2))
		}
		tx := next(0)
		cost[n] = testing.AllocsPerRun(100, func() { decide(tx) })
		equal(t, "bytes of the vote record", len(s.accepts(tx).Encode()) < 400, true)
	}
	if cost[1_000] > cost[16] {
		t.Errorf("a decision allocates %v times on 16 payments and %v on 1,000", cost[16], cost[1_000])
	}
}
