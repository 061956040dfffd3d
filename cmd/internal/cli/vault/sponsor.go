package vault

import (
	"context"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
)

func sponsorVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	path, err := cli.OneArg(cmd, "FILE")
	if err != nil {
		return err
	}
	budget, err := netfile.ParseAmount(cmd.String("at-most"), tempo.Decimals)
	if err != nil {
		return cli.Usagef("--at-most: %w", err)
	}
	data, name, err := cli.ReadInput(cmd, path, vault.MaxRequestSize)
	if err != nil {
		return cli.Usagef("sponsor file: %w", err)
	}
	request, err := vault.ParseRequest(data)
	if err != nil {
		return cli.WithHint(cli.Fail(cli.ExitVerify, "%s is not a sponsor file: %w", name, err),
			"vault deposit, exit and settle write such a file with --out; pass a QC file to vault settle")
	}
	return withVault(ctx, cmd, vault.NewBudget(budget), func(v *vaultClient) error {
		own := v.homeQCs()
		defer own.close()
		done, err := v.Sponsor(ctx, request, own.get)
		switch {
		case done.Deposit != nil:
			return v.printDeposit(*done.Deposit, asJSON)
		case done.Exit != nil:
			return v.printExit(*done.Exit, asJSON)
		}
		return v.printSettlement(done.Settlement, err, asJSON)
	})
}
