package walletapi

import (
	"context"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

func (s *service) accounts() api.Accounts {
	doc := api.Accounts{Schema: api.AccountsSchema}
	for _, a := range s.wallet.Accounts() {
		doc.Accounts = append(doc.Accounts, netfile.Address(a))
	}
	return doc
}

// balance describes any account's money in an asset, which defaults to the network's first.
func (s *service) balance(ctx context.Context, owner common.Address, assetName string) (doc document.Balance, err error) {
	asset, err := s.server.File.AssetNamed(assetName)
	if err != nil {
		return doc, invalid(err)
	}
	funds, err := s.wallet.Balance(ctx, owner, common.Address(asset.Address))
	if err != nil {
		return doc, err
	}
	return document.BalanceOf(owner, &asset, &funds.Funds, funds.Block.Number), nil
}
