package fastpay

import "testing"

// A permanent refusal must stay correct, because the payer never asks that validator again. Here the validator's node
// is one block behind.
func TestLaggingValidatorRefusesPermanently(t *testing.T) {
	check := func(t *testing.T, s *scene, next *Tx) {
		_, behind := s.me.decide(next)
		s.me.pin(s.chain.head().Number)
		if _, err := s.me.decide(next); err == nil && behind != nil && !Classify(behind).Retryable {
			t.Errorf("refused permanently one block before it is valid: %v", behind)
		}
	}
	t.Run("after a payment reverted", func(t *testing.T) {
		s := newScene(t, 5, 10)
		parent := s.certified(s.pay(1, 0, 10))
		first := s.certified(s.pay(0, 2, 8, citing(parent)))
		noError(t, s.chain.mine(1, includes(first))) // it is submitted before its parent
		now, err := s.chain.account(s.chain.lane(0), 1)
		noError(t, err)
		check(t, s, s.pay(0, 2, 3, at(1, now.Tip))) // the plan of a wallet that has seen the block
	})
	t.Run("a restart in the second of the block below it", func(t *testing.T) {
		s := newScene(t, 10)
		first := s.promise(s.pay(0, 2, 3, until(1_300)))
		s.promise(s.pay(0, 2, 3, on(first), until(1_200))) // expires as early as a cited parent might
		s.mine(100)                                        // time 1200
		noError(t, s.chain.mine(0, includes(first)))       // a block in the same second
		check(t, s, s.pay(0, 2, 3, reopen(1, 1_200), until(1_500)))
	})
}

// I4, where the payer has submitted a payment without a QC.
func TestOrderOfEvidence(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, epochStart+100, 20)
	certified, executed := n.pay(t, 0, 1, 5), n.pay(t, 0, 2, 5) // two payments for one slot
	above := n.pay(t, 0, 1, 1, on(executed))                    // certified by validators that saw the block
	next := n.pay(t, 0, 1, 1, on(above))
	deliveries := []func(*Board){
		func(b *Board) { _ = b.AddQC(n.qc(t, certified)) },
		func(b *Board) { _ = b.AddTx(executed) },
		func(b *Board) { _ = b.AddQC(n.qc(t, above)) },
	}
	var results []error
	for _, order := range [][]int{{0, 1, 2}, {1, 2, 0}} {
		p := newParty(m) // has not seen the block yet
		for _, i := range order {
			deliveries[i](p.board)
		}
		_, err := p.decide(next)
		results = append(results, err)
	}
	if Classify(results[0]) != Classify(results[1]) {
		t.Errorf("one order of the same evidence: %v; another one: %v", results[0], results[1])
	}
}

// The payments that a validator submits for a certified payment do not revert if they execute in order (section 4.7,
// I8). Here g was covered by the balance, and executed before the payment f that it cites.
func TestClosureBringsTheMoney(t *testing.T) {
	s := newScene(t, 10, 10)
	f := s.certified(s.pay(1, 0, 10))
	g := s.certified(s.promise(s.pay(0, 2, 8, citing(f))))
	h := s.certified(s.promise(s.pay(0, 2, 8, on(g)))) // 10 + 10 - 8 cover it
	s.mine(1, includes(g))
	block := s.chain.states[1]
	s.me.board.ApplyChain(ChainView{Latest: block.block, Finalized: block.block, Outcomes: block.outcomes})
	order, complete := s.me.board.PendingClosure(h.ID())
	if !complete {
		t.Fatal("nothing is submitted")
	}
	var effects []effect
	for _, tx := range order {
		effects = append(effects, includes(tx))
	}
	s.mine(1, effects...)
	for _, o := range s.chain.states[2].outcomes {
		if !o.Success {
			t.Errorf("%d payments are submitted and the one with the id %s reverts", len(order), short(o.Attempted))
		}
	}
}
