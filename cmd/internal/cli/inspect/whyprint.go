package inspect

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/why"
	"github.com/allegro-p2p/allegro/p2p/document"
)

// PrintWhy prints an explanation: the chain of payments down to the root cause, further evidence, and the conclusion.
func PrintWhy(p cli.Printer, doc *WhyDocument) error {
	for i := range doc.Steps {
		if i > 0 {
			fmt.Fprintf(p.Out, "\nwhich waits for\n")
		}
		if err := printWhyStep(p, &doc.Why, &doc.Steps[i]); err != nil {
			return err
		}
	}
	if err := printContext(p, &doc.Why); err != nil {
		return err
	}
	fmt.Fprintf(p.Out, "\nbecause  %s\nnext     %s\n", doc.Because, doc.Next)
	if doc.Command != nil {
		fmt.Fprintf(p.Out, "         %s\n", *doc.Command)
	}
	return nil
}

// printWhyStep prints one payment and each validator's state for it.
func printWhyStep(p cli.Printer, doc *document.Why, s *document.WhyStep) error {
	fmt.Fprintf(p.Out, "payment %s\n", s.TxID)
	d := s.Payment
	if d == nil {
		fmt.Fprintf(p.Out, "  unknown to this peer\n")
		return nil
	}
	fmt.Fprintf(p.Out, "  %s → %s   %s   %s, %d of %d votes, %d needed\n", p.Name(d.From), p.Name(d.To), format.Amount(d.Amount, d.Decimals, d.Symbol),
		format.Or(d.Stage, "no vote seen"), d.Weight, d.Total, d.Threshold)
	fmt.Fprintf(p.Out, "  slot %s of its lane, generation %s, valid before %s%s\n", d.Seq, d.Restart, format.Date(d.ValidBefore), timeLeft(doc, d, d.ValidBefore))
	if s.DeadlineOf != "" {
		fmt.Fprintf(p.Out, "  deadline %s%s: payment %s expires then\n", why.DeadlineOf(d), timeLeft(doc, d, d.Deadline), s.DeadlineOf)
	}
	for _, parent := range d.Parents {
		fmt.Fprintf(p.Out, "  depends on payment %s\n", parent)
	}
	for _, r := range s.Rivals {
		fmt.Fprintf(p.Out, "  another payment for its slot is %s: %s, votes: %s\n", r.TxID, format.Or(r.Stage, "no vote seen"), cmp.Or(strings.Join(r.Validators, ", "), "none"))
	}
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "  VALIDATOR\tWEIGHT\tVOTE\tCONNECTED\tITS NODE\tLAST RESPONSE\n")
	for i := range s.Validators {
		v := &s.Validators[i]
		fmt.Fprintf(t, "  %s\t%d\t%s\t%s\t%s\t%s\n", v.Validator, v.Weight, voteText(v), reachedText(v), headText(v), responseText(v))
	}
	return t.Flush()
}

// timeLeft describes how much chain time remains until limit.
func timeLeft(doc *document.Why, d *document.Payment, limit string) string {
	if doc.FinalizedTime == nil || cli.StageOf(d).Terminal() {
		return ""
	}
	now, err := strconv.ParseInt(*doc.FinalizedTime, 10, 63)
	until, err2 := strconv.ParseInt(limit, 10, 63)
	if err != nil || err2 != nil {
		return ""
	}
	left := time.Duration(until-now) * time.Second
	if left <= 0 {
		return fmt.Sprintf(", which block %s has reached", format.Or(doc.FinalizedHeight, "unknown"))
	}
	return fmt.Sprintf(", %s after block %s", left, format.Or(doc.FinalizedHeight, "unknown"))
}

func voteText(v *document.Part) string {
	switch {
	case !v.Voted:
		return "no"
	case v.VotedMicros == nil:
		return "yes"
	}
	return format.Clock(v.VotedMicros)
}

// reachedText describes since when a validator has been connected or disconnected.
func reachedText(v *document.Part) string {
	switch {
	case v.Reached && v.SinceMicros == nil:
		return "this peer"
	case v.Reached:
		return "since " + format.Clock(v.SinceMicros)
	case v.SinceMicros == nil:
		return "not yet"
	}
	return "not since " + format.Clock(v.SinceMicros)
}

// headText describes the heights that a validator reports for its chain node.
func headText(v *document.Part) string {
	if v.Head == nil {
		return "–"
	}
	return fmt.Sprintf("%s, finalized %s", v.Head.Height, v.Head.FinalizedHeight)
}

// responseText describes a validator's last response, which explains a missing vote.
func responseText(v *document.Part) string {
	switch {
	case v.Voted:
		return "its vote"
	case v.Text != nil:
		text := *v.Text
		if v.Code != nil && !strings.HasPrefix(text, *v.Code) {
			text = *v.Code + ": " + text
		}
		if v.Retryable != nil && *v.Retryable {
			text += " (temporary)"
		}
		return fmt.Sprintf("%s  %s", format.Clock(v.RefusedMicros), format.Printable(text))
	case v.Problem != nil:
		return "none: " + format.Printable(*v.Problem)
	}
	return "none"
}

// printContext prints the evidence about the last payment other than its votes.
func printContext(p cli.Printer, doc *document.Why) error {
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	row := func(label, format string, args ...any) {
		fmt.Fprintf(t, "%s\t%s\n", label, fmt.Sprintf(format, args...))
	}
	fmt.Fprintf(t, "\n")
	for _, a := range doc.Asked {
		row("asked", "%s (%s): %s", format.Or(a.Name, format.ShortPeer(a.PeerID)), format.Or(a.Role, "role unknown"), askedText(&a))
	}
	if f := doc.Funds; f != nil {
		units := func(n string) string { return format.Amount(n, &f.Decimals, &f.Symbol) }
		spendable := units(f.Spendable)
		if cli.SplitSpendsMore(f) {
			spendable += " by one payment, " + units(f.SpendableInAll) + " by several"
		}
		row("funds", "%s has %s at block %s, certified in %s, out %s: spendable %s   (according to this peer's chain node)", p.Name(f.Account),
			units(f.Confirmed), f.Height, units(f.CertifiedIn), units(f.CertifiedOut), spendable)
	}
	if s := doc.Settlement; s != nil {
		printSettlement(row, s)
	}
	root := &doc.Steps[len(doc.Steps)-1]
	if root.Payment != nil && root.Payment.StageEvidence != nil {
		e := root.Payment.StageEvidence
		row("evidence", "%s, block %s of %s", why.EvidenceText(e), e.Block, format.Date(e.BlockTime))
	}
	for _, c := range doc.Convictions {
		who := c.Offender
		if c.Kind == "payer" {
			who = p.Name(who)
		}
		row("equivocation", "%s %s signed both %s and %s", c.Kind, who, c.TxA, c.TxB)
	}
	return t.Flush()
}

// printSettlement prints which validator is due to submit the payment, and this validator's attempts.
func printSettlement(row func(label, format string, args ...any), s *document.Settlement) {
	if s.Turn != nil {
		row("turn", "%s is due to submit it now", *s.Turn)
	}
	own := s.Own
	switch {
	case own == nil:
		row("attempts", "known only to the validators: run this command in a validator's home")
	case own.LastMicros == nil:
		row("attempts", "none since this validator started")
	case own.Problem != nil:
		row("attempts", "%d by this validator, the last at %s failed (%s): %s", own.Attempts, format.Clock(own.LastMicros), format.Or(own.Result, "unknown"), format.Printable(*own.Problem))
	default:
		row("attempts", "%d by this validator, the last at %s: its node accepted the payment", own.Attempts, format.Clock(own.LastMicros))
	}
}

// askedText describes a peer's response to a request for the payment.
func askedText(a *document.AskedPeer) string {
	switch {
	case a.Problem != nil:
		return "no response: " + format.Printable(*a.Problem)
	case a.Held:
		return "has it"
	}
	return "does not have it"
}
