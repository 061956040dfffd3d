package inspect

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// Advice is what an explanation comes down to: the reason in a sentence, and what to do
// next in one or two.
type Advice struct {
	Because string
	Next    string
	Command string // empty if there is none to type
}

// Adviser words advice for one home.
type Adviser struct {
	cli.Printer                // names accounts
	Home        string         // the --home flag, as inHome has it
	Account     common.Address // of the home; zero if it has none
}

// On returns what a diagnosis means. It judges nothing: the reason is the document's.
func (a Adviser) On(doc *document.Why) Advice {
	root := &doc.Steps[len(doc.Steps)-1]
	out := a.of(doc, root)
	first := &doc.Steps[0]
	certified := awaitsBlock(first.Payment)
	switch {
	case len(doc.Steps) == 1:
	case first.Reason == fastpay.ReasonEnded:
		out.Because = fmt.Sprintf("it is %s, since it relied on payment %s: %s", format.Or(first.Payment.Stage, "over"), root.TxID, out.Because)
		out.Next = a.payAgain(first).Next + " " + out.Next
	case certified && root.Reason == fastpay.ReasonEnded:
		out = Advice{
			fmt.Sprintf("it cannot be executed, since it depends on payment %s: %s", root.TxID, out.Because),
			fmt.Sprintf("Deliver nothing for it. The payer can pay again once it has expired, at %s.", format.Date(first.Payment.ValidBefore)),
			"allegro tx show " + first.TxID + a.Home,
		}
	case certified && !first.Payment.DeadlineComplete && !awaitsBlock(root.Payment):
		out.Because = fmt.Sprintf("its closure is incomplete, so this peer cannot settle it; it depends on payment %s: %s", root.TxID, out.Because)
	default:
		out.Because = fmt.Sprintf("it waits for payment %s: %s", root.TxID, out.Because)
	}
	if certified && first.DeadlineOf != "" && root.Reason != fastpay.ReasonEnded {
		out.Because += fmt.Sprintf("; its deadline is %s, when payment %s expires, on which it depends", deadlineOf(first.Payment), first.DeadlineOf)
	}
	return out
}

// awaitsBlock reports whether a payment is certified and not executed. p may be nil.
func awaitsBlock(p *document.Payment) bool {
	return p != nil && (cli.StageOf(p) == fastpay.StageCertified || cli.StageOf(p) == fastpay.StageQueuedOnchain)
}

// deadlineOf formats a payment's deadline. A peer of an older version reports only its expiry.
func deadlineOf(p *document.Payment) string { return format.Date(cmp.Or(p.Deadline, p.ValidBefore)) }

// of returns what the reason of the last step means.
func (a Adviser) of(doc *document.Why, s *document.WhyStep) Advice {
	show := "allegro tx show " + s.TxID + " --wait certified" + a.Home
	switch s.Reason {
	case fastpay.ReasonUnknown:
		return a.unknown(doc)
	case fastpay.ReasonVotes:
		return Advice{
			"nothing is known to be in its way, " + silent(s),
			"Wait a moment. If a validator stays silent, its operator looks at it with allegro doctor.", show,
		}
	case fastpay.ReasonUnreached:
		return a.orSettleAlone(doc, a.unreached(s))
	case fastpay.ReasonRefused:
		return a.refused(doc, s)
	case fastpay.ReasonRival:
		return a.rival(s)
	case fastpay.ReasonPredecessor, fastpay.ReasonParent:
		return a.orSettleAlone(doc, Advice{"it waits for payment " + format.Or(s.On, "unknown"), "Ask for the reason of that one.", "allegro why " + format.Or(s.On, "TXID") + a.Home})
	case fastpay.ReasonOverdue:
		return Advice{
			fmt.Sprintf("its time is over: it was valid before %s, and the chain has come to %s", format.Date(s.Payment.ValidBefore), format.Date(format.Or(doc.FinalizedTime, "0"))),
			"Ask again after the next finalized block, which shows whether it was executed in time.", "allegro why " + s.TxID + a.Home,
		}
	case fastpay.ReasonHome:
		return Advice{
			fmt.Sprintf("it is certified and settles only through the node of one validator, and %s", notReached(s)),
			fmt.Sprintf("Start %s, or mend its connection, before %s: then the payment expires unexecuted.", strings.Join(s.About, ", "), deadlineOf(s.Payment)),
			"allegro tx show " + s.TxID + " --wait included" + a.Home,
		}
	case fastpay.ReasonStale:
		return Advice{
			fmt.Sprintf("it is %s, and this peer's own chain node shows no new blocks in which it could be seen", format.Or(s.Payment.Stage, "certified")),
			"Look at the chain node that chain.rpc in config.toml names.", "allegro doctor" + a.Home,
		}
	case fastpay.ReasonSettling:
		return a.orSettleAlone(doc, a.settling(doc, s))
	case fastpay.ReasonUnfunded:
		return a.orSettleAlone(doc, Advice{
			"it is certified, but no validator that is reached can pay the chain's fees: " + strings.Join(s.About, ", "),
			"Ask their operators to fund the sponsor accounts.", "allegro committee show" + a.Home,
		})
	case fastpay.ReasonClosure:
		return Advice{
			"it is certified, but its closure is incomplete: this peer lacks a payment that it depends on, that payment's QC, or its chain node's answer about it",
			fmt.Sprintf("Check that this peer reaches the validators and its chain node. Until then it cannot settle the payment, and the deadline may be earlier than %s.", deadlineOf(s.Payment)),
			"allegro doctor" + a.Home,
		}
	case fastpay.ReasonEpoch:
		return Advice{
			"its votes are worthless: it is valid beyond the end of their committee's epoch, so no honest validator has signed it",
			"Deliver nothing for it. Tell the operators that vote keys of that committee are misused.", "allegro committee show" + a.Home,
		}
	case fastpay.ReasonIncluded:
		return Advice{"block " + format.Or(s.Payment.IncludedHeight, "unknown") + " has executed it, and is not final yet", "Wait for its finality.", "allegro tx show " + s.TxID + " --wait finalized" + a.Home}
	case fastpay.ReasonFinalized:
		return Advice{"nothing holds it up: finalized block " + format.Or(s.Payment.IncludedHeight, "unknown") + " has executed it", "Nothing is to be done.", ""}
	case fastpay.ReasonEnded:
		return a.ended(doc, s)
	}
	return Advice{"the peer gives a reason that this program does not know: " + string(s.Reason), "Update the program.", "allegro version"}
}

// unknown is about a payment that nobody has who could be asked.
func (a Adviser) unknown(doc *document.Why) Advice {
	var lack, mute []string
	for _, p := range doc.Asked {
		name := format.Or(p.Name, format.ShortPeer(p.PeerID))
		if p.Problem != nil {
			mute = append(mute, name)
		} else {
			lack = append(lack, name)
		}
	}
	because, unasked := "this peer does not have it", strings.Join(mute, ", ")+" could not be asked"
	if len(lack) == 0 {
		if len(mute) == 0 {
			unasked = "it is connected to nobody whom it could ask"
		}
		return Advice{because + ", and " + unasked, "Find out what keeps this peer from the others.", "allegro doctor" + a.Home}
	}
	because += ", nor has " + strings.Join(lack, ", ")
	next := ""
	if len(mute) > 0 {
		because += "; " + unasked
		next = "Ask again when that is possible. "
	}
	next += "Compare the tx id with the payer's, and ask in the payer's home: whoever has the payment hands it on while its peer runs."
	return Advice{because, next, "allegro tx list" + a.Home}
}

// unreached is about members without which there is no quorum.
func (a Adviser) unreached(s *document.WhyStep) Advice {
	have := fmt.Sprintf("it has %d of %d votes and needs %d", s.Payment.Weight, s.Payment.Total, s.Payment.Threshold)
	wait, becomes := "certified", "votes"
	if cli.StageOf(s.Payment).Rank() >= fastpay.StageCertified.Rank() {
		have, wait, becomes = "it is certified, and nobody is there to put it on the chain", "included", "puts it on the chain"
	}
	return Advice{
		fmt.Sprintf("%s: %s", have, notReached(s)),
		fmt.Sprintf("Start %s again (allegro validator run in its home, in a testnet allegro testnet start NAME), or mend the connection: it then %s by itself. Do not pay again.",
			strings.Join(s.About, " or "), becomes),
		"allegro tx show " + s.TxID + " --wait " + wait + a.Home,
	}
}

// orSettleAlone adds that a certified payment can settle without the validators. It names the payment that was asked about,
// since settling it includes its closure.
func (a Adviser) orSettleAlone(doc *document.Why, out Advice) Advice {
	p := doc.Steps[0].Payment
	if a.Account == (common.Address{}) || !awaitsBlock(p) || p.Guarantee == "none" {
		return out
	}
	out.Next += " The payee's running wallet settles it automatically if the validators do not, provided that it holds the fee token."
	if p.Guarantee == "secured" {
		out.Next += fmt.Sprintf(" You can also settle it without the validators, before %s: allegro qc get %s --out qc.json%s, then allegro vault settle qc.json%[3]s",
			deadlineOf(p), p.TxID, a.Home)
	}
	return out
}

// notReached says which of the validators that a reason is about are not reached, and
// since when. Why not is in the table.
func notReached(s *document.WhyStep) string {
	var parts []string
	for _, name := range s.About {
		text := name + " has not been reached since this peer started"
		for _, p := range s.Validators {
			if p.Validator == name && p.SinceMicros != nil {
				text = fmt.Sprintf("%s is not reached since %s", name, cli.Clock(p.SinceMicros))
			}
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}

// silent names the validators that are reached and have given no answer.
func silent(s *document.WhyStep) string {
	var names []string
	for _, p := range s.Validators {
		if p.Reached && !p.Voted && p.Code == nil {
			names = append(names, p.Validator)
		}
	}
	if len(names) == 0 {
		return "its votes are on their way"
	}
	return "no answer has come from " + strings.Join(names, ", ")
}

// rival is about a payer that signed two payments for one slot.
func (a Adviser) rival(s *document.WhyStep) Advice {
	r := &s.Rivals[0]
	for i := range s.Rivals {
		if s.On != nil && s.Rivals[i].TxID == *s.On {
			r = &s.Rivals[i]
		}
	}
	what := fmt.Sprintf("the payer signed another payment for slot %s, %s", s.Payment.Seq, r.TxID)
	if r.Certified {
		return Advice{what + ", which is certified", "This one never will be, whoever waits for it must be paid anew. Look at the other one.", "allegro why " + r.TxID + a.Home}
	}
	return Advice{
		fmt.Sprintf("%s, for which %s voted: neither of the two can get a quorum", what, strings.Join(r.Validators, ", ")),
		fmt.Sprintf("Both expire unexecuted, this one at %s; the payer's next payment then starts the lane anew.", format.Date(s.Payment.ValidBefore)), "allegro why " + r.TxID + a.Home,
	}
}

// settling is about a certified payment that is on its way to the chain.
func (a Adviser) settling(doc *document.Why, s *document.WhyStep) Advice {
	out := Advice{
		"it is certified, and on its way to the chain", fmt.Sprintf("Wait for a block. It must have it before %s.", deadlineOf(s.Payment)),
		"allegro tx show " + s.TxID + " --wait included" + a.Home,
	}
	if blocks := blocksSinceQC(doc, s.Payment); blocks >= health.LateBlocks {
		out.Because = fmt.Sprintf("it is certified, but none of the %d blocks since then has executed it", blocks)
		out.Next = fmt.Sprintf("Ask the validators' operators: allegro why in their homes shows what fails. A block must have it before %s.", deadlineOf(s.Payment))
	}
	if doc.Settlement != nil && doc.Settlement.Turn != nil {
		out.Because += fmt.Sprintf(": %s is to hand it to its node now", *doc.Settlement.Turn)
	}
	if failed := attemptFailed(doc); failed != "" {
		out.Because += failed
		out.Next, out.Command = "Mend what failed; the other validators take their turns meanwhile.", "allegro doctor"+a.Home
	}
	return out
}

// blocksSinceQC returns how many blocks were finalized since the peer saw a payment's QC, or 0 if that is unknown.
func blocksSinceQC(doc *document.Why, p *document.Payment) uint64 {
	from, err := strconv.ParseUint(format.Or(p.HeightAtQC, ""), 10, 64)
	if err != nil || from == 0 {
		return 0
	}
	to, err := strconv.ParseUint(format.Or(doc.FinalizedHeight, ""), 10, 64)
	if err != nil {
		return 0
	}
	return to - min(to, from)
}

// attemptFailed says why this validator's last attempt to settle the root failed; empty if
// it did not, or this is no validator.
func attemptFailed(doc *document.Why) string {
	if s := doc.Settlement; s != nil && s.Own != nil && s.Own.Problem != nil {
		return fmt.Sprintf("; this validator's last attempt failed: %s", format.Printable(*s.Own.Problem))
	}
	return ""
}

// ended is about a payment that the chain has decided against.
func (a Adviser) ended(doc *document.Why, s *document.WhyStep) Advice {
	again := a.payAgain(s)
	e := s.Payment.StageEvidence
	if e == nil {
		return Advice{"it is " + format.Or(s.Payment.Stage, "over"), again.Next, again.Command}
	}
	out := Advice{fmt.Sprintf("it is %s: %s, as block %s shows", format.Or(s.Payment.Stage, "over"), cli.EvidenceText(e), e.Block), again.Next, again.Command}
	switch fastpay.Cause(e.Cause) {
	case fastpay.CauseOutflow:
		out.Because += ", by transaction " + format.Or(e.OutflowTxHash, "unknown")
		out.Next = "The payer moved the money past Allegro: the payment does not come again by itself. " + out.Next
	case fastpay.CauseReceivePolicy:
		return a.receivePolicy(s, out.Because)
	case fastpay.CauseOutOfGas:
		out.Next = "Payments have gas enough for all but the first one of a payer to a payee whose receive policy refuses it. Ask the payee to take your money, or for another account, before you pay again. " + out.Next
	case fastpay.CauseRedirected:
		out.Because += ", transaction " + format.Or(e.ChainTxHash, "unknown")
		out.Next = "The money may have left the payer, if not as it was meant. Find out where it is before you pay again."
		out.Command = "allegro tx show " + s.TxID + a.Home
	case fastpay.CauseSlotTaken:
		out.Because += ", transaction " + format.Or(e.ChainTxHash, "unknown")
		out.Next = "The payer's key was used past Allegro. " + out.Next
	case fastpay.CauseBeforeParent:
		out.Because += ": payment " + format.Or(e.Parent, "unknown")
	case fastpay.CauseReverted:
		out.Next = "Ask the issuer of the token whether payer and payee may move it. " + out.Next
	case fastpay.CauseUnused:
		if len(s.Payment.Signers) > 0 {
			out.Because += "; it was certified, and no validator put it on the chain"
			failed := attemptFailed(doc)
			if failed == "" {
				out.Next = "Look whether the validators' sponsor accounts have money. " + out.Next
				break
			}
			out.Because += failed
			out.Next = "Mend what failed, for the payments to come. " + out.Next
			if out.Command == "" {
				out.Command = "allegro doctor" + a.Home
			}
		}
	}
	return out
}

// receivePolicy is about a payment whose payee refused the money when the chain executed it. Who
// pays again while somebody can claim that money may pay twice.
func (a Adviser) receivePolicy(s *document.WhyStep, because string) Advice {
	p, e := s.Payment, s.Payment.StageEvidence
	claimant, guard := format.Or(e.Claimant, "unknown"), "the guard "+tempo.ReceivePolicyGuard.Hex()
	how := fmt.Sprintf("call claim(address,bytes) of %s from %s, with the account to pay and the receipt that allegro tx show prints with -o json", guard, a.Name(claimant))
	out := Advice{Because: because + ", in transaction " + format.Or(e.ChainTxHash, "unknown"), Command: "allegro tx show " + s.TxID + " -o json" + a.Home}
	switch common.HexToAddress(claimant) {
	case common.HexToAddress(p.From):
		out.Next = fmt.Sprintf("Only the payer, %s, can claim the money: %s. Then ask %s to take it, or for another account, and pay again.", a.Name(p.From), how, a.Name(p.To))
	case common.HexToAddress(p.To):
		out.Next = fmt.Sprintf("Do not pay again: %s can still claim the money, and nobody else. To have it, %s. Else agree with it how you get the money back.", a.Name(p.To), how)
	default:
		out.Next = fmt.Sprintf("Do not pay again: %s, whom %s named for it, can still claim the money, and nobody else. To hand it out, %s.", a.Name(claimant), a.Name(p.To), how)
	}
	return out
}

// payAgain is what is left of a payment that never settles.
func (a Adviser) payAgain(s *document.WhyStep) Advice {
	p := s.Payment
	if a.Account == (common.Address{}) || common.HexToAddress(p.From) != a.Account {
		return Advice{Next: fmt.Sprintf("The money is still %s's, who has to pay again.", a.Name(p.From))}
	}
	if p.Note != nil { // which is the hash of a text that only the payer and the payee have
		return Advice{Next: "The money is still yours: pay again, with the --note or the payment request of this one, by which the payee knows it."}
	}
	units := cli.Amount(p.Amount, p.Decimals, p.Symbol)
	value, symbol, _ := strings.Cut(units, " ")
	return Advice{Next: "The money is still yours: pay again.", Command: fmt.Sprintf("allegro pay --to %s --amount %s --asset %s%s", shell.Word(a.Name(p.To)), value, shell.Word(symbol), a.Home)}
}
