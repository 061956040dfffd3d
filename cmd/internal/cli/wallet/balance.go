package wallet

import (
	"context"
	"fmt"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/ethereum/go-ethereum/common"
)

// BalanceCommand returns the command balance.
func BalanceCommand() *cli.Command {
	return &cli.Command{
		Name: "balance", Usage: "show an account's confirmed, pending and spendable balances", ArgsUsage: "[ACCOUNT]",
		Description: "ACCOUNT is an address or a name in contacts.toml, and defaults to the home's account. Certified payments are\n" +
			"conditional until the chain includes them, so they are listed separately.",
		Flags: cli.HomeFlags(
			cli.AssetFlag(),
			&cli.DurationFlag{Name: "timeout", Value: 30 * time.Second, Usage: "maximum `DURATION` to wait for the chain"},
		),
		Action: cli.WithSession(showBalance),
	}
}

func showBalance(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	p, err := cli.NewPrinter(cmd, s)
	if err != nil {
		return err
	}
	name, err := cli.OptionalArg(cmd, "ACCOUNT")
	if err != nil {
		return err
	}
	account := common.Address(s.Home.Config().Client.Account)
	if cmd.Args().Present() {
		if account, err = p.Contacts.Resolve(name); err != nil {
			return cli.Usage(err)
		}
	}
	query := url.Values{"timeout": {cmd.Duration("timeout").String()}}
	if asset := cmd.String("asset"); asset != "" {
		query.Set("asset", asset)
	}
	var doc document.Balance
	if err := s.Get(ctx, api.RouteBalance, account.Hex(), query, &doc); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	return PrintBalance(p, &doc)
}

// PrintBalance prints the text output of balance.
func PrintBalance(p cli.Printer, doc *document.Balance) error {
	type row struct{ label, units, meaning string }
	place, pending := "on the chain", "incoming, conditional until the chain includes it"
	var outside []row
	if doc.Outside != "" {
		place, pending = "in the vault", "incoming, no payer can take it back"
		outside = []row{{"outside", doc.Outside, "not in the vault: see allegro vault deposit"}}
	}
	spendable := "in the next payment"
	if doc.Exiting {
		spendable = "an exit is pending: allegro vault exit completes it, or prints the earliest time"
	}
	rows := []row{
		{"confirmed", doc.Confirmed, place},
		{"certified in", doc.CertifiedIn, pending},
		{"certified out", doc.CertifiedOut, "outgoing, signed and not on the chain yet"},
		{"spendable", doc.Spendable, spendable},
	}
	if cli.SplitSpendsMore(doc) {
		rows = append(rows, row{"in all", doc.SpendableInAll, fmt.Sprintf("in several payments: each can cite at most %d incoming payments", fastpay.MaxParents)})
	}
	if doc.Fee != "" {
		rows = append(rows, row{"fee", doc.Fee, "for each payment, in addition to its amount"}, row{"surcharge", doc.Surcharge, "more for a payment that creates an account on the chain"})
	}
	fmt.Fprintf(p.Out, "%s in finalized block %s\n", p.Name(doc.Account), doc.Height)
	t := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, r := range append(rows, outside...) {
		fmt.Fprintf(t, "  %s\t%s\t  %s\n", r.label, format.Amount(r.units, &doc.Decimals, &doc.Symbol), r.meaning)
	}
	return t.Flush()
}
