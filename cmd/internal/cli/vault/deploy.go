package vault

import (
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
)

func deployVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	return withVault(ctx, cmd, nil, func(v *vaultClient) error {
		hash, err := v.Deploy(ctx)
		if err != nil {
			return err
		}
		return cli.Result(v.cmd, asJSON, v.document(v.owner, hash), "deployed the vault at %s in transaction %s", v.Address(), hash)
	})
}
