package wallet

import (
	"context"
	"errors"
	"slices"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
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
			"allegro account show"+cli.HomeArg(s.Home.Dir())+" lists the home's accounts; set client.all_accounts = true and restart the peer to use all of them")
	}
	return account.Hex(), nil
}

// payingAccount is like ownAccount. For "" it returns client.account if that has changed since the peer started, because
// the other commands already refer to that account.
func payingAccount(ctx context.Context, s *cli.Session, text string) (string, error) {
	if cfg := s.Home.Config(); text == "" && cfg.Node.Role == p2p.RoleClient && !s.Temporary() {
		var self api.Self
		if err := s.Get(ctx, api.RouteSelf, "", nil, &self); err != nil {
			return "", err
		}
		if self.Account != nil && *self.Account != cfg.Client.Account {
			text = cfg.Client.Account.String()
		}
	}
	return ownAccount(ctx, s, text)
}

// activationBatch is the number of accounts in one request to the peer, whose size is limited.
const activationBatch = 1_000

// activateAccounts makes the home's running peer use newly added accounts.
func activateAccounts(ctx context.Context, h *home.Home, accounts []netfile.Address, configured bool) error {
	peer, err := cli.DialRunning(ctx, h)
	if peer == nil {
		return err // if none is running, the peer loads the accounts when it starts
	}
	defer peer.Close()
	for batch := range slices.Chunk(accounts, activationBatch) {
		var used api.Accounts
		if err := peer.Post(ctx, api.RouteAccounts, "", api.UseAccount{Account: batch[0], More: batch[1:], Configured: configured}, &used); err != nil {
			return err
		}
		if !slices.Contains(used.Accounts, batch[len(batch)-1]) {
			return errors.New("it runs an older version")
		}
	}
	return nil
}
