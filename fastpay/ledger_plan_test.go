package fastpay

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// planned returns a plan for account 0, which must succeed.
func (s *scene) planned(amount uint64) Plan {
	s.t.Helper()
	p, err := s.me.plan(0, amount)
	noError(s.t, err)
	return p
}

func fundsAre(t testing.TB, f Funds, confirmed uint64, in, out, spendable int64) {
	t.Helper()
	have := fmt.Sprint(f.Confirmed.Dec(), f.CertifiedIn, f.CertifiedOut, f.Spendable)
	want := fmt.Sprint(uint256.NewInt(confirmed).Dec(), big.NewInt(in), big.NewInt(out), big.NewInt(spendable))
	equal(t, "confirmed, in, out, spendable", have, want)
}

func TestPlanIsTheNextSlot(t *testing.T) {
	s := newScene(t, 100)
	p := s.planned(5)
	equal(t, "seq", p.Seq, 0)
	equal(t, "prev", p.Prev, s.chain.lane(0).Genesis())
	equal(t, "restart", p.Restart, 0)
	equal(t, "expiry", p.Expiry, 0)

	a := s.promise(s.pay(0, 1, 5))
	b := s.certified(s.pay(0, 1, 6, on(a)))
	p = s.planned(5)
	equal(t, "seq", p.Seq, 2)
	equal(t, "prev", p.Prev, b.ID())
	fundsAre(t, p.Funds, 100, 0, 11, 89)

	s.mine(5, includes(a), includes(b))
	p = s.planned(5)
	equal(t, "seq", p.Seq, 2)
	equal(t, "prev", p.Prev, b.ID())
	fundsAre(t, p.Funds, 89, 0, 0, 89)
}

// A payment with the plan's slot, parents and expiry passes every rule.
func TestPlannedPaymentIsAccepted(t *testing.T) {
	s := newScene(t, 10, 20, 30)
	s.certified(s.pay(1, 0, 20, until(1_900)), s.pay(2, 0, 30, until(1_800)))
	for _, amount := range []uint64{10, 35, 15} {
		p := s.planned(amount)
		vb := uint64(2_000)
		if p.Expiry > 0 {
			vb = min(vb, p.Expiry)
		}
		s.promise(s.pay(0, 3, amount, until(vb), func(e *Envelope) {
			e.Seq, e.Prev, e.Restart, e.Parents = p.Seq, p.Prev, p.Restart, p.Parents
		}))
	}
	fundsAre(t, s.planned(0).Funds, 10, 50, 60, 0)
}

func TestPlanCitesTheFewestCredits(t *testing.T) {
	s := newScene(t, 10, 100, 100, 100, 100)
	parent := func(i int, amount uint64, vb uint64) ID { return s.certified(s.pay(i, 0, amount, until(vb))).ID() }
	a, b, c := parent(1, 5, 1_900), parent(2, 40, 1_700), parent(3, 20, 1_800)
	s.certified(s.pay(4, 0, 7, func(e *Envelope) { e.Asset = eur; e.Amount.SetUint64(70) }))
	for _, step := range []struct {
		amount  uint64
		parents []ID
		expiry  uint64
	}{
		{10, nil, 0},
		{11, []ID{b}, 1_700},
		{50, []ID{b}, 1_700},
		{51, []ID{b, c}, 1_700},
		{75, []ID{a, b, c}, 1_700},
	} {
		p := s.planned(step.amount)
		slices.SortFunc(step.parents, common.Hash.Cmp)
		if !slices.Equal(p.Parents, step.parents) {
			t.Errorf("amount %d cites %d credits, want %d", step.amount, len(p.Parents), len(step.parents))
		}
		equal(t, "expiry", p.Expiry, step.expiry)
		fundsAre(t, p.Funds, 10, 65, 0, 75)
	}
	_, err := s.me.plan(0, 76)
	refused(t, err, InsufficientFunds, "75 units are spendable at block 0, the payment needs 76 (10 confirmed, certified in 65, out 0)")
}

// A block that is not final has settled some credits. Payees accept a payment that cites only those without a further block.
func TestPlanPrefersSettledCredits(t *testing.T) {
	s := newScene(t, append([]uint64{10, 500}, slices.Repeat([]uint64{5}, MaxParents+1)...)...)
	pending := s.certified(s.pay(1, 0, 500)).ID()
	for i := range MaxParents + 1 {
		s.mine(1, includes(s.certified(s.pay(2+i, 0, 5))))
		s.me.board.ApplyChain(ChainView{Latest: s.chain.head(), Finalized: s.chain.states[0].block, Outcomes: s.chain.states[1+i].outcomes})
	}
	s.me.snap = NewSnapshot(s.chain.states[0].block)
	for amount, settled := range map[uint64]int{10: 0, 11: 1, 20: 2, 10 + 5*MaxParents: MaxParents} {
		parents := s.planned(amount).Parents
		equal(t, "parents", len(parents), settled)
		equal(t, "the pending credit is cited", slices.Contains(parents, pending), false)
	}
	equal(t, "only the pending credit is cited", slices.Equal(s.planned(11+5*MaxParents).Parents, []ID{pending}), true)
}

func TestPlanCitesAtMostEightCredits(t *testing.T) {
	balances := []uint64{0}
	for range MaxParents + 2 {
		balances = append(balances, 9)
	}
	s := newScene(t, balances...)
	for i := 1; i < len(balances); i++ {
		s.certified(s.pay(i, 0, 9))
	}
	equal(t, "parents", len(s.planned(8*9).Parents), MaxParents)
	p, err := s.me.plan(0, 8*9+1)
	refused(t, err, InsufficientFunds, "72 units")
	fundsAre(t, p.Funds, 0, 90, 0, 72)
}

// SpendableInAll is exactly the sum that consecutive payments can move. It must handle credits that are already cited,
// expire too soon, are too deep, or belong to another lane.
func TestAllThatIsSpendableCanBeSpent(t *testing.T) {
	const credits, until = 2*MaxParents + 3, epochStart + 900
	balances := make([]uint64, 100)
	balances[0] = 5
	for i := 1; i <= credits+3; i++ {
		balances[i] = 1_000
	}
	balances[50] = 7
	s := newScene(t, balances...)
	for i := 1; i <= credits; i++ {
		s.certified(s.pay(i, 0, uint64(10+i)))
	}
	cited := s.certified(s.pay(credits+1, 0, 100))
	s.promise(s.pay(0, 99, 90, citing(cited)))                                                              // its remaining 15 can still be spent
	s.certified(s.pay(credits+2, 0, 500, func(tx *Envelope) { tx.ValidBefore = until - 1 }))                // expires too soon
	s.certified(s.pay(credits+3, 0, 500, func(e *Envelope) { e.Asset = eur; e.Prev = e.Lane().Genesis() })) // of another asset
	deep := s.certified(s.pay(50, 51, 7))
	for i := 51; i < 50+MaxDepth-1; i++ {
		deep = s.certified(s.pay(i, i+1, 7, citing(deep)))
	}
	last := 50 + MaxDepth - 1
	counts := s.certified(s.pay(last, 0, 3, citing(deep)))                           // the deepest credit that counts
	further := s.certified(s.pay(last, 90, 4, on(counts)))                           // equally deep
	s.certified(s.pay(90, 0, 4, citing(further), at(0, s.chain.lane(90).Genesis()))) // too deep

	plan := func(amount *uint256.Int) (Plan, error) {
		return answer(s.me, func() (Plan, error) { return s.me.ledger.PlanUntil(s.chain.lane(0), s.me.snap, amount, until) })
	}
	first, err := plan(nil)
	noError(t, err)
	all := first.Funds.SpendableInAll
	want := 5 + 100 - 90 + 3
	for i := 1; i <= credits; i++ {
		want += 10 + i
	}
	equal(t, "spendable in all", all.String(), fmt.Sprint(want))
	_, err = plan(uint256.MustFromBig(all))
	refused(t, err, InsufficientFunds, fmt.Sprintf("one payment can rely on 8 incoming ones at most, several can move %d units", want))

	spent, payments := new(big.Int), 0
	for {
		now, err := plan(nil)
		noError(t, err)
		equal(t, "what is left", now.Funds.SpendableInAll.String(), new(big.Int).Sub(all, spent).String())
		if now.Funds.Spendable.Sign() == 0 {
			break
		}
		p, err := plan(uint256.MustFromBig(now.Funds.Spendable))
		noError(t, err)
		s.promise(s.pay(0, 99, now.Funds.Spendable.Uint64(), func(e *Envelope) {
			e.Seq, e.Prev, e.Restart, e.Parents, e.ValidBefore = p.Seq, p.Prev, p.Restart, p.Parents, min(p.Expiry, until)
		}))
		spent.Add(spent, now.Funds.Spendable)
		payments++
	}
	equal(t, "spent", spent.String(), all.String())
	equal(t, "payments", payments, 3)
	_, err = plan(uint256.NewInt(1))
	refused(t, err, InsufficientFunds, "0 units are spendable")
}

// An account whose money left outside the protocol can owe more than one payment's credits cover. It then cannot make a
// first payment, and so no later one either.
func TestNothingIsSpendableInAllWithoutAFirstPayment(t *testing.T) {
	s := newScene(t, append([]uint64{100}, slices.Repeat([]uint64{10}, 2*MaxParents)...)...)
	s.promise(s.pay(0, 99, 100))
	for i := 1; i <= 2*MaxParents; i++ {
		s.certified(s.pay(i, 0, 10))
	}
	s.mine(1, spends(0, 80))
	f := s.planned(0).Funds
	fundsAre(t, f, 20, 160, 100, 0)
	equal(t, "spendable in all", f.SpendableInAll.String(), "0")
	_, err := s.me.plan(0, 1)
	refused(t, err, InsufficientFunds, "0 units are spendable")
}

// A credit that a pending payment cites is counted with that payment and never cited again.
func TestPlanDoesNotCiteACreditTwice(t *testing.T) {
	s := newScene(t, 10, 20)
	parent := s.certified(s.pay(1, 0, 20, until(1_700)))
	s.promise(s.pay(0, 2, 12, citing(parent), until(1_700)))
	p := s.planned(18)
	equal(t, "parents", len(p.Parents), 0)
	equal(t, "expiry", p.Expiry, 1_700)
	fundsAre(t, p.Funds, 10, 20, 12, 18)
}

// A credit that expires within min_settle cannot be spent before it executes (section 5).
func TestPlanLeavesOutCreditsThatExpireSoon(t *testing.T) {
	s := newScene(t, 10, 20)
	parent := s.certified(s.pay(1, 0, 20, until(1_200)))
	s.mine(80)
	equal(t, "parents", len(s.planned(30).Parents), 1)
	s.mine(1)
	_, err := s.me.plan(0, 30)
	refused(t, err, InsufficientFunds, "10 units")
	s.mine(1, includes(parent))
	p := s.planned(30)
	equal(t, "parents", len(p.Parents), 0)
}

func TestPlanIgnoresCreditsThatDoNotCount(t *testing.T) {
	s := newScene(t, 10, 20, 20, 20)
	noError(t, s.me.board.AddTx(s.pay(1, 0, 5)))                                                  // no QC
	s.certified(s.pay(2, 0, 5, until(1_150)))                                                     // about to expire
	s.certified(s.pay(3, 0, 5, at(0, id(1))))                                                     // its path is broken
	s.certified(s.pay(4, 0, 5))                                                                   // not funded
	s.certified(s.pay(1, 0, 5, func(e *Envelope) { e.CommitteeID = s.next.ID(); e.Note[0] = 9 })) // of another committee
	s.mine(60)
	fundsAre(t, s.planned(0).Funds, 10, 0, 0, 10)
}

func TestPlanForgetsFinalCredits(t *testing.T) {
	s := newScene(t, 10, 20)
	parent := s.certified(s.pay(1, 0, 5))
	s.mine(5, includes(parent))
	s.me.board.ApplyChain(ChainView{Latest: s.chain.head(), Finalized: s.chain.head(), Outcomes: s.chain.states[1].outcomes})
	_, err := s.me.ledger.Plan(s.chain.lane(0), s.me.snap, nil)
	asksFor(t, err, s.chain.lane(0))
	fundsAre(t, s.planned(0).Funds, 15, 0, 0, 15)
	equal(t, "lanes read", s.me.snap.Len(), 1)
}

// asksFor checks that err is a NeedError for exactly the given lanes, and returns it.
func asksFor(t testing.TB, err error, lanes ...Lane) *NeedError {
	t.Helper()
	var need *NeedError
	if !errors.As(err, &need) || !slices.Equal(need.Lanes, lanes) {
		t.Fatalf("have %v, want a question for %v", err, lanes)
	}
	return need
}

func TestPlanRestartsOnlyAfterEverythingExpired(t *testing.T) {
	s := newScene(t, 10)
	low := s.promise(s.pay(0, 1, 4, until(1_200)))
	s.certified(s.pay(0, 1, 5, on(low), until(1_300)))
	s.mine(100) // the lower payment has expired, the upper one has not
	p, err := s.me.plan(0, 1)
	refused(t, err, TemporaryUnavailable, "when its last pending payment expires at chain time 1300 (now 1200)")
	fundsAre(t, p.Funds, 10, 0, 9, 1)
	s.mine(100)
	p = s.planned(10)
	equal(t, "seq", p.Seq, 0)
	equal(t, "restart", p.Restart, 1_300)
	equal(t, "prev", p.Prev, s.chain.lane(0).Restart(0, 1_300))
	fundsAre(t, p.Funds, 10, 0, 0, 10)
}

func TestPlanContinuesTheNewestGeneration(t *testing.T) {
	s := newScene(t, 10)
	low := s.promise(s.pay(0, 1, 4, until(1_200)))
	s.promise(s.pay(0, 1, 5, on(low), until(1_200)))
	s.mine(100)
	opener := s.promise(s.pay(0, 1, 2, reopen(0, 1_200)))
	p := s.planned(8)
	equal(t, "seq", p.Seq, 1)
	equal(t, "prev", p.Prev, opener.ID())
	equal(t, "restart", p.Restart, 1_200)
	fundsAre(t, p.Funds, 10, 0, 2, 8)
	// After it executes, the void payment at slot 1 stays void.
	s.mine(5, includes(opener))
	p = s.planned(8)
	equal(t, "seq", p.Seq, 1)
	equal(t, "prev", p.Prev, opener.ID())
	equal(t, "restart", p.Restart, 1_200)
	next := s.promise(s.pay(0, 1, 8, on(opener)))
	equal(t, "prev after the next", s.planned(0).Prev, next.ID())
}

func TestPlanAfterAForeignTransaction(t *testing.T) {
	s := newScene(t, 10)
	s.mine(5, burns(0))
	p := s.planned(5)
	equal(t, "seq", p.Seq, 1)
	equal(t, "restart", p.Restart, 0)
	s.accepts(s.pay(0, 1, 5, at(p.Seq, p.Prev)))
}

func TestPlanRequestsMissingSnapshotData(t *testing.T) {
	s := newScene(t, 10, 20)
	s.certified(s.pay(1, 0, 5))
	_, err := s.me.ledger.Plan(s.chain.lane(0), s.me.snap, nil)
	noError(t, s.chain.fill(s.me.snap, asksFor(t, err, s.chain.lane(0))))
	_, err = s.me.ledger.Plan(s.chain.lane(0), s.me.snap, nil)
	noError(t, s.chain.fill(s.me.snap, asksFor(t, err, s.chain.lane(1))))
	_, err = s.me.ledger.Plan(s.chain.lane(0), s.me.snap, nil)
	noError(t, s.chain.fill(s.me.snap, asksFor(t, err))) // the credit's transfer policy
	p, err := s.me.ledger.Plan(s.chain.lane(0), s.me.snap, nil)
	noError(t, err)
	fundsAre(t, p.Funds, 10, 5, 0, 15)
}
