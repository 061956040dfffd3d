package vault

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

func exitVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	return withVault(ctx, cmd, nil, func(v *vaultClient) error {
		asset, err := v.asset()
		if err != nil {
			return err
		}
		owner := v.owner
		if cmd.IsSet("account") {
			contacts, err := v.home.Contacts()
			if err != nil {
				return cli.Usage(err)
			}
			if owner, err = contacts.Resolve(cmd.String("account")); err != nil {
				return cli.Usagef("--account: %w", err)
			}
		}
		if cmd.IsSet("out") {
			request, err := v.PrepareExit(ctx, asset, owner)
			if err != nil {
				return err
			}
			return v.writeRequest(request, v.document(v.owner, common.Hash{}), "", asJSON)
		}
		e, err := v.Exit(ctx, asset, owner)
		if err != nil {
			return err
		}
		return v.printExit(e, asJSON)
	})
}

func (v *vaultClient) printExit(e vault.Exit, asJSON bool) error {
	doc := v.document(e.Owner, e.TxHash)
	if e.ExitTime > 0 {
		doc.Exit = new(fmt.Sprint(e.ExitTime))
		return cli.Result(v.cmd, asJSON, doc, "exit requested: at or after %s, complete it by running allegro vault exit again; until then, validators certify no payments from the account", format.Time(e.ExitTime))
	}
	doc.Amount = new(e.Amount.Dec())
	return cli.Result(v.cmd, asJSON, doc, "the exit is complete: %s %s have left the vault in transaction %s", netfile.FormatAmount(e.Amount, e.Asset.Decimals), e.Asset.Symbol, e.TxHash)
}
