package vault

import (
	"context"
	"fmt"
	"strings"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/holiman/uint256"
)

func depositVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	text, err := cli.OneArg(cmd, "AMOUNT")
	if err != nil {
		return err
	}
	cli.NoteIfAmbiguous(cmd, text)
	return withVault(ctx, cmd, nil, func(v *vaultClient) error {
		asset, err := v.asset()
		if err != nil {
			return err
		}
		var amount *uint256.Int
		if !strings.EqualFold(text, "all") {
			units, err := netfile.ParseAmount(text, asset.Decimals)
			if err != nil {
				return cli.Usage(err)
			}
			amount = &units
		}
		if !cmd.IsSet("out") {
			d, err := v.Deposit(ctx, asset, amount)
			if err != nil {
				return err
			}
			return v.printDeposit(d, asJSON)
		}
		d, request, err := v.PrepareDeposit(ctx, asset, amount)
		if err != nil {
			return err
		}
		doc, advice := v.describeDeposit(d)
		return v.writeRequest(request, doc, advice, asJSON)
	})
}

func (v *vaultClient) printDeposit(d vault.Deposit, asJSON bool) error {
	doc, advice := v.describeDeposit(d)
	doc.Amount = new(d.Amount.Dec())
	return cli.Result(v.cmd, asJSON, doc, "deposited %s %s in transaction %s%s", netfile.FormatAmount(d.Amount, d.Asset.Decimals), d.Asset.Symbol, d.TxHash, advice)
}

// describeDeposit returns a deposit's document, and a line about its reserve if it has one.
func (v *vaultClient) describeDeposit(d vault.Deposit) (doc vaultDocument, advice string) {
	doc = v.document(d.Owner, d.TxHash)
	if d.Reserve.IsZero() {
		return doc, ""
	}
	doc.Reserve = d.Reserve.Dec()
	advice = fmt.Sprintf("\nkeep %s outside the vault to pay the gas for an exit", netfile.FormatAmount(d.Reserve, d.Asset.Decimals))
	if d.Reserve.GtUint64(vault.MinExitReserve) {
		advice += ": a cent is not enough at the current gas price"
	}
	return doc, advice
}
