package main

import (
	"context"
	"fmt"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/urfave/cli/v3"
)

func balanceCommand() *cli.Command {
	return &cli.Command{
		Name: "balance", Usage: "show what an account holds and may spend", ArgsUsage: "[ACCOUNT]",
		Description: "ACCOUNT is an address or a name of contacts.toml, by default the home's own account. What is certified is\n" +
			"conditional until the chain has it, so there are several numbers and never one.",
		Flags: homeFlags(
			&cli.StringFlag{Name: "asset", Usage: "in `ASSET`, a symbol or address; by default the network's first"},
			&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "wait for the chain no longer than this `DURATION`"},
		),
		Action: inSession(showBalance),
	}
}

func showBalance(ctx context.Context, cmd *cli.Command, s *session, asJSON bool) error {
	p, err := printerOf(cmd, s)
	if err != nil {
		return err
	}
	account := s.home.Config().Client.Account.String()
	switch cmd.Args().Len() {
	case 0:
	case 1:
		a, err := p.contacts.Resolve(cmd.Args().First())
		if err != nil {
			return usage(err)
		}
		account = a.Hex()
	default:
		return usagef("balance wants one ACCOUNT or none: it got %d arguments", cmd.Args().Len())
	}
	query := url.Values{"timeout": {cmd.Duration("timeout").String()}}
	if asset := cmd.String("asset"); asset != "" {
		query.Set("asset", asset)
	}
	var doc document.Balance
	if err := s.Get(ctx, api.RouteBalance, account, query, &doc); err != nil {
		return err
	}
	if asJSON {
		return writeJSON(cmd.Root().Writer, &doc)
	}
	return printBalance(p, &doc)
}

// printBalance writes what an account holds and may spend.
func printBalance(p payments, doc *document.Balance) error {
	type row struct{ label, units, says string }
	place, pending := "on the chain", "incoming, conditional until the chain has it"
	if doc.Outside != "" {
		place, pending = "in the vault", "incoming, no payer can take it back"
	}
	spendable := "by the next payment"
	if doc.Exiting {
		spendable = "since an exit was asked for: allegro vault exit pays out, or says when it can"
	}
	rows := []row{
		{"confirmed", doc.Confirmed, place},
		{"certified in", doc.CertifiedIn, pending},
		{"certified out", doc.CertifiedOut, "outgoing, signed and not on the chain yet"},
		{"spendable", doc.Spendable, spendable},
	}
	if severalMoveMore(doc) {
		rows = append(rows, row{"in all", doc.SpendableInAll, fmt.Sprintf("by several payments: one can rely on %d incoming ones at most", fastpay.MaxParents)})
	}
	if doc.Fee != "" {
		rows = append(rows, row{"fee", doc.Fee, "of each payment, in addition to its amount"}, row{"surcharge", doc.Surcharge, "more for a payment that creates an account on the chain"})
	}
	if doc.Outside != "" {
		rows = append(rows, row{"outside", doc.Outside, "of the vault: allegro vault deposit puts it in"})
	}
	fmt.Fprintf(p.out, "%s in finalized block %s\n", p.name(doc.Account), doc.Height)
	t := tabwriter.NewWriter(p.out, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, r := range rows {
		fmt.Fprintf(t, "  %s\t%s\t  %s\n", r.label, amount(r.units, &doc.Decimals, &doc.Symbol), r.says)
	}
	return t.Flush()
}

// severalMoveMore reports whether an account can spend more by several payments than by its next
// one. A peer of an older version does not tell.
func severalMoveMore(b *document.Balance) bool {
	return b.SpendableInAll != "" && b.SpendableInAll != b.Spendable
}
