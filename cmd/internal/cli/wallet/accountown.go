package wallet

import (
	"context"
	"slices"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/ethereum/go-ethereum/common"
)

// ownAccount resolves an address or contact name, and checks that the peer uses that account. It returns "" for "",
// which requests interpret as the peer's first account.
func ownAccount(ctx context.Context, s *cli.Session, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	contacts, err := s.Home.Contacts()
	if err != nil {
		return "", cli.Usage(err)
	}
	account, err := contacts.Resolve(text)
	if err != nil {
		return "", cli.Usage(err)
	}
	// Check here, because an older peer ignores the account in a request and uses its first one.
	var own api.Accounts
	if err := s.Get(ctx, api.RouteAccounts, "", nil, &own); err != nil {
		return "", err
	}
	if !slices.Contains(own.Accounts, netfile.Address(account)) {
		return "", cli.WithHint(cli.Usagef("this peer does not use the account %s", account),
			"allegro account show"+cli.HomeArg(s.Home.Dir())+" lists the home's accounts; set client.all_accounts = true to use all of them")
	}
	return account.Hex(), nil
}

// activateAccount makes the home's running peer use a newly added account.
func activateAccount(ctx context.Context, cmd *cli.Command, h *home.Home, account common.Address) {
	peer := cli.DialNow(ctx, h)
	if peer == nil {
		return // the peer loads the account when it starts
	}
	defer peer.Close()
	if err := peer.Post(ctx, api.RouteAccounts, "", api.UseAccount{Account: netfile.Address(account)}, new(api.Accounts)); err != nil {
		cli.Note(cmd, "restart the peer to make it use the account: %v", err)
	}
}
