package fastpay

import (
	"testing"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// A payment gets no vote while its payee refuses it, and gets one when the payee accepts it again.
func TestRefusedPaymentGetsNoVote(t *testing.T) {
	s := newScene(t, 10, 10)
	s.mine(5, refuses(1, 0, true))
	tx := s.pay(0, 1, 5)
	s.refuses(tx, ReceivePolicy, "no money from "+account(0).Hex())
	s.accepts(s.pay(0, 2, 5))
	s.mine(5, refuses(1, 0, false))
	s.accepts(tx)
}

// A certified payment that its payee now refuses funds nothing, wherever it is cited.
func TestRefusedCreditCountsZero(t *testing.T) {
	s := newScene(t, 10, 10)
	parent := s.certified(s.pay(1, 0, 7))
	below := s.certified(s.pay(0, 2, 12, citing(parent)))
	s.accepts(s.pay(0, 2, 5, on(below)))
	s.mine(5, refuses(0, 1, true))
	s.refuses(s.pay(0, 2, 11, citing(parent)), Equivocation, "seq 0 is promised")
	s.refuses(s.pay(0, 2, 1, on(below)), InsufficientFunds, "-2 units are spendable")
	grand := s.certified(s.pay(2, 3, 12, citing(below)))
	s.refuses(s.pay(3, 4, 1, citing(grand)), InsufficientFunds, "0 units")
	fundsAre(t, s.planned(0).Funds, 10, 0, 12, -2)
}

// A payment that the chain has withheld from its payee is not a credit. That stays true after the payee has claimed it,
// because it is then in the balance.
func TestBlockedPaymentIsNoCredit(t *testing.T) {
	s := newScene(t, 10, 10)
	parent := s.certified(s.pay(1, 0, 7))
	s.mine(5, refuses(0, 1, true), includes(parent))
	s.refuses(s.pay(0, 2, 11, citing(parent)), InsufficientFunds, "10 units")
	s.mine(5, claims(parent))
	s.accepts(s.pay(0, 2, 17, citing(parent)))
}

// A payee refuses a payment, spends its money, and then claims it. The first payment's evidence names the claimant, and
// the second's names the missing parent.
func TestStageOfARefusedPayment(t *testing.T) {
	s := newScene(t, 10)
	first := s.certified(s.pay(0, 1, 10))
	second := s.certified(s.pay(1, 2, 10, citing(first)))
	s.mine(5, refuses(1, 0, true), includes(first), includes(second), claims(first))
	head := s.chain.states[1]
	s.me.board.ApplyChain(ChainView{Latest: head.block, Finalized: head.block, Outcomes: head.outcomes})

	equal(t, "stage", s.me.board.Stage(first.ID()), StageConflicted)
	e, _ := s.me.board.StageEvidence(first.ID())
	equal(t, "cause", e.Cause, CauseReceivePolicy)
	equal(t, "claimant", e.Claimant, account(1))
	equal(t, "receipt", e.Receipt, "receipt")
	equal(t, "the money has left the payer", e.Cause.MovedMoney(), true)

	equal(t, "stage of the second", s.me.board.Stage(second.ID()), StageFailed)
	e, _ = s.me.board.StageEvidence(second.ID())
	equal(t, "cause of the second", e.Cause, CauseBeforeParent)
	equal(t, "its parent", e.Parent, first.ID())
	equal(t, "the second's money has moved", e.Cause.MovedMoney(), false)
	steps := s.me.board.Trace(second.ID(), Outlook{Reached: func(c *Committee) []bool { return make([]bool, c.Len()) }})
	equal(t, "steps to the root", len(steps), 2)
	equal(t, "root", steps[1].ID, first.ID())

	// The evidence is the same after restoring from the log.
	again := NewBoard(s.Rules, roomyLimits())
	for dump := s.me.board.NewDump(); ; {
		log, more := dump.Next(nil, 10)
		noError(t, again.Restore(log, &Restored{}))
		if !more {
			break
		}
	}
	kept, _ := again.StageEvidence(first.ID())
	want, _ := s.me.board.StageEvidence(first.ID())
	equal(t, "evidence after a restart", kept, want)
}

// A refused transfer counts as the payment only if every field matches. Running out of gas is reported before any other
// cause.
func TestEvidenceOfOtherRefusals(t *testing.T) {
	s := newScene(t, 10)
	tx := s.pay(0, 1, 10)
	meant := tx76.MemoTransfer{Token: usd, From: account(0), To: account(1), Amount: tx.Amount(), Memo: tx.ID()}
	for name, tt := range map[string]struct {
		outcome tx76.Outcome
		cause   Cause
		stage   Stage
	}{
		"refused":         {tx76.Outcome{Success: true, Blocked: []tx76.Blocked{{Transfer: meant}}}, CauseReceivePolicy, StageConflicted},
		"another payment": {tx76.Outcome{Success: true, Blocked: []tx76.Blocked{{Transfer: tx76.MemoTransfer{Memo: tx.ID()}}}}, CauseSlotTaken, StageConflicted},
		"out of gas":      {tx76.Outcome{Attempted: tx.ID(), OutOfGas: true, Outflow: common.Hash{1}}, CauseOutOfGas, StageFailed},
	} {
		board := NewBoard(s.Rules, roomyLimits())
		noError(t, board.AddTx(tx))
		o := tt.outcome
		o.Sender, o.NonceKey, o.BlockNumber, o.BlockTime = account(0), tx.Lane().NonceKey(s.c), 1, s.chain.head().Time
		board.ApplyChain(ChainView{Latest: Block{Number: 1}, Finalized: Block{Number: 1}, Outcomes: []tx76.Outcome{o}})
		e, _ := board.StageEvidence(tx.ID())
		equal(t, name, e.Cause, tt.cause)
		equal(t, name+": stage", board.Stage(tx.ID()), tt.stage)
	}
}

// A policy change causes new reads only for the accounts that it concerns.
func TestPoliciesOfOtherAccountsAreUnchanged(t *testing.T) {
	s := newScene(t, 10)
	transfer := func(from, to int) Transfer { return Transfer{usd, account(from), account(to)} }
	for name, tt := range map[string]struct {
		changed []common.Address
		kept    int
	}{
		"nobody":    {nil, 3},
		"a payer":   {[]common.Address{account(0)}, 1},
		"a payee":   {[]common.Address{account(2)}, 2},
		"a token":   {[]common.Address{usd}, 0},
		"strangers": {[]common.Address{account(5), account(6)}, 3},
	} {
		snap := NewSnapshot(Block{Number: 1})
		for _, p := range []Transfer{transfer(0, 1), transfer(0, 2), transfer(3, 1)} {
			snap.SetPolicy(p, nil)
		}
		equal(t, name, len(snap.Follow(s.Rules, Block{Number: 2}, tx76.Progress{PoliciesOf: tt.changed}).policies), tt.kept)
	}
}
