package main

import (
	"context"

	"github.com/urfave/cli/v3"
)

func deployVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	if err := takesNothing(cmd); err != nil {
		return err
	}
	return inVault(ctx, cmd, nil, func(v *vaultClient) error {
		hash, err := v.Deploy(ctx)
		if err != nil {
			return err
		}
		return v.print(asJSON, v.document(v.owner, hash), "the vault is at %s, by transaction %s", v.Address(), hash)
	})
}
