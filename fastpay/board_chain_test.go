package fastpay

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// watcher is a board that follows a chain.
type watcher struct {
	*Board
	chain *model
	seen  uint64 // number of the newest block applied
}

func newWatcher(m *model) *watcher {
	return &watcher{Board: NewBoard(m.n.Rules, roomyLimits()), chain: m}
}

// follow applies the new blocks, and treats the given number as finalized.
func (w *watcher) follow(finalized uint64) {
	view := ChainView{Latest: w.chain.head(), Finalized: w.chain.states[finalized].block}
	for _, s := range w.chain.states[w.seen+1:] {
		view.Outcomes = append(view.Outcomes, s.outcomes...)
	}
	w.seen = w.chain.head().Number
	w.ApplyChain(view)
}

// revert drops the chain's blocks from a number on, and applies the reorg to the board.
func (w *watcher) revert(number uint64) {
	w.chain.drop(number)
	w.seen = number - 1
	w.ApplyChain(ChainView{Latest: w.chain.head(), Finalized: w.Finalized(), Reverted: number})
}

// ask answers the board's questions at the finalized block, as a replica does.
func (w *watcher) ask() {
	at := w.Finalized()
	for _, q := range w.Questions(100) {
		nonce := w.chain.states[at.Number].lanes[q.Lane].nonce
		for _, k := range w.NoteNonce(q.Lane, nonce, at) {
			for _, s := range w.chain.states {
				for _, o := range s.outcomes {
					if o.Sender == q.Lane.Sender && o.Nonce == k {
						w.NoteOutcome(o)
					}
				}
			}
		}
	}
}

func TestStageFollowsEvidenceAndChain(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	w := newWatcher(m)
	w.follow(0)
	tx := n.pay(t, 0, 1, 10)
	stage := func(want Stage) {
		t.Helper()
		equal(t, "stage", w.Stage(tx.ID()), want)
	}
	stage(StageUnknown)
	noError(t, w.AddTx(tx))
	stage(StageUnknown)
	noError(t, w.AddCertificate(n.vote(t, 0, tx)))
	stage(StageAccepted)
	w.MarkQueued(tx.ID())
	stage(StageAccepted) // submitting without a QC does not change the stage
	noError(t, w.AddQC(n.qc(t, tx)))
	stage(StageQueuedOnchain)

	other := newWatcher(m)
	noError(t, other.AddQC(n.qc(t, tx)))
	equal(t, "stage without own submission", other.Stage(tx.ID()), StageCertified)

	noError(t, m.mine(5, includes(tx)))
	w.follow(0)
	stage(StageIncluded)
	if o, ok := w.Outcome(tx.ID()); !ok || o.BlockNumber != 1 {
		t.Error("the outcome is missing")
	}
	w.revert(1)
	stage(StageQueuedOnchain) // a reorg undoes INCLUDED
	if _, ok := w.Outcome(tx.ID()); ok {
		t.Error("the outcome of a reverted block is still returned")
	}
	noError(t, m.mine(5))
	noError(t, m.mine(5, includes(tx)))
	w.follow(1)
	stage(StageIncluded)
	equal(t, "latest", w.Latest().Number, 2)
	equal(t, "finalized", w.Finalized().Number, 1)
	w.follow(2)
	stage(StageFinalized)
	w.follow(1) // the finalized height never decreases
	stage(StageFinalized)
	equal(t, "finalized", w.Finalized().Number, 2)
	if _, ok := w.Outcome(id(1)); ok {
		t.Error("an unknown payment has an outcome")
	}
}

func TestStageOfAPaymentThatFails(t *testing.T) {
	n := newNetwork4(t)
	tx := n.pay(t, 0, 1, 10)
	transfer := tx76.MemoTransfer{Token: usd, From: account(0), To: account(1), Amount: *uint256.NewInt(10), Memo: tx.ID()}
	changed := func(f func(*tx76.MemoTransfer)) []tx76.MemoTransfer {
		c := transfer
		f(&c)
		return []tx76.MemoTransfer{c}
	}
	good := []tx76.MemoTransfer{transfer}
	for _, c := range []struct {
		name  string
		o     tx76.Outcome
		want  Stage
		cause Cause
	}{
		{"settles", tx76.Outcome{Success: true, Transfers: good, Plain: 1}, StageIncluded, CauseSettled},
		{"reverted", tx76.Outcome{Attempted: tx.ID()}, StageFailed, CauseReverted},
		{"reverted after an outflow", tx76.Outcome{Attempted: tx.ID(), Outflow: id(7)}, StageConflicted, CauseOutflow},
		{"another attempt reverted", tx76.Outcome{Attempted: id(1)}, StageConflicted, CauseSlotTaken},
		{"something without transfer", tx76.Outcome{Success: true}, StageConflicted, CauseSlotTaken},
		{"another payment", tx76.Outcome{Success: true, Transfers: changed(func(m *tx76.MemoTransfer) { m.Memo = id(1) }), Plain: 1}, StageConflicted, CauseSlotTaken},
		{"another recipient under its memo", tx76.Outcome{Success: true, Transfers: changed(func(m *tx76.MemoTransfer) { m.To = account(2) }), Plain: 1}, StageConflicted, CauseRedirected},
		{"another amount under its memo", tx76.Outcome{Success: true, Transfers: changed(func(m *tx76.MemoTransfer) { m.Amount.SetUint64(9) }), Plain: 1}, StageConflicted, CauseRedirected},
		{"another token under its memo", tx76.Outcome{Success: true, Transfers: changed(func(m *tx76.MemoTransfer) { m.Token = eur }), Plain: 1}, StageConflicted, CauseSlotTaken},
		{"an additional transfer", tx76.Outcome{Success: true, Transfers: append(changed(func(m *tx76.MemoTransfer) { m.From = account(5) }), transfer), Plain: 2}, StageConflicted, CauseRedirected},
		{"its plain log missing", tx76.Outcome{Success: true, Transfers: good}, StageConflicted, CauseRedirected},
		{"logs of a revert", tx76.Outcome{Transfers: good, Plain: 1, Attempted: id(1)}, StageConflicted, CauseRedirected},
		{"used when it was too late", tx76.Outcome{Success: true, BlockTime: tx.Envelope().ValidBefore}, StageExpired, CauseUnused},
		{"names it when it was too late", tx76.Outcome{Attempted: tx.ID(), BlockTime: tx.Envelope().ValidBefore}, StageExpired, CauseUnused},
		{"used just in time", tx76.Outcome{Success: true, BlockTime: tx.Envelope().ValidBefore - 1}, StageConflicted, CauseSlotTaken},
	} {
		t.Run(c.name, func(t *testing.T) {
			board := n.newBoard(nil)
			noError(t, board.AddQC(n.qc(t, tx)))
			o := c.o
			o.Sender, o.NonceKey, o.BlockNumber, o.TxHash, o.BlockHash = account(0), tx.Lane().NonceKey(n.c), 3, id(8), id(9)
			board.ApplyChain(ChainView{Latest: Block{Number: 3}, Finalized: Block{Number: 2}, Outcomes: []tx76.Outcome{o}})
			equal(t, "stage", board.Stage(tx.ID()), c.want)
			equal(t, "settles", Settles(tx, &o), c.want == StageIncluded)
			evidence, ok := board.StageEvidence(tx.ID())
			equal(t, "evidence is there", ok, true)
			equal(t, "evidence", evidence, StageEvidence{
				Cause: c.cause, Block: Block{Number: 3, Hash: id(9), Time: o.BlockTime}, ChainTx: id(8), Outflow: o.Outflow,
			})
		})
	}
}

// A payment that reverted before its parent executed is FAILED, whatever else its payer did. If it reverted after its
// parent, the payer's other transactions are the cause.
func TestRevertIsBlamedOnALateParentFirst(t *testing.T) {
	n := newNetwork4(t)
	parent := n.pay(t, 1, 0, 10)
	tx := n.pay(t, 0, 2, 10, citing(parent))
	outcome := func(tx *Tx, block, index uint64, success bool) tx76.Outcome {
		o := tx76.Outcome{
			Sender: tx.Sender(), NonceKey: tx.Lane().NonceKey(n.c), TxHash: tx.ID(), BlockNumber: block, TxIndex: index, Success: success, Outflow: id(7),
		}
		if success {
			o.Plain = 1
			o.Transfers = []tx76.MemoTransfer{{Token: usd, From: tx.Sender(), To: tx.env.Recipient, Amount: tx.env.Amount, Memo: tx.ID()}}
		} else {
			o.Attempted = tx.ID()
		}
		return o
	}
	unknown := n.newBoard(nil)
	noError(t, unknown.AddTx(tx))
	o := outcome(tx, 3, 5, false)
	o.Outflow = ID{}
	unknown.ApplyChain(ChainView{Latest: Block{Number: 4}, Outcomes: []tx76.Outcome{o}})
	evidence, _ := unknown.StageEvidence(tx.ID())
	equal(t, "cause, if neither the parent nor an outflow is known", evidence.Cause, CauseBeforeParent)
	equal(t, "parent", evidence.Parent, parent.ID())

	for _, c := range []struct {
		name   string
		parent []tx76.Outcome
		known  bool
		want   Cause
	}{
		{"the parent is unknown, an outflow is known", nil, false, CauseOutflow},
		{"the parent is pending", nil, true, CauseBeforeParent},
		{"the parent came later in the block", []tx76.Outcome{outcome(parent, 3, 6, true)}, true, CauseBeforeParent},
		{"the parent came in a later block", []tx76.Outcome{outcome(parent, 4, 0, true)}, true, CauseBeforeParent},
		{"the parent reverted", []tx76.Outcome{outcome(parent, 2, 0, false)}, true, CauseBeforeParent},
		{"the parent came before in the block", []tx76.Outcome{outcome(parent, 3, 4, true)}, true, CauseOutflow},
		{"the parent came in the block before", []tx76.Outcome{outcome(parent, 2, 9, true)}, true, CauseOutflow},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := n.newBoard(nil)
			noError(t, b.AddTx(tx))
			if c.known {
				noError(t, b.AddTx(parent))
			}
			b.ApplyChain(ChainView{Latest: Block{Number: 4}, Outcomes: append(c.parent, outcome(tx, 3, 5, false))})
			evidence, _ := b.StageEvidence(tx.ID())
			equal(t, "cause", evidence.Cause, c.want)
			late, outflow, stage := parent.ID(), ID{}, StageFailed
			if c.want == CauseOutflow {
				late, outflow, stage = ID{}, id(7), StageConflicted
			}
			equal(t, "late parent", evidence.Parent, late)
			equal(t, "outflow", evidence.Outflow, outflow)
			equal(t, "stage", b.Stage(tx.ID()), stage)
		})
	}
}

func TestStageExpiresOnlyByTheChain(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	w := newWatcher(m)
	tx := n.pay(t, 0, 1, 1, until(1_200))
	above := n.pay(t, 0, 1, 1, on(tx), until(1_150))
	noError(t, w.AddQC(n.qc(t, tx)))
	noError(t, w.AddQC(n.qc(t, above)))
	noError(t, m.mine(99))
	w.follow(1)
	w.ask()
	equal(t, "stage before valid_before", w.Stage(tx.ID()), StageCertified)
	equal(t, "stage above", w.Stage(above.ID()), StageExpired)
	noError(t, m.mine(1)) // time 1200
	w.follow(1)
	w.ask()
	equal(t, "stage before the block is final", w.Stage(tx.ID()), StageCertified)
	w.follow(2)
	equal(t, "stage before the nonce is read", w.Stage(tx.ID()), StageCertified)
	if evidence, ok := w.StageEvidence(tx.ID()); ok {
		t.Errorf("evidence before there is any: %v", evidence)
	}
	w.ask()
	equal(t, "stage", w.Stage(tx.ID()), StageExpired)
	evidence, ok := w.StageEvidence(tx.ID())
	equal(t, "evidence is there", ok, true)
	final := w.Finalized()
	equal(t, "evidence", evidence, StageEvidence{Cause: CauseUnused, Block: Block{Number: final.Number, Hash: final.Hash, Time: final.Time}})
	if _, ok := w.StageEvidence(id(1)); ok {
		t.Error("there is evidence about an unknown payment")
	}

	// A slot that was used in time is not expired, even before its receipt arrives.
	used := newWatcher(m)
	noError(t, used.AddQC(n.qc(t, tx)))
	missing := used.NoteNonce(tx.Lane(), 1, m.head())
	if !slices.Equal(missing, []uint64{0}) {
		t.Errorf("slots without outcome: %v", missing)
	}
	equal(t, "stage of a used slot", used.Stage(tx.ID()), StageCertified)
}

func TestStageIsRejectedWhenNoQuorumIsLeft(t *testing.T) {
	n := newNetwork(t, 2, 1, 1, 1) // quorum 4 of 5
	tx := n.pay(t, 0, 1, 1)
	final, later := Reject{Code: Equivocation}, Reject{Code: InsufficientFunds, Retryable: true}
	b := n.newBoard(nil)
	b.NoteReject(tx.ID(), 1, final) // a refusal of an unknown payment is not stored
	noError(t, b.AddTx(tx))
	noError(t, b.AddCertificate(n.vote(t, 1, tx)))
	for _, step := range []struct {
		signer int
		reject Reject
		want   Stage
	}{
		{0, later, StageAccepted}, // may still vote
		{1, final, StageAccepted}, // has voted, so its refusal does not count
		{7, final, StageAccepted}, // is not a validator
		{2, final, StageAccepted}, // weight 4 is left
		{3, final, StageRejected}, // weight 3 is left
		{3, later, StageAccepted}, // withdraws its refusal
		{0, final, StageRejected},
	} {
		b.NoteReject(tx.ID(), step.signer, step.reject)
		equal(t, fmt.Sprintf("stage after validator %d returns %s", step.signer, step.reject.Code), b.Stage(tx.ID()), step.want)
	}
	equal(t, "rejects noted", len(b.Rejects(tx.ID())), 5)
	equal(t, "rejects of an unknown payment", len(b.Rejects(id(1))), 0)
	noError(t, b.AddQC(n.qc(t, tx)))
	equal(t, "stage with a QC", b.Stage(tx.ID()), StageCertified) // a QC overrides refusals
}

// Every stage of section 6 is reachable.
func TestEveryStageHasACause(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10, 10, 0, 10, 10)
	w := newWatcher(m)
	pay := func(from int, changes ...change) *Tx {
		return n.pay(t, from, 9, 1, append([]change{until(1_200)}, changes...)...)
	}
	final, included, conflicted, failed, queued, accepted := pay(0), pay(1), pay(2), pay(3), pay(4), pay(5)
	certified, expired, rejected, unknown := pay(6, until(3_000)), pay(7), pay(8), pay(10)
	for _, tx := range []*Tx{final, included, conflicted, failed, queued, certified, expired} {
		noError(t, w.AddQC(n.qc(t, tx)))
	}
	for _, tx := range []*Tx{accepted, rejected} {
		noError(t, w.AddTx(tx))
		noError(t, w.AddCertificate(n.vote(t, 0, tx)))
	}
	noError(t, w.AddTx(unknown))
	w.MarkQueued(queued.ID())
	w.NoteReject(rejected.ID(), 1, Reject{Code: Expired})
	w.NoteReject(rejected.ID(), 2, Reject{Code: Expired})
	noError(t, m.mine(5, includes(final), burns(2), includes(failed)))
	noError(t, m.mine(5, includes(included)))
	w.follow(1)
	for want, tx := range map[Stage]*Tx{
		StageFinalized: final, StageIncluded: included, StageConflicted: conflicted, StageFailed: failed, StageQueuedOnchain: queued,
		StageAccepted: accepted, StageCertified: certified, StageRejected: rejected, StageUnknown: unknown,
	} {
		equal(t, "stage", w.Stage(tx.ID()), want)
	}
	noError(t, m.mine(100))
	w.follow(3)
	w.ask()
	equal(t, "stage", w.Stage(expired.ID()), StageExpired)
	equal(t, "stage", w.Stage(certified.ID()), StageCertified)
}

func TestQuestionsAreAskedOnceAndAfterExpiry(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10, 10)
	w := newWatcher(m)
	asked := func(want ...int) {
		t.Helper()
		var lanes []Lane
		for _, i := range want {
			lanes = append(lanes, m.lane(i))
		}
		slices.SortFunc(lanes, func(a, b Lane) int { return a.ID().Cmp(b.ID()) })
		var got []Lane
		for _, q := range w.Questions(10) {
			got = append(got, q.Lane)
			equal(t, "nonce key", q.NonceKey, q.Lane.NonceKey(n.c))
		}
		if !slices.Equal(got, lanes) {
			t.Errorf("questions for %v, want accounts %v", got, want)
		}
	}
	noError(t, w.AddTx(n.pay(t, 0, 1, 1, until(1_200))))
	noError(t, w.AddTx(n.pay(t, 1, 0, 1, until(1_300))))
	asked() // no finalized block yet
	noError(t, m.mine(5))
	w.follow(1)
	asked(0, 1)
	equal(t, "at most one", len(w.Questions(1)), 1)
	w.ask()
	asked()
	noError(t, m.mine(95)) // time 1200
	w.follow(1)
	asked()
	w.follow(2)
	asked(0)
	w.ask()
	asked()
	noError(t, m.mine(100))
	w.follow(3)
	asked(1)
	w.ask()
	noError(t, m.mine(100))
	w.follow(4)
	asked()
}

// Payments that cost nothing must not starve the queries for promised and certified payments, or each other's. The
// order of queries is deterministic.
func TestQuestionsPutPromisedAndCertifiedPaymentsFirst(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100)
	w := newWatcher(m)
	var free []Lane
	for i := range 20 {
		tx := n.pay(t, 10+i, 1, 1)
		noError(t, w.AddTx(tx))
		free = append(free, tx.Lane())
	}
	certified, promised := n.pay(t, 2, 1, 1), n.pay(t, 3, 1, 1)
	noError(t, w.AddQC(n.qc(t, certified)))
	w.Pin(promised)
	noError(t, w.AddTx(n.pay(t, 3, 2, 1, at(5, id(1))))) // in the same lane, neither promised nor certified
	noError(t, m.mine(5))
	w.follow(1)

	byID := func(a, b Lane) int { return a.ID().Cmp(b.ID()) }
	first := []Lane{certified.Lane(), promised.Lane()}
	slices.SortFunc(first, byID)
	slices.SortFunc(free, byID)
	asked := func(max int, want ...Lane) {
		t.Helper()
		for range 20 {
			var got []Lane
			for _, q := range w.Questions(max) {
				got = append(got, q.Lane)
			}
			if !slices.Equal(got, want) {
				t.Fatalf("at most %d: questions for %v, want %v", max, got, want)
			}
		}
	}
	asked(1, first[0])
	asked(5, append(slices.Clone(first), free[:3]...)...)
	asked(100, append(slices.Clone(first), free...)...)

	// Lanes whose receipts the node cannot provide come after lanes that were never read.
	for _, l := range append(free[:2:2], first[1]) {
		w.NoteNonce(l, 9, m.head())
	}
	asked(3, first[0], first[1], free[2])
	asked(100, slices.Concat(first, free[2:], free[:2])...)
}

func TestMissingReceiptsAreAskedUntilTheyCome(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	a := n.pay(t, 0, 1, 1)
	b := n.pay(t, 0, 1, 1, on(a))
	c := n.pay(t, 0, 1, 1, on(b))
	noError(t, m.mine(5, includes(a), includes(b)))
	w := newWatcher(m)
	for _, tx := range []*Tx{c, a, b} {
		noError(t, w.AddQC(n.qc(t, tx)))
	}
	w.ApplyChain(ChainView{Latest: m.head(), Finalized: m.head()}) // without the block's outcomes
	if missing := w.NoteNonce(a.Lane(), 2, m.head()); !slices.Equal(missing, []uint64{0, 1}) {
		t.Errorf("missing %v, want slots 0 and 1", missing)
	}
	equal(t, "stage without its receipt", w.Stage(a.ID()), StageCertified)
	equal(t, "questions", len(w.Questions(10)), 1)
	w.ask()
	equal(t, "questions when all is answered", len(w.Questions(10)), 0)
	w.follow(1)
	for _, tx := range []*Tx{a, b} {
		equal(t, "stage", w.Stage(tx.ID()), StageFinalized)
	}
	equal(t, "stage of the open one", w.Stage(c.ID()), StageCertified)
	// An older answer never lowers the nonce.
	w.NoteNonce(a.Lane(), 1, m.states[0].block)
	if missing := w.NoteNonce(a.Lane(), 2, m.head()); len(missing) > 0 {
		t.Errorf("missing %v after an old answer", missing)
	}
}

func TestOutcomesOutsideTheProtocolAreIgnored(t *testing.T) {
	n := newNetwork4(t)
	b := n.newBoard(nil)
	b.NoteOutcome(tx76.Outcome{Sender: account(0), NonceKey: *uint256.NewInt(1)})
	equal(t, "lanes", len(b.lanes), 0)
}

// The board drops outcomes that no payment refers to, but keeps the lane's last one while it has payments of the lane.
func TestOldOutcomesOfForeignSlotsGo(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	w := newWatcher(m)
	noError(t, m.mine(5, burns(0)))
	w.follow(1)
	equal(t, "lanes without payments", len(w.lanes)+len(w.Board.chain.unmatched), 0)
	noError(t, w.AddTx(n.pay(t, 0, 1, 1, at(9, id(1)))))
	for range 5 {
		noError(t, m.mine(5, burns(0)))
	}
	w.follow(6)
	lane := w.lanes[m.lane(0).ID()]
	equal(t, "slots", len(lane.slots), 2)
	if lane.use(5) == nil {
		t.Error("the lane's last outcome is gone")
	}
	checkBoard(t, w.Board)
}

func TestStageChangesAreReported(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	w := newWatcher(m)
	tx := n.pay(t, 0, 1, 1, until(1_200))
	other := n.pay(t, 5, 1, 1)
	noError(t, w.AddQC(n.qc(t, tx)))
	noError(t, w.AddTx(other))
	cursor := w.Version()
	check := func(when string) {
		t.Helper()
		ids, upTo := w.Since(cursor, 10)
		if !slices.Equal(ids, []ID{tx.ID()}) {
			t.Errorf("%s: changes %v, want the payment's", when, ids)
		}
		cursor = upTo
	}
	noError(t, m.mine(5, includes(tx)))
	w.follow(0)
	check("included")
	w.revert(1)
	check("reverted")
	noError(t, m.mine(5, includes(tx)))
	w.follow(0)
	check("included again")
	w.follow(1)
	check("final")
	w.follow(1)
	equal(t, "version when nothing happens", w.Version(), cursor)
}

// A restarted peer has its stored evidence and the block that was final at the time. It receives no outcomes for the
// blocks that it missed, so it must query them.
func TestNothingIsMissedBetweenTwoRuns(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	before := newWatcher(m)
	before.KeepLog()
	a := n.pay(t, 0, 1, 1)
	b := n.pay(t, 0, 1, 1, on(a))
	noError(t, before.AddQC(n.qc(t, a)))
	noError(t, before.AddQC(n.qc(t, b)))
	noError(t, m.mine(5, includes(a)))
	before.follow(1)

	w := newWatcher(m)
	noError(t, w.Restore(before.TakeLog(nil), new(Restored)))
	equal(t, "stage of an earlier run", w.Stage(a.ID()), StageFinalized)
	w.ask()
	noError(t, m.mine(5, includes(b)))
	noError(t, m.mine(5))
	w.seen = 2 // it receives the outcomes after the finalized block
	w.follow(2)
	w.ask()
	equal(t, "stage", w.Stage(b.ID()), StageFinalized)
}

// An answer for a block that is older than the lane's first stored payment does not resolve the question.
func TestAnAnswerFromBeforeAPaymentCame(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 10)
	w := newWatcher(m)
	w.follow(0)
	a := n.pay(t, 0, 1, 1)
	noError(t, m.mine(5, includes(a)))
	w.follow(1)
	noError(t, w.AddQC(n.qc(t, a)))
	w.NoteNonce(a.Lane(), 0, m.states[0].block)
	w.ask()
	equal(t, "stage", w.Stage(a.ID()), StageFinalized)
}

// If a block was read before the board had payments of a lane, the slot's outcome is queried once the block is final.
// Until then the payment counts as unread.
func TestPartialOutcomesAreAskedFor(t *testing.T) {
	for _, early := range []bool{true, false} { // the payment arrives before the block
		n := newNetwork4(t)
		m := newModel(n, 1_100, 10)
		w := newWatcher(m)
		w.follow(0)
		tx := n.pay(t, 0, 1, 10)
		noError(t, m.mine(5, includes(tx)))
		o := m.states[1].outcomes[0]
		view := ChainView{Latest: m.head(), Finalized: m.states[0].block, Outcomes: []tx76.Outcome{
			{Sender: o.Sender, NonceKey: o.NonceKey, Nonce: o.Nonce, BlockNumber: o.BlockNumber, Partial: true},
		}}
		if early {
			noError(t, w.AddQC(n.qc(t, tx)))
			w.ask()
			w.ApplyChain(view)
		} else {
			w.ApplyChain(view)
			noError(t, w.AddQC(n.qc(t, tx)))
		}
		w.ask() // the finalized block does not include it yet
		equal(t, "unread", w.Unread(tx.ID()), true)
		equal(t, "stage", w.Stage(tx.ID()), StageCertified)
		equal(t, "lanes to ask about", len(w.Questions(10)), 1)
		noError(t, m.mine(5))
		w.ApplyChain(ChainView{Latest: m.head(), Finalized: m.states[1].block})
		w.ask()
		equal(t, "stage", w.Stage(tx.ID()), StageFinalized)
		equal(t, "unread", w.Unread(tx.ID()), false)
		equal(t, "lanes to ask about", len(w.Questions(10)), 0)
	}
}

// A payee learns of a lane after a block that is not final has used it. It need not wait until that block is final.
func TestMissedSlotsAreReadBeforeTheyAreFinal(t *testing.T) {
	n := newNetwork4(t)
	first := n.pay(t, 0, 1, 10)
	tx := n.pay(t, 0, 2, 10, on(first))
	start := func() (*watcher, tx76.Outcome) {
		m := newModel(n, 1_100, 20)
		w := newWatcher(m)
		w.follow(0)
		noError(t, m.mine(5, includes(first)))
		o := m.states[1].outcomes[0]
		w.ApplyChain(ChainView{Latest: m.head(), Finalized: m.states[0].block, Outcomes: []tx76.Outcome{
			{Sender: o.Sender, NonceKey: o.NonceKey, Nonce: o.Nonce, BlockNumber: o.BlockNumber, Partial: true},
		}})
		noError(t, w.AddQC(n.qc(t, tx)))
		w.ask()
		equal(t, "unread", w.Unread(tx.ID()), true)
		equal(t, "slot 0 is missed", slices.Equal(w.MissedSlots(tx.Lane()), []uint64{0}), true)
		return w, o
	}
	requireRead := func(w *watcher, since uint64) {
		t.Helper()
		equal(t, "unread", w.Unread(tx.ID()), false)
		equal(t, "missed slots", len(w.MissedSlots(tx.Lane())), 0)
		item, _ := w.Item(tx.ID())
		equal(t, "changed", item.Version() > since, true)
	}

	w, outcome := start()
	version := w.Version()
	w.NoteOutcome(outcome)
	requireRead(w, version)
	equal(t, "ready", w.Ready(tx.ID()), true)

	// The final balance does not show the first payment, so the payee needs its debit.
	w.NeedsCredit(tx.ID())
	w.NoteHolding(tx.Lane(), tx76.Holding{Balance: *uint256.NewInt(20)}, w.Finalized())
	needs, _ := w.NeedsCredit(tx.ID())
	equal(t, "needs a credit without its predecessor", needs, true)
	equal(t, "the lane is fetched from slot 0", maps.Equal(w.Lack(tx.ID()).Lanes, map[common.Hash]uint64{tx.LaneID(): 0}), true)
	noError(t, w.AddTx(first))
	needs, _ = w.NeedsCredit(tx.ID())
	equal(t, "needs a credit", needs, false)
	equal(t, "lacks nothing", w.Lack(tx.ID()).None(), true)

	w, _ = start()
	version = w.Version()
	w.revert(1)
	requireRead(w, version)
	equal(t, "ready after the reorg", w.Ready(tx.ID()), false)
}

// A reorg removes two blocks, of which the Board had the outcome in only the second.
func TestReorgFreesAMissedSlot(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 20)
	w, first := newWatcher(m), n.pay(t, 0, 1, 10)
	noError(t, m.mine(5, includes(first)))
	m.states[1].outcomes[0].Partial = true
	w.follow(0)
	noError(t, w.AddQC(n.qc(t, first)))
	noError(t, m.mine(5, includes(n.pay(t, 0, 2, 10, on(first)))))
	w.follow(0)
	w.revert(1)
	w.ask()
	equal(t, "unread", w.Unread(first.ID()), false)
	equal(t, "ready", w.Ready(first.ID()), true)
}

// A lane is not read for a payment that arrives after its block, until a reorg removes that block.
func TestLaneIsReadAfterItsOnlyOutcomeIsReverted(t *testing.T) {
	n := newNetwork4(t)
	m := newModel(n, 1_100, 20)
	w, tx := newWatcher(m), n.pay(t, 0, 1, 10)
	noError(t, m.mine(5, includes(tx)))
	w.follow(0)
	noError(t, w.AddQC(n.qc(t, tx)))
	w.ask()
	w.revert(1)
	w.ask()
	equal(t, "unread", w.Unread(tx.ID()), false)
}

func TestHoldsLanesOfItsPayments(t *testing.T) {
	n := newNetwork4(t)
	b := n.newBoard(nil)
	tx := n.pay(t, 0, 1, 10)
	key := tx.Lane().NonceKey(n.c)
	equal(t, "held before", b.Holds(tx76.Lane{Owner: account(0), NonceKey: key}), false)
	noError(t, b.AddTx(tx))
	equal(t, "held", b.Holds(tx76.Lane{Owner: account(0), NonceKey: key}), true)
	equal(t, "another account", b.Holds(tx76.Lane{Owner: account(1), NonceKey: key}), false)
	equal(t, "another key", b.Holds(tx76.Lane{Owner: account(0), NonceKey: *uint256.NewInt(7)}), false)
}
