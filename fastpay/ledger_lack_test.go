package fastpay

import (
	"fmt"
	"testing"
)

// Each step supplies the evidence that CreditLack lists, until the credit counts.
func TestCreditLackListsTheMissingEvidence(t *testing.T) {
	s := newScene(t, 0, 10, 10, 10)
	executed := s.pay(1, 3, 5)
	s.mine(5, includes(executed))
	grand := s.pay(2, 1, 10)
	below := s.pay(1, 3, 8, on(executed), citing(grand))
	credit := s.certified(s.pay(1, 0, 7, on(below)))
	s.certified(s.pay(3, 0, 1)) // counts at once

	lane := s.chain.lane(0)
	check := func(undecided []ID, want Lack) {
		t.Helper()
		ids, err := answer(s.me, func() ([]ID, error) { return s.me.ledger.UndecidedCredits(lane, s.me.snap) })
		noError(t, err)
		equal(t, "undecided credits", fmt.Sprint(ids), fmt.Sprint(undecided))
		lack, err := answer(s.me, func() (Lack, error) { return s.me.ledger.CreditLack(lane, s.me.snap, []ID{credit.ID()}) })
		noError(t, err)
		equal(t, "lack", fmt.Sprint(lack), fmt.Sprint(want))
	}
	check([]ID{credit.ID()}, Lack{Lanes: map[ID]uint64{credit.LaneID(): below.Seq()}})
	s.certified(below)
	check([]ID{credit.ID()}, Lack{IDs: []ID{grand.ID()}})
	noError(t, s.me.board.AddTx(grand)) // a credit requires its own QC
	check([]ID{credit.ID()}, Lack{IDs: []ID{grand.ID()}})
	s.certified(grand)
	check(nil, Lack{})
	fundsAre(t, s.planned(8).Funds, 0, 8, 0, 8)
}
