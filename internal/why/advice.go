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

// Advice is the conclusion of an explanation: the reason and the next step.
type Advice struct {
	Because string
	Next    string
	Command string // suggested command; may be empty
}

// Adviser formulates advice for the user of one home directory.
type Adviser struct {
	Name    func(address string) string // returns an account's contact name, or its address
	Home    string                      // --home flag to append to commands, with its leading space; may be empty
	Account common.Address              // the home's account; zero if it has none
}

// On turns a diagnosis into advice. It takes the reason from doc and makes no diagnosis of its own.
func (a Adviser) On(doc *document.Why) Advice {
	root := &doc.Steps[len(doc.Steps)-1]
	out := a.forReason(doc, root)
	first := &doc.Steps[0]
	certified := awaitsBlock(first.Payment)
	switch {
	case len(doc.Steps) == 1:
	case first.Reason == fastpay.ReasonEnded:
		out.Because = fmt.Sprintf("it is %s, because it depends on payment %s: %s", format.Or(first.Payment.Stage, "in a terminal stage"), root.TxID, out.Because)
		out.Next = a.payAgain(first).Next + " " + out.Next
	case certified && root.Reason == fastpay.ReasonEnded:
		out = Advice{
			fmt.Sprintf("it cannot be executed, because it depends on payment %s: %s", root.TxID, out.Because),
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

// forReason returns the advice for the reason of the root step s.
func (a Adviser) forReason(doc *document.Why, s *document.WhyStep) Advice {
	show := "allegro tx show " + s.TxID + " --wait certified" + a.Home
	switch s.Reason {
	case fastpay.ReasonUnknown:
		return a.unknown(doc)
	case fastpay.ReasonVotes:
		return Advice{
			"nothing is known to block it, " + describeSilent(s),
			"Wait a moment. If a validator still does not respond, its operator should run allegro doctor.", show,
		}
	case fastpay.ReasonUnreached:
		return a.orSettleAlone(doc, a.unreachable(s))
	case fastpay.ReasonRefused:
		return a.refused(doc, s)
	case fastpay.ReasonRival:
		return a.conflicting(s)
	case fastpay.ReasonPredecessor, fastpay.ReasonParent:
		return a.orSettleAlone(doc, Advice{"it waits for payment " + format.Or(s.On, "unknown"), "Find out what holds up that payment.", "allegro why " + format.Or(s.On, "TXID") + a.Home})
	case fastpay.ReasonOverdue:
		return Advice{
			fmt.Sprintf("its deadline has passed: it was valid before %s, and chain time is now %s", format.Date(s.Payment.ValidBefore), format.Date(format.Or(doc.FinalizedTime, "0"))),
			"Check again after the next finalized block, which shows whether it was executed in time.", "allegro why " + s.TxID + a.Home,
		}
	case fastpay.ReasonHome:
		return Advice{
			fmt.Sprintf("it is certified and settles only through the node of one validator, and %s", describeUnreachable(s)),
			fmt.Sprintf("Start %s, or fix its connection, before the payment expires at %s.", strings.Join(s.About, ", "), DeadlineOf(s.Payment)),
			"allegro tx show " + s.TxID + " --wait included" + a.Home,
		}
	case fastpay.ReasonStale:
		return Advice{
			fmt.Sprintf("it is %s, and this peer's own chain node shows no new blocks, so its execution cannot be observed", format.Or(s.Payment.Stage, "certified")),
			"Check the chain node that chain.rpc in config.toml names.", "allegro doctor" + a.Home,
		}
	case fastpay.ReasonSettling:
		return a.orSettleAlone(doc, a.settling(doc, s))
	case fastpay.ReasonUnfunded:
		return a.orSettleAlone(doc, Advice{
			"it is certified, but no reachable validator can pay the chain's fees: " + strings.Join(s.About, ", "),
			"Ask their operators to fund the sponsor accounts.", "allegro committee show" + a.Home,
		})
	case fastpay.ReasonClosure:
		return Advice{
			"it is certified, but its closure is incomplete: this peer lacks a payment that it depends on, that payment's QC, or the chain node's response about it",
			fmt.Sprintf("Check that this peer reaches the validators and its chain node. Until then it cannot settle the payment, and the deadline may be earlier than %s.", DeadlineOf(s.Payment)),
			"allegro doctor" + a.Home,
		}
	case fastpay.ReasonEpoch:
		return Advice{
			"its votes do not count: it is valid beyond the end of their committee's epoch, so no honest validator would have signed it",
			"Deliver nothing for it. Report to the operators that vote keys of that committee are being misused.", "allegro committee show" + a.Home,
		}
	case fastpay.ReasonIncluded:
		return Advice{"block " + format.Or(s.Payment.IncludedHeight, "unknown") + " has executed it, but is not final yet", "Wait for its finality.", "allegro tx show " + s.TxID + " --wait finalized" + a.Home}
	case fastpay.ReasonFinalized:
		return Advice{"nothing holds it up: finalized block " + format.Or(s.Payment.IncludedHeight, "unknown") + " has executed it", "Nothing needs to be done.", ""}
	case fastpay.ReasonEnded:
		return a.terminal(doc, s)
	}
	return Advice{"the peer reports a reason that this version does not know: " + string(s.Reason), "Update the program.", "allegro version"}
}

// unknown covers a payment that no reachable peer has.
func (a Adviser) unknown(doc *document.Why) Advice {
	var lacking, unreachable []string
	for _, p := range doc.Asked {
		name := format.Or(p.Name, format.ShortPeer(p.PeerID))
		if p.Problem != nil {
			unreachable = append(unreachable, name)
		} else {
			lacking = append(lacking, name)
		}
	}
	because, unasked := "this peer does not have it", strings.Join(unreachable, ", ")+" could not be asked"
	if len(lacking) == 0 {
		if len(unreachable) == 0 {
			unasked = "it has no connected peer to ask"
		}
		return Advice{because + ", and " + unasked, "Find out why this peer cannot reach the others.", "allegro doctor" + a.Home}
	}
	because += ", nor does " + strings.Join(lacking, ", ")
	next := ""
	if len(unreachable) > 0 {
		because += "; " + unasked
		next = "Try again when they are reachable. "
	}
	next += "Compare the tx id with the payer's, and run allegro why in the payer's home: a running peer that has the payment forwards it."
	return Advice{because, next, "allegro tx list" + a.Home}
}

// unreachable covers a payment that depends on validators that are unreachable.
func (a Adviser) unreachable(s *document.WhyStep) Advice {
	state := fmt.Sprintf("it has %d of %d votes and needs %d", s.Payment.Weight, s.Payment.Total, s.Payment.Threshold)
	wait, action := "certified", "votes"
	if stageOf(s.Payment).Rank() >= fastpay.StageCertified.Rank() {
		state, wait, action = "it is certified, but no validator is available to submit it to the chain", "included", "submits the payment"
	}
	return Advice{
		fmt.Sprintf("%s: %s", state, describeUnreachable(s)),
		fmt.Sprintf("Start %s again (allegro validator run in its home, in a testnet allegro testnet start NAME), or fix the connection: it then %s automatically. Do not pay again.",
			strings.Join(s.About, " or "), action),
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

// describeUnreachable lists the validators in s.About and since when they are unreachable. The command prints the
// causes in its table of validators.
func describeUnreachable(s *document.WhyStep) string {
	var parts []string
	for _, name := range s.About {
		text := name + " has not been reached since this peer started"
		for _, p := range s.Validators {
			if p.Validator == name && p.SinceMicros != nil {
				text = fmt.Sprintf("%s has been unreachable since %s", name, format.Clock(p.SinceMicros))
			}
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}

// describeSilent lists the validators that are reachable but have not responded.
func describeSilent(s *document.WhyStep) string {
	var names []string
	for _, p := range s.Validators {
		if p.Reached && !p.Voted && p.Code == nil {
			names = append(names, p.Validator)
		}
	}
	if len(names) == 0 {
		return "its votes are still arriving"
	}
	return "there is no response from " + strings.Join(names, ", ")
}

// conflicting covers a payer that signed two payments for one slot.
func (a Adviser) conflicting(s *document.WhyStep) Advice {
	r := &s.Rivals[0]
	for i := range s.Rivals {
		if s.On != nil && s.Rivals[i].TxID == *s.On {
			r = &s.Rivals[i]
		}
	}
	fault := fmt.Sprintf("the payer signed another payment for slot %s, %s", s.Payment.Seq, r.TxID)
	if r.Certified {
		return Advice{fault + ", which is certified", "This payment will never be certified, so its payee must be paid again. Check the other payment.", "allegro why " + r.TxID + a.Home}
	}
	return Advice{
		fmt.Sprintf("%s, for which %s voted: neither of the two can get a quorum", fault, strings.Join(r.Validators, ", ")),
		fmt.Sprintf("Both expire unexecuted, this one at %s; the payer's next payment then restarts the lane.", format.Date(s.Payment.ValidBefore)), "allegro why " + r.TxID + a.Home,
	}
}

// settling covers a certified payment that waits for a block.
func (a Adviser) settling(doc *document.Why, s *document.WhyStep) Advice {
	out := Advice{
		"it is certified and is being submitted to the chain", fmt.Sprintf("Wait for a block. One must include it before %s.", DeadlineOf(s.Payment)),
		"allegro tx show " + s.TxID + " --wait included" + a.Home,
	}
	if blocks := blocksSinceQC(doc, s.Payment); blocks >= health.LateBlocks {
		out.Because = fmt.Sprintf("it is certified, but none of the %d blocks since then has executed it", blocks)
		out.Next = fmt.Sprintf("Ask the validators' operators: allegro why in their homes shows what fails. A block must include it before %s.", DeadlineOf(s.Payment))
	}
	if doc.Settlement != nil && doc.Settlement.Turn != nil {
		out.Because += fmt.Sprintf(": it is %s's turn to submit it", *doc.Settlement.Turn)
	}
	if failed := describeFailedAttempt(doc); failed != "" {
		out.Because += failed
		out.Next, out.Command = "Fix that failure; meanwhile the other validators take turns submitting it.", "allegro doctor"+a.Home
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

// describeFailedAttempt returns a clause with the error of this validator's last attempt to settle the root payment. It
// returns "" if the attempt succeeded or the peer is not a validator.
func describeFailedAttempt(doc *document.Why) string {
	if s := doc.Settlement; s != nil && s.Own != nil && s.Own.Problem != nil {
		return fmt.Sprintf("; this validator's last attempt failed: %s", format.Printable(*s.Own.Problem))
	}
	return ""
}
