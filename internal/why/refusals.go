package why

import (
	"fmt"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/shell"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// retried is appended to the advice for temporary refusals.
const retried = " Do not pay again: the payment is resubmitted every second while the payer's peer runs."

// refused covers a payment that lacks a quorum because validators refuse it.
func (a Adviser) refused(doc *document.Why, s *document.WhyStep) Advice {
	code := fastpay.Code(format.Or(s.Code, ""))
	out := Advice{Because: fmt.Sprintf("%s refuse it with %s: %s", strings.Join(s.About, " and "), code, refusalTexts(s, code))}
	if len(s.About) == 1 {
		out.Because = fmt.Sprintf("%s refuses it with %s: %s", s.About[0], code, refusalTexts(s, code))
	}
	again := a.payAgain(s)
	wait := "allegro tx show " + s.TxID + " --wait certified" + a.Home
	switch code {
	case fastpay.InvalidFormat, fastpay.WrongChain, fastpay.NotPaymentTx:
		out.Next, out.Command = "It can never be certified: compare this home's network.toml with the validators', then the payer must pay again.", "allegro committee show"+a.Home
	case fastpay.ReceivePolicy:
		out.Next = fmt.Sprintf("Ask %s to allow your payments or to name another account. If its policy changes before %s, the payment is certified automatically; otherwise it expires and no money moves.",
			a.Name(s.Payment.To), format.Date(s.Payment.ValidBefore))
		out.Command = wait
	case fastpay.WrongCommittee:
		out.Next, out.Command = "Its committee is not active, or the payment is valid beyond that committee's epoch. "+again.Next, again.Command
	case fastpay.Expired, fastpay.NonceSeqTooLow:
		out.Next, out.Command = "It can no longer be certified. "+again.Next, again.Command
	case fastpay.NonceSeqTooHigh:
		out.Next, out.Command = "The validators lack payments that precede it in the payer's lane: keep the payer's peer running, so that it resends them.", "allegro tx list --account "+shell.Word(a.Name(s.Payment.From))+a.Home
	case fastpay.Equivocation:
		out.Next = fmt.Sprintf("Its slot, or one that it depends on, is promised to another payment of the same payer. This payment expires at %s, and the payer must pay again after that.", format.Date(s.Payment.ValidBefore))
		if slices.ContainsFunc(doc.Convictions, func(c document.Conviction) bool { return c.Kind == "payer" }) {
			out.Next = "Two programs sign with the payer's key, or a copy of its home is running: stop all but one. " + out.Next
		}
		out.Command = "allegro tx list --account " + shell.Word(a.Name(s.Payment.From)) + a.Home
	case fastpay.InsufficientFunds:
		out.Next = fmt.Sprintf("Send %s the missing amount before %s: the payment is then certified automatically.", a.Name(s.Payment.From), format.Date(s.Payment.ValidBefore))
		if doc.Funds != nil {
			f := doc.Funds
			out.Next = fmt.Sprintf("According to this peer's chain node, %s can spend %s at block %s. %s", a.Name(f.Account), format.Amount(f.Spendable, &f.Decimals, &f.Symbol), f.Height, out.Next)
		}
		out.Command = "allegro balance " + shell.Word(a.Name(s.Payment.From)) + a.Home
	case fastpay.MissingParentQC:
		out.Next, out.Command = "The validators have no QC of a payment that it depends on: keep a peer running that holds that QC, so that it forwards it.", wait
	case fastpay.InvalidParentQC:
		out.Next, out.Command = "A payment that it cites can never fund it. "+again.Next, again.Command
	case fastpay.TemporaryUnavailable:
		out.Next, out.Command = "The problem is temporary, or the validators' operators must fix it: the payment is resubmitted every second while the payer's peer runs.", wait
	case fastpay.FeeTooLow:
		out.Next = fmt.Sprintf("A signed fee cannot be raised. Unless the validators stop requiring the surcharge, the payment expires at %s and the payer pays again. "+
			"Compare the payer's network.toml with the validators'.", format.Date(s.Payment.ValidBefore))
		out.Command = "allegro committee show" + a.Home
	case fastpay.SponsorUnfunded:
		out.Next, out.Command = "The validators cannot pay for its gas: ask their operators to fund the sponsor accounts."+retried, wait
	case fastpay.BudgetExhausted:
		out.Next, out.Command = "The validators have used up their hourly gas budget: wait for it to refill, or ask their operators to raise it."+retried, wait
	case fastpay.PayerLimit:
		out.Next, out.Command = "The payer has made as many payments as the validators sponsor in an hour (sponsored_per_payer_per_hour): wait."+retried, wait
	case fastpay.SettlementBacklog:
		out.Next, out.Command = "More payments are certified than the chain can settle in time: wait for the backlog to shrink."+retried, wait
	default:
		out.Next, out.Command = "Ask the validators' operators.", "allegro committee show"+a.Home
	}
	return out
}

// refusalTexts joins the distinct texts that validators sent with a reject code.
func refusalTexts(s *document.WhyStep, code fastpay.Code) string {
	var texts []string
	seen := make(map[string]bool)
	for _, p := range s.Validators {
		if p.Code == nil || fastpay.Code(*p.Code) != code || p.Text == nil || seen[*p.Text] {
			continue
		}
		seen[*p.Text] = true
		text := strings.TrimPrefix(*p.Text, string(code)+": ")
		texts = append(texts, format.Printable(text))
	}
	return strings.Join(texts, "; ")
}
