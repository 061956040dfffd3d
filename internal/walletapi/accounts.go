package walletapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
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

func (h *httpAPI) listAccounts(context.Context, *http.Request) (any, error) { return h.accounts(), nil }

// postAccount creates an account. It is on disk and in use before the caller sees it.
func (h *httpAPI) postAccount(_ context.Context, r *http.Request) (any, error) {
	if err := httpkit.ReadWithoutNulls(r, &struct{}{}); err != nil {
		return nil, err
	}
	address, err := h.wallet.NewAccount()
	return api.Account{Schema: api.AccountSchema, Address: netfile.Address(address), InUse: true}, err
}

func (h *httpAPI) showBalance(ctx context.Context, r *http.Request) (any, error) {
	q := r.URL.Query()
	owner, err := optionalAddress("account", document.OrNull(q.Get("account")))
	if err != nil {
		return nil, err
	}
	return h.balance(ctx, cmp.Or(owner, h.wallet.Address()), q.Get("asset"))
}
