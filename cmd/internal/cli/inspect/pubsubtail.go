package inspect

import (
	"context"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func tailGossip(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	query, err := argQuery(cmd, "TOPIC", "topic")
	if err != nil {
		return err
	}
	if cmd.Bool("decode") {
		query.Set("decode", "true")
	}
	return stream(ctx, cmd, s, asJSON, api.RouteTail, query, printMessage)
}

// printMessage prints a gossip message, followed by its decoded content if present.
func printMessage(p cli.Printer, doc *document.Message) {
	if doc.Dropped != "0" {
		fmt.Fprintf(p.Out, "… %s messages were dropped: they arrived faster than they were read\n", doc.Dropped)
	}
	from := "from " + format.Or(doc.From.Name, format.ShortPeer(doc.From.PeerID))
	if doc.Own {
		from = "published here"
	}
	text := fmt.Sprintf("%s  %-8s  %-16s  %6d B  %s", format.Clock(&doc.Micros), doc.Kind, from, doc.Bytes, doc.Verdict)
	if doc.Problem != nil {
		text += ": " + *doc.Problem
	}
	fmt.Fprintf(p.Out, "%s\n", format.Printable(text))
	if doc.Content == nil {
		return
	}
	for _, tx := range doc.Content.Payments {
		text := fmt.Sprintf("payment %s  %s → %s  %s", tx.TxID, p.Name(tx.From), p.Name(tx.To), format.Amount(tx.Amount, tx.Decimals, tx.Symbol))
		if len(tx.Parents) > 0 {
			text += fmt.Sprintf("  depends on %s, %s attached", strings.Join(tx.Parents, ", "), format.Plural(tx.QCs, "QC"))
		}
		fmt.Fprintf(p.Out, "    %s\n", text)
	}
	if v := doc.Content.Votes; v != nil {
		for _, id := range v.TxIDs {
			fmt.Fprintf(p.Out, "    vote of %s for %s\n", v.Validator, id)
		}
	}
	if h := doc.Content.Head; h != nil {
		fmt.Fprintf(p.Out, "    %s is at height %s, finalized %s\n", h.Validator, h.Height, h.FinalizedHeight)
	}
	if e := doc.Content.Evidence; e != nil {
		who := "validator " + format.Or(e.Validator, "")
		if e.Payer != nil {
			who = "payer " + p.Name(*e.Payer)
		}
		fmt.Fprintf(p.Out, "    evidence: %s signed two payments for one slot, %s\n", who, strings.Join(e.TxIDs, " and "))
	}
}
