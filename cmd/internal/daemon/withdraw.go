package daemon

import (
	"cmp"
	"context"
	"strings"

	"github.com/allegro-p2p/allegro/client/vault"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// resolveAll replaces the amount "all" of a payout by the largest amount that leaves room for the network's fee.
func (d *Daemon) resolveAll(ctx context.Context, req *api.PayRequest) error {
	if !req.Payout || !strings.EqualFold(req.Amount, "all") {
		return nil
	}
	from, err := d.ownAccount("from", req.From)
	if err != nil {
		return err
	}
	asset, err := d.asset(req.Asset)
	if err != nil {
		return err
	}
	amount, err := vault.Withdrawable(ctx, d.client, d.peer.Rules, cmp.Or(from, d.client.Address()), common.Address(asset.Address))
	req.Amount = netfile.FormatAmount(amount, asset.Decimals)
	return err
}
