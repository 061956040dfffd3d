package main

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/urfave/cli/v3"
)

func withdrawVault(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	amount, err := takesOne(cmd, "AMOUNT")
	if err != nil {
		return err
	}
	h, err := openHome(cmd)
	if err != nil {
		return err
	}
	contacts, err := h.Contacts()
	if err != nil {
		return usage(err)
	}
	if h.Config().Node.Role != p2p.RoleClient {
		return usagef("%s has no money in the vault: name the home of a client", withArticle(h.Config().Node.Role))
	}
	req := &api.PayRequest{To: h.Config().Client.Account.String(), Amount: amount, Asset: cmd.String("asset"), Auto: true, Payout: true}
	return inOpenSession(ctx, cmd, func(s *session) error {
		p := paying{cmd: cmd, s: s, want: fastpay.StageIncluded, asJSON: asJSON, show: payments{out: cmd.Root().Writer, contacts: contacts}, met: meet(ctx, s.Client, nil)}
		defer p.met.end()
		return p.run(ctx, req)
	})
}
