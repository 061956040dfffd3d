package why

import (
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
)

// ended is about a payment that the chain has decided against.
func (a Adviser) ended(doc *document.Why, s *document.WhyStep) Advice {
	again := a.payAgain(s)
	e := s.Payment.StageEvidence
	if e == nil {
		return Advice{"it is " + format.Or(s.Payment.Stage, "over"), again.Next, again.Command}
	}
	out := Advice{fmt.Sprintf("it is %s: %s, as block %s shows", format.Or(s.Payment.Stage, "over"), EvidenceText(e), e.Block), again.Next, again.Command}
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
	units := format.Amount(p.Amount, p.Decimals, p.Symbol)
	value, symbol, _ := strings.Cut(units, " ")
	return Advice{Next: "The money is still yours: pay again.", Command: fmt.Sprintf("allegro pay --to %s --amount %s --asset %s%s", shell.Word(a.Name(p.To)), value, shell.Word(symbol), a.Home)}
}

// EvidenceText says in words what of the chain a stage rests on.
func EvidenceText(e *document.StageEvidence) string {
	switch fastpay.Cause(e.Cause) {
	case fastpay.CauseSettled:
		return "executed, with exactly this transfer"
	case fastpay.CauseBeforeParent:
		return "reverted: a payment that it depends on had not been executed"
	case fastpay.CauseReverted:
		return "reverted"
	case fastpay.CauseOutOfGas:
		return "reverted: it ran out of gas"
	case fastpay.CauseReceivePolicy:
		return "the payee's receive policy refused the funds, which the chain's guard contract now holds"
	case fastpay.CauseOutflow:
		return "reverted: another transaction had moved the funds"
	case fastpay.CauseSlotTaken:
		return "another transaction took its slot"
	case fastpay.CauseRedirected:
		return "a transaction carries its ID but makes a different transfer"
	case fastpay.CauseUnused:
		return "its slot was still unused when chain time reached valid_before"
	}
	return e.Cause
}
