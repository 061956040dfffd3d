package why

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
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
	Name    func(address string) string // names accounts
	Home    string                      // the --home flag, as inHome has it
	Account common.Address              // of the home; zero if it has none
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
		out.Because += fmt.Sprintf("; its deadline is %s, when payment %s expires, on which it depends", DeadlineOf(first.Payment), first.DeadlineOf)
	}
	return out
}

// awaitsBlock reports whether a payment is certified and not executed. p may be nil.
func awaitsBlock(p *document.Payment) bool {
	return p != nil && (stageOf(p) == fastpay.StageCertified || stageOf(p) == fastpay.StageQueuedOnchain)
}

// DeadlineOf formats a payment's deadline. A peer of an older version reports only its expiry.
func DeadlineOf(p *document.Payment) string { return format.Date(cmp.Or(p.Deadline, p.ValidBefore)) }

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
			fmt.Sprintf("Start %s, or mend its connection, before %s: then the payment expires unexecuted.", strings.Join(s.About, ", "), DeadlineOf(s.Payment)),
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
			fmt.Sprintf("Check that this peer reaches the validators and its chain node. Until then it cannot settle the payment, and the deadline may be earlier than %s.", DeadlineOf(s.Payment)),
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
	if stageOf(s.Payment).Rank() >= fastpay.StageCertified.Rank() {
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
			DeadlineOf(p), p.TxID, a.Home)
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
				text = fmt.Sprintf("%s is not reached since %s", name, format.Clock(p.SinceMicros))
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
		"it is certified, and on its way to the chain", fmt.Sprintf("Wait for a block. It must have it before %s.", DeadlineOf(s.Payment)),
		"allegro tx show " + s.TxID + " --wait included" + a.Home,
	}
	if blocks := blocksSinceQC(doc, s.Payment); blocks >= health.LateBlocks {
		out.Because = fmt.Sprintf("it is certified, but none of the %d blocks since then has executed it", blocks)
		out.Next = fmt.Sprintf("Ask the validators' operators: allegro why in their homes shows what fails. A block must have it before %s.", DeadlineOf(s.Payment))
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
