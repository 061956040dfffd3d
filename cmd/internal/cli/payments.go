package cli

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/client/contacts"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/why"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

// Printer prints payments as text, with account names from an address book.
type Printer struct {
	Out      io.Writer
	Contacts contacts.Book
}

// Name returns the contact name of an address, or the address itself.
func (p Printer) Name(address string) string {
	return p.Contacts.Name(common.HexToAddress(address))
}

// Heading prints a payment's parties, amount and ID, followed by its fee and parents.
func (p Printer) Heading(doc *document.Payment) {
	fmt.Fprintf(p.Out, "%s → %s   %s   %s\n", p.Name(doc.From), p.Name(doc.To), format.Amount(doc.Amount, doc.Decimals, doc.Symbol), doc.TxID)
	if hasFee(doc) {
		fmt.Fprintf(p.Out, "  plus a fee of %s\n", format.Amount(doc.Fee, doc.Decimals, doc.Symbol))
	}
	for _, parent := range doc.Parents {
		fmt.Fprintf(p.Out, "  depends on payment %s\n", parent)
	}
}

// hasFee reports whether a payment carries a fee. A peer of an earlier release leaves the field out.
func hasFee(doc *document.Payment) bool { return doc.Fee != "" && doc.Fee != "0" }

// Reached prints the line for a stage that a payment has reached.
func (p Printer) Reached(doc *document.Payment, stage fastpay.Stage) {
	line := fmt.Sprintf("  %-10s", stage)
	switch stage {
	case fastpay.StageAccepted:
		var voters []string
		for _, v := range doc.Votes {
			voters = append(voters, v.Validator)
		}
		line += "  votes from " + strings.Join(voters, ", ")
	case fastpay.StageCertified:
		line += fmt.Sprintf("  signed by %s", strings.Join(doc.Signers, ", "))
		if doc.LatencyMicros != nil && doc.HeightAtQC != nil {
			line += fmt.Sprintf("   after %s at height %s", format.MicrosAsMillis(doc.LatencyMicros), *doc.HeightAtQC)
		}
		if doc.Guarantee == "secured" {
			line += "   the payer cannot take it back"
		} else {
			line += "   conditional until the chain includes it"
		}
		if doc.Home != nil {
			line += fmt.Sprintf("\n              settles only through the node of %s", *doc.Home)
		}
	case fastpay.StageIncluded, fastpay.StageFinalized:
		if doc.IncludedHeight != nil {
			line += "  in block " + *doc.IncludedHeight
		}
		if doc.LeadMicros != nil && stage == fastpay.StageIncluded {
			line += fmt.Sprintf("   the QC formed %s before the next block", format.MicrosAsMillis(doc.LeadMicros))
		}
	}
	fmt.Fprintf(p.Out, "%s\n", line)
}

// Details prints everything that is known about a payment.
func (p Printer) Details(doc *document.Payment) error {
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	row := func(label, text string, args ...any) {
		fmt.Fprintf(t, "  %s\t%s\n", label, fmt.Sprintf(text, args...))
	}
	fmt.Fprintf(p.Out, "payment %s\n", doc.TxID)
	row("from", "%s", p.Name(doc.From))
	row("to", "%s", p.Name(doc.To))
	row("amount", "%s", format.Amount(doc.Amount, doc.Decimals, doc.Symbol))
	if hasFee(doc) {
		row("fee", "%s", format.Amount(doc.Fee, doc.Decimals, doc.Symbol))
	}
	for _, parent := range doc.Parents {
		row("depends on", "%s", parent)
	}
	row("slot", "%s of its lane, generation %s", doc.Seq, doc.Restart)
	row("valid before", "%s", format.Date(doc.ValidBefore))
	if doc.Deadline != "" && doc.Deadline != doc.ValidBefore {
		row("deadline", "%s", format.Date(doc.Deadline))
	}
	if doc.Home != nil {
		row("home", "%s: settles only through this validator's node, and waits while that node is down", *doc.Home)
	}
	row("stage", "%s   (%s: %s)", format.Or(doc.Stage, "no vote seen"), doc.Guarantee, doc.Why)
	row("seen", "%s", format.Clock(doc.FirstSeenMicros))
	for _, v := range doc.Votes {
		row("vote", "%s  %s (weight %d)", format.Clock(v.SeenMicros), v.Validator, v.Weight)
	}
	row("weight", "%d of %d, %d needed", doc.Weight, doc.Total, doc.Threshold)
	if len(doc.Signers) > 0 {
		text := "signed by " + strings.Join(doc.Signers, ", ")
		if doc.HeightAtQC != nil {
			text += " at height " + *doc.HeightAtQC
		}
		if doc.LatencyMicros != nil {
			text += ", " + format.MicrosAsMillis(doc.LatencyMicros) + " after it was seen"
		}
		row("QC", "%s  %s", format.Clock(doc.CertifiedMicros), text)
	}
	if doc.LeadMicros != nil {
		row("lead", "%s before the next block", format.MicrosAsMillis(doc.LeadMicros))
	}
	if doc.IncludedMicros != nil {
		row("included", "%s", format.Clock(doc.IncludedMicros))
	}
	if doc.FinalizedMicros != nil {
		row("finalized", "%s", format.Clock(doc.FinalizedMicros))
	}
	if e := doc.StageEvidence; e != nil {
		row("evidence", "%s", why.EvidenceText(e))
		row("block", "%s  %s of %s", e.Block, e.BlockHash, format.Date(e.BlockTime))
		if e.ChainTxHash != nil {
			row("transaction", "%s", *e.ChainTxHash)
		}
		if e.OutflowTxHash != nil {
			row("money moved by", "%s", *e.OutflowTxHash)
		}
		if e.Parent != nil {
			row("unexecuted parent", "%s", *e.Parent)
		}
	}
	for _, w := range doc.Waiting {
		row("waiting for", "%s: %s", w.Validator, format.Printable(format.Or(w.Problem, "no vote yet")))
	}
	for _, h := range doc.Heads {
		row("head", "%s is at height %s, finalized %s", h.Validator, h.Height, h.FinalizedHeight)
	}
	return t.Flush()
}

// seenAt returns when a payment was first seen. If that is unknown, it returns the time of the block that decided its
// stage.
func seenAt(d *document.Payment) string {
	if d.FirstSeenMicros == nil && d.StageEvidence != nil {
		return format.Date(d.StageEvidence.BlockTime)
	}
	return format.Clock(d.FirstSeenMicros)
}

// Table prints one line for each payment.
func (p Printer) Table(docs []document.Payment) error {
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "SEEN\tFROM\tTO\tAMOUNT\tSTAGE\tVOTES\tHEIGHT AT QC\tIN BLOCK\tTX ID\n")
	for i := range docs {
		d := &docs[i]
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%d/%d\t%s\t%s\t%s\n", seenAt(d), p.Name(d.From), p.Name(d.To),
			format.Amount(d.Amount, d.Decimals, d.Symbol), format.Or(d.Stage, "–"), d.Weight, d.Total, format.Or(d.HeightAtQC, "–"), format.Or(d.IncludedHeight, "–"), d.TxID)
	}
	return t.Flush()
}

// Line prints a payment's state and each validator's chain height on one line, for tx watch.
func (p Printer) Line(doc *document.Payment) {
	var heads []string
	for _, h := range doc.Heads {
		heads = append(heads, h.Validator+" "+h.Height)
	}
	text := fmt.Sprintf("%s  %s…  %s → %s  %s  %-11s", format.Clock(new(document.Micros(time.Now()))), doc.TxID[:10], p.Name(doc.From), p.Name(doc.To),
		format.Amount(doc.Amount, doc.Decimals, doc.Symbol), format.Or(doc.Stage, "–"))
	if doc.HeightAtQC != nil {
		text += "  QC at height " + *doc.HeightAtQC
	} else {
		text += fmt.Sprintf("  votes %d/%d", doc.Weight, doc.Threshold)
	}
	if doc.IncludedHeight != nil {
		text += "  in block " + *doc.IncludedHeight
	}
	if doc.LeadMicros != nil {
		text += "  lead " + format.MicrosAsMillis(doc.LeadMicros)
	}
	if len(heads) > 0 {
		text += "  heights: " + strings.Join(heads, ", ")
	}
	fmt.Fprintf(p.Out, "%s\n", text)
}

// SplitSpendsMore reports whether an account can spend more in several payments than in one. Older peers do not report
// this.
func SplitSpendsMore(b *document.Balance) bool {
	return b.SpendableInAll != "" && b.SpendableInAll != b.Spendable
}

// NewPrinter returns a printer for the command's output that uses the contacts of the session's home.
func NewPrinter(cmd *Command, s *Session) (Printer, error) {
	contacts, err := s.Home.Contacts()
	if err != nil {
		return Printer{}, Usage(err)
	}
	return Printer{Out: cmd.Root().Writer, Contacts: contacts}, nil
}
