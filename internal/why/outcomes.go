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

// terminal covers a payment that has failed, expired or conflicted on the chain.
func (a Adviser) terminal(doc *document.Why, s *document.WhyStep) Advice {
	again := a.payAgain(s)
	e := s.Payment.StageEvidence
	if e == nil {
		return Advice{"it is " + format.Or(s.Payment.Stage, "in a terminal stage"), again.Next, again.Command}
	}
	out := Advice{fmt.Sprintf("it is %s: %s, as block %s shows", format.Or(s.Payment.Stage, "in a terminal stage"), EvidenceText(e), e.Block), again.Next, again.Command}
	switch fastpay.Cause(e.Cause) {
	case fastpay.CauseOutflow:
		out.Because += ", by transaction " + format.Or(e.OutflowTxHash, "unknown")
		out.Next = "The payer moved the money outside Allegro, and the payment is not retried. " + out.Next
	case fastpay.CauseReceivePolicy:
		return a.receivePolicy(s, out.Because)
	case fastpay.CauseOutOfGas:
		out.Next = "The gas limit covers every payment except a payer's first one to a payee whose receive policy refuses it. Before you pay again, ask the payee to allow your payments or to name another account. " + out.Next
	case fastpay.CauseRedirected:
		out.Because += ", transaction " + format.Or(e.ChainTxHash, "unknown")
		out.Next = "The money may have left the payer's account, but not as intended. Find out where it is before you pay again."
		out.Command = "allegro tx show " + s.TxID + a.Home
	case fastpay.CauseSlotTaken:
		out.Because += ", transaction " + format.Or(e.ChainTxHash, "unknown")
		out.Next = "The payer's key was used outside Allegro. " + out.Next
	case fastpay.CauseBeforeParent:
		out.Because += ": payment " + format.Or(e.Parent, "unknown")
	case fastpay.CauseReverted:
		out.Next = "Ask the token's issuer whether the payer and the payee are allowed to transfer it. " + out.Next
	case fastpay.CauseUnused:
		if len(s.Payment.Signers) > 0 {
			out.Because += "; it was certified, but no validator submitted it to the chain"
			failed := describeFailedAttempt(doc)
			if failed == "" {
				out.Next = "Check that the validators' sponsor accounts are funded. " + out.Next
				break
			}
			out.Because += failed
			out.Next = "Fix that failure, so that future payments settle. " + out.Next
			if out.Command == "" {
				out.Command = "allegro doctor" + a.Home
			}
		}
	}
	return out
}

// receivePolicy covers a payment that the payee's receive policy refused during execution. Paying again while another
// account can claim that money could pay twice.
func (a Adviser) receivePolicy(s *document.WhyStep, because string) Advice {
	p, e := s.Payment, s.Payment.StageEvidence
	claimant, guard := format.Or(e.Claimant, "unknown"), "the guard "+tempo.ReceivePolicyGuard.Hex()
	how := fmt.Sprintf("call claim(address,bytes) of %s from %s, with the destination account and the receipt that allegro tx show prints with -o json", guard, a.Name(claimant))
	out := Advice{Because: because + ", in transaction " + format.Or(e.ChainTxHash, "unknown"), Command: "allegro tx show " + s.TxID + " -o json" + a.Home}
	switch common.HexToAddress(claimant) {
	case common.HexToAddress(p.From):
		out.Next = fmt.Sprintf("Only the payer, %s, can claim the money: %s. Then ask %s to allow the payment or to name another account, and pay again.", a.Name(p.From), how, a.Name(p.To))
	case common.HexToAddress(p.To):
		out.Next = fmt.Sprintf("Do not pay again: %s can still claim the money, and no one else can. To claim it, %s. Otherwise agree with the payee on how to get the money back.", a.Name(p.To), how)
	default:
		out.Next = fmt.Sprintf("Do not pay again: %s, which %s has designated, can still claim the money, and no one else can. To release it, %s.", a.Name(claimant), a.Name(p.To), how)
	}
	return out
}

// payAgain returns the next step for a payment that will never settle.
func (a Adviser) payAgain(s *document.WhyStep) Advice {
	p := s.Payment
	if a.Account == (common.Address{}) || common.HexToAddress(p.From) != a.Account {
		return Advice{Next: fmt.Sprintf("The money is still with %s, who has to pay again.", a.Name(p.From))}
	}
	if p.Note != nil { // only its hash is known, so the command cannot be suggested
		return Advice{Next: "The money is still yours: pay again, with the --note or the payment request of this payment, so that the payee can identify it."}
	}
	units := format.Amount(p.Amount, p.Decimals, p.Symbol)
	value, symbol, _ := strings.Cut(units, " ")
	return Advice{Next: "The money is still yours: pay again.", Command: fmt.Sprintf("allegro pay --to %s --amount %s --asset %s%s", shell.Word(a.Name(p.To)), value, shell.Word(symbol), a.Home)}
}

// EvidenceText describes the on-chain event that determined a payment's stage.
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
