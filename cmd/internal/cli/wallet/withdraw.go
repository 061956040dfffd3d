package wallet

import (
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
)

// Withdraw is the action of vault withdraw. It is in this package because a withdrawal is a payment to the payer's own
// account outside the vault.
func Withdraw(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	amount, err := cli.OneArg(cmd, "AMOUNT")
	if err != nil {
		return err
	}
	if _, err := cli.FlagValues(cmd, "asset"); err != nil {
		return err
	}
	contacts, err := h.Contacts()
	if err != nil {
		return cli.Usage(err)
	}
	if h.Config().Node.Role != p2p.RoleClient {
		return cli.Usagef("%s has no funds in the vault: name a client's home with --home", cli.WithArticle(h.Config().Node.Role))
	}
	cli.NoteIfAmbiguous(cmd, amount)
	req := &api.PayRequest{To: h.Config().Client.Account.String(), Amount: amount, Asset: cmd.String("asset"), Auto: true, Payout: true}
	return cli.RunSession(ctx, cmd, func(s *cli.Session) error {
		if req.From, err = payingAccount(ctx, s, ""); err != nil {
			return err
		}
		p := paymentFlow{cmd: cmd, session: s, target: fastpay.StageFinalized, asJSON: asJSON, printer: cli.Printer{Out: cmd.Root().Writer, Contacts: contacts}, dialer: dialPeers(ctx, s.Client, nil)}
		defer p.dialer.stop()
		return p.pay(ctx, req)
	})
}
