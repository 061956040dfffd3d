package main

import (
	"strings"
	"testing"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/why"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

// payerAddress is the payer in the tests' explanations.
var payerAddress = common.Address{0xa1}

// stepOf returns a step for a payment in a network of two validators, of which the first has voted.
func stepOf(reason fastpay.Reason, stage fastpay.Stage, change ...func(*document.WhyStep)) document.WhyStep {
	decimals, symbol, since := uint8(6), "pathUSD", "1900000000000000"
	s := document.WhyStep{
		TxID: "0x1d", Reason: reason, About: []string{}, Rivals: []document.RivalPayment{},
		Payment: &document.Payment{
			TxID: "0x1d", From: payerAddress.Hex(), To: common.Address{0xb0}.Hex(), Amount: "10000000", Decimals: &decimals, Symbol: &symbol,
			Seq: "3", Restart: "0", ValidBefore: "1900003600", Stage: document.OrNull(string(stage)), Weight: 1, Threshold: 2, Total: 2,
		},
		Validators: []document.Part{
			{Validator: "dave", Weight: 1, Voted: true, Reached: true, SinceMicros: &since},
			{Validator: "edgar", Index: 1, Weight: 1, Reached: true, SinceMicros: &since},
		},
	}
	for _, f := range change {
		f(&s)
	}
	return s
}

// about sets the validators that a reason refers to.
func about(names ...string) func(*document.WhyStep) {
	return func(s *document.WhyStep) { s.About = names }
}

// refusing makes edgar refuse.
func refusing(code fastpay.Code, text string) func(*document.WhyStep) {
	return func(s *document.WhyStep) {
		s.Code, s.About = new(string(code)), []string{"edgar"}
		s.Validators[1].Code, s.Validators[1].Text = new(string(code)), new(string(code)+": "+text)
	}
}

// decided sets the payment's outcome on the chain.
func decided(cause fastpay.Cause) func(*document.WhyStep) {
	return func(s *document.WhyStep) {
		s.Payment.StageEvidence = &document.StageEvidence{
			Cause: string(cause), Block: "7", BlockTime: "1900003600", ChainTxHash: new("0x76aa"), OutflowTxHash: new("0x77bb"), Parent: new("0x0fa7"),
		}
	}
}

// claimant sets the account that can claim a refused amount.
func claimant(who common.Address) func(*document.WhyStep) {
	return func(s *document.WhyStep) { s.Payment.StageEvidence.Claimant = new(who.Hex()) }
}

// The advice warns against paying again if that could pay twice.
func TestClaimablePaymentIsNotPaidAgain(t *testing.T) {
	payee, other := common.Address{0xb0}, common.Address{0xc0}
	for who, next := range map[common.Address]string{
		payee: "Do not pay again: " + payee.Hex() + " can still claim the money",
		other: "Do not pay again: " + other.Hex() + ", which " + payee.Hex() + " has designated, can still claim the money",
	} {
		root := stepOf(fastpay.ReasonEnded, fastpay.StageConflicted, decided(fastpay.CauseReceivePolicy), claimant(who))
		if got := adviceOn(true, document.Why{Steps: []document.WhyStep{root}}); !strings.HasPrefix(got.Next, next) {
			t.Errorf("next %q, want %q", got.Next, next)
		}
		// A payment that depended on that money must be repeated by its own payer.
		child := stepOf(fastpay.ReasonEnded, fastpay.StageFailed, decided(fastpay.CauseBeforeParent))
		child.TxID = "0x2e"
		got := adviceOn(false, document.Why{Steps: []document.WhyStep{child, root}})
		if !strings.HasPrefix(got.Because, "it is FAILED, because it depends on payment 0x1d: it is CONFLICTED: ") || !strings.HasPrefix(got.Next, "The money is still ") {
			t.Errorf("because %q\nnext %q", got.Because, got.Next)
		}
	}
}

// adviceOn returns the advice for the payer's home or for another one.
func adviceOn(payer bool, doc document.Why) why.Advice {
	a := why.Adviser{Name: cli.Printer{}.Name, Home: " --home h"}
	if payer {
		a.Account = payerAddress
	}
	return a.On(&doc)
}

// Every reason, reject code and on-chain cause has its own text and next step, and every suggested command is valid.
func TestEveryReasonHasItsAdvice(t *testing.T) {
	rival := func(certified bool) func(*document.WhyStep) {
		return func(s *document.WhyStep) {
			s.On = new("0x2e")
			s.Rivals = []document.RivalPayment{{TxID: "0x3f"}, {TxID: "0x2e", Certified: certified, Validators: []string{"edgar"}}}
		}
	}
	onOther := func(s *document.WhyStep) { s.On = new("0x2e") }
	signed := func(s *document.WhyStep) { s.Payment.Signers = []string{"dave", "edgar"} }
	included := func(s *document.WhyStep) { s.Payment.IncludedHeight = new("9") }
	voted, later := fastpay.StageAccepted, fastpay.StageCertified
	type row struct {
		name    string
		step    document.WhyStep
		because string
		next    string
		command string
	}
	rows := []row{
		{"votes", stepOf(fastpay.ReasonVotes, voted), "there is no response from edgar", "Wait", "allegro tx show 0x1d --wait certified --home h"},
		{"unreached", stepOf(fastpay.ReasonUnreached, voted, about("edgar")), "it has 1 of 2 votes and needs 2: edgar has been unreachable since ", "Start edgar again", "allegro tx show 0x1d --wait certified --home h"},
		{"unreached settlers", stepOf(fastpay.ReasonUnreached, later, about("dave", "edgar")), "no validator is available to submit it to the chain: dave has been unreachable", "Start dave or edgar again", "allegro tx show 0x1d --wait included --home h"},
		{"never reached", stepOf(fastpay.ReasonUnreached, voted, about("edgar"), func(s *document.WhyStep) { s.Validators[1].SinceMicros = nil }), "needs 2: edgar has not been reached since this peer started", "Start edgar again", "allegro tx show"},
		{"rival", stepOf(fastpay.ReasonRival, voted, rival(false)), "another payment for slot 3, 0x2e, for which edgar voted", "Both expire unexecuted, this one at 2030-03-17T18:46:40Z", "allegro why 0x2e --home h"},
		{"certified rival", stepOf(fastpay.ReasonRival, voted, rival(true)), "0x2e, which is certified", "will never be certified", "allegro why 0x2e --home h"},
		{"predecessor", stepOf(fastpay.ReasonPredecessor, voted, onOther), "it waits for payment 0x2e", "Find out", "allegro why 0x2e --home h"},
		{"overdue", stepOf(fastpay.ReasonOverdue, voted), "valid before 2030-03-17T18:46:40Z, and chain time is now 2030-03-17T19:46:40Z", "Check again", "allegro why 0x1d --home h"},
		{"home", stepOf(fastpay.ReasonHome, later, about("edgar")), "settles only through the node of one validator, and edgar has been unreachable", "Start edgar", "allegro tx show 0x1d --wait included --home h"},
		{"stale", stepOf(fastpay.ReasonStale, later), "shows no new blocks", "chain.rpc", "allegro doctor --home h"},
		{"settling", stepOf(fastpay.ReasonSettling, later), "being submitted to the chain: it is dave's turn", "Wait for a block", "allegro tx show 0x1d --wait included --home h"},
		{"closure", stepOf(fastpay.ReasonClosure, later), "its closure is incomplete", "may be earlier than 2030-03-17T18:46:40Z", "allegro doctor --home h"},
		{"unfunded", stepOf(fastpay.ReasonUnfunded, later, about("dave", "edgar")), "can pay the chain's fees: dave, edgar", "settles it automatically", "allegro committee show --home h"},
		{"epoch", stepOf(fastpay.ReasonEpoch, fastpay.StageRejected), "beyond the end of their committee's epoch", "Deliver nothing", "allegro committee show --home h"},
		{"included", stepOf(fastpay.ReasonIncluded, fastpay.StageIncluded, included), "block 9", "finality", "allegro tx show 0x1d --wait finalized --home h"},
		{"finalized", stepOf(fastpay.ReasonFinalized, fastpay.StageFinalized, included), "finalized block 9", "Nothing", ""},
		{"ended", stepOf(fastpay.ReasonEnded, fastpay.StageFailed, decided(fastpay.CauseBeforeParent)), "had not been executed, as block 7 shows: payment 0x0fa7", "still yours", "allegro pay"},
		{"reverted", stepOf(fastpay.ReasonEnded, fastpay.StageFailed, decided(fastpay.CauseReverted)), "FAILED: reverted", "issuer", "allegro pay"},
		{"outflow", stepOf(fastpay.ReasonEnded, fastpay.StageConflicted, decided(fastpay.CauseOutflow)), "by transaction 0x77bb", "outside Allegro", "allegro pay"},
		{"slot taken", stepOf(fastpay.ReasonEnded, fastpay.StageConflicted, decided(fastpay.CauseSlotTaken)), "took its slot, as block 7 shows, transaction 0x76aa", "key was used", "allegro pay"},
		{"redirected", stepOf(fastpay.ReasonEnded, fastpay.StageConflicted, decided(fastpay.CauseRedirected)), "makes a different transfer", "Find out where it is before you pay again", "allegro tx show 0x1d --home h"},
		{"out of gas", stepOf(fastpay.ReasonEnded, fastpay.StageFailed, decided(fastpay.CauseOutOfGas)), "ran out of gas", "ask the payee to allow your payments", "allegro pay"},
		{"claimed by the payer", stepOf(fastpay.ReasonEnded, fastpay.StageConflicted, decided(fastpay.CauseReceivePolicy), claimant(payerAddress)), "guard contract now holds, as block 7 shows, in transaction 0x76aa", "Only the payer, ", "allegro tx show 0x1d -o json --home h"},
		{"expired without a quorum", stepOf(fastpay.ReasonEnded, fastpay.StageExpired, decided(fastpay.CauseUnused)), "EXPIRED: its slot was still unused", "still yours", "allegro pay --to 0xB000000000000000000000000000000000000000 --amount 10.00 --asset pathUSD --home h"},
		{"expired with a QC", stepOf(fastpay.ReasonEnded, fastpay.StageExpired, decided(fastpay.CauseUnused), signed), "it was certified, but no validator submitted it to the chain", "sponsor", "allegro pay"},
		{"a later version's reason", stepOf("moon", voted), "moon", "Update", "allegro version"},
	}
	for code, next := range map[fastpay.Code]string{
		fastpay.InvalidFormat: "never be certified", fastpay.WrongChain: "never be certified", fastpay.NotPaymentTx: "never be certified",
		fastpay.WrongCommittee: "not active", fastpay.Expired: "no longer", fastpay.NonceSeqTooLow: "no longer", fastpay.NonceSeqTooHigh: "lack payments",
		fastpay.Equivocation: "promised to another payment", fastpay.InsufficientFunds: "can spend 4.00 pathUSD at block 8", fastpay.MissingParentQC: "no QC",
		fastpay.InvalidParentQC: "never fund", fastpay.ReceivePolicy: "to allow your payments", fastpay.TemporaryUnavailable: "is temporary", "MOON": "operators",
		fastpay.FeeTooLow: "cannot be raised", fastpay.SponsorUnfunded: "fund the sponsor accounts", fastpay.BudgetExhausted: "hourly gas budget",
		fastpay.PayerLimit: "sponsored_per_payer_per_hour", fastpay.SettlementBacklog: "backlog",
	} {
		rows = append(rows, row{string(code), stepOf(fastpay.ReasonRefused, voted, refusing(code, "3 units at block 8")),
			"edgar refuses it with " + string(code) + ": 3 units at block 8", next, "allegro "})
	}
	met, advised := make(map[fastpay.Reason]bool), make(map[string]string)
	for _, tt := range rows {
		doc := document.Why{
			Steps: []document.WhyStep{tt.step}, FinalizedTime: new("1900007200"), Settlement: &document.Settlement{Turn: new("dave")},
			Funds: &document.Balance{Account: payerAddress.Hex(), Symbol: "pathUSD", Decimals: 6, Spendable: "4000000", Height: "8"},
		}
		got := adviceOn(true, doc)
		if !strings.Contains(got.Because, tt.because) || !strings.Contains(got.Next, tt.next) || !strings.HasPrefix(got.Command, tt.command) || (tt.command == "") != (got.Command == "") {
			t.Errorf("%s: because %q\nnext %q\ncommand %q\nwant %q, %q, %q", tt.name, got.Because, got.Next, got.Command, tt.because, tt.next, tt.command)
		}
		if got.Command != "" {
			if err := understood(got.Command); err != nil {
				t.Errorf("%s: the command %q is rejected: %v", tt.name, got.Command, err)
			}
		}
		if other, double := advised[got.Because]; double {
			t.Errorf("%s has the reason of %s", tt.name, other)
		}
		advised[got.Because], met[tt.step.Reason] = tt.name, true

		// Only the payer is advised to pay again.
		if got := adviceOn(false, doc); strings.HasPrefix(got.Command, "allegro pay") {
			t.Errorf("%s: a home that is not the payer's gets the command %q", tt.name, got.Command)
		}
		// The payment is named when it holds up another one.
		doc.Steps = []document.WhyStep{stepOf(fastpay.ReasonParent, voted), tt.step}
		if got := adviceOn(true, doc); !strings.HasPrefix(got.Because, "it waits for payment 0x1d: ") {
			t.Errorf("%s as a root: %q", tt.name, got.Because)
		}
	}
	for _, reason := range fastpay.Reasons() {
		if reason != fastpay.ReasonUnknown && reason != fastpay.ReasonParent && !met[reason] {
			t.Errorf("no row has the reason %q", reason)
		}
	}
	for _, code := range fastpay.Codes() {
		found := false
		for _, tt := range rows {
			found = found || tt.name == string(code)
		}
		if !found {
			t.Errorf("no row has the code %s", code)
		}
	}
}

// The advice on an unknown payment lists the peers that were asked.
func TestAdviceOnAnUnknownPayment(t *testing.T) {
	doc := document.Why{Steps: []document.WhyStep{{TxID: "0x1d", Reason: fastpay.ReasonUnknown}}}
	if got := adviceOn(true, doc); !strings.Contains(got.Because, "no connected peer") || got.Command != "allegro doctor --home h" {
		t.Errorf("alone: %+v", got)
	}
	mute := document.AskedPeer{PeerID: "12D3KooWabcdef", Problem: new("timeout")}
	doc.Asked = []document.AskedPeer{mute, {Name: new("edgar"), Problem: new("it is not connected")}}
	if got := adviceOn(true, doc); got.Because != "this peer does not have it, and …abcdef, edgar could not be asked" || got.Command != "allegro doctor --home h" {
		t.Errorf("not answered: %+v", got)
	}
	doc.Asked = []document.AskedPeer{{Name: new("dave")}, mute}
	if got := adviceOn(true, doc); got.Because != "this peer does not have it, nor does dave; …abcdef could not be asked" || !strings.HasPrefix(got.Next, "Try again when") || got.Command != "allegro tx list --home h" {
		t.Errorf("one peer unreachable: %+v", got)
	}
	doc.Asked = doc.Asked[:1]
	if got := adviceOn(true, doc); got.Because != "this peer does not have it, nor does dave" || !strings.HasPrefix(got.Next, "Compare") {
		t.Errorf("asked: %+v", got)
	}
}

// The advice includes a validator's own failed attempt, even after the payment has expired.
func TestAdviceOnAFailedAttempt(t *testing.T) {
	doc := document.Why{
		Steps:      []document.WhyStep{stepOf(fastpay.ReasonSettling, fastpay.StageCertified)},
		Settlement: &document.Settlement{Own: &document.Submission{Attempts: 2, Problem: new("the sponsor is dry")}},
	}
	signed := func(s *document.WhyStep) { s.Payment.Signers = []string{"dave", "edgar"} }
	for _, step := range []document.WhyStep{doc.Steps[0], stepOf(fastpay.ReasonEnded, fastpay.StageExpired, decided(fastpay.CauseUnused), signed)} {
		doc.Steps[0] = step
		got := adviceOn(false, doc)
		if !strings.Contains(got.Because, "last attempt failed: the sponsor is dry") || !strings.Contains(got.Next, "Fix that failure") || got.Command != "allegro doctor --home h" {
			t.Errorf("%s: %+v", step.Reason, got)
		}
	}
}

// A repeated payment needs the original note, or the payee could not match it.
func TestAPaymentWithANoteIsPaidAgainWithIt(t *testing.T) {
	noted := func(s *document.WhyStep) { s.Payment.Note = new("0x98e3") }
	got := adviceOn(true, document.Why{Steps: []document.WhyStep{stepOf(fastpay.ReasonEnded, fastpay.StageFailed, decided(fastpay.CauseBeforeParent), noted)}})
	if !strings.Contains(got.Next, "pay again, with the --note or the payment request") || got.Command != "" {
		t.Errorf("next %q, command %q", got.Next, got.Command)
	}
}

func TestAdviceNamesTheObstacleOfACertifiedPayment(t *testing.T) {
	secured := func(deadline string, complete bool) document.WhyStep {
		s := stepOf(fastpay.ReasonPredecessor, fastpay.StageCertified)
		s.TxID, s.Payment.TxID, s.Payment.Guarantee = "0x2e", "0x2e", "secured"
		s.Payment.Deadline, s.Payment.DeadlineComplete = deadline, complete
		if deadline != s.Payment.ValidBefore {
			s.DeadlineOf = "0x1d"
		}
		return s
	}
	late := stepOf(fastpay.ReasonSettling, fastpay.StageCertified)
	late.Payment.HeightAtQC = new("5")
	for name, c := range map[string]struct {
		steps         []document.WhyStep
		because, next string
	}{
		"a predecessor expires sooner": {
			[]document.WhyStep{secured("1900000060", true), stepOf(fastpay.ReasonSettling, fastpay.StageCertified)},
			"its deadline is 2030-03-17T17:47:40Z, when payment 0x1d expires", "without the validators, before 2030-03-17T17:47:40Z: allegro qc get 0x2e",
		},
		"a predecessor has expired": {
			[]document.WhyStep{secured("1900000060", true), stepOf(fastpay.ReasonEnded, fastpay.StageExpired, decided(fastpay.CauseUnused))},
			"it cannot be executed, because it depends on payment 0x1d: it is EXPIRED", "Deliver nothing",
		},
		"a predecessor is unknown": {
			[]document.WhyStep{secured("1900003600", false), {TxID: "0x1d", Reason: fastpay.ReasonUnknown}},
			"its closure is incomplete, so this peer cannot settle it; it depends on payment 0x1d: this peer does not have it", "Find out",
		},
		"blocks pass": {[]document.WhyStep{late}, "none of the 45 blocks since then has executed it", "allegro why in their homes"},
	} {
		got := adviceOn(true, document.Why{Steps: c.steps, FinalizedHeight: new("50")})
		if !strings.Contains(got.Because, c.because) || !strings.Contains(got.Next, c.next) {
			t.Errorf("%s: because %q\nnext %q\nwant %q, %q", name, got.Because, got.Next, c.because, c.next)
		}
	}
}
