package wallet

import (
	"context"
	"fmt"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
)

func accountResumeCommand() *cli.Command {
	return &cli.Command{
		Name:  "resume",
		Usage: "pay from the account again after somebody else did", ArgsUsage: "[ACCOUNT]",
		Description: "A client stops paying when its account has signed a payment that the client did not make: another program has\n" +
			"the key, or a copy of the home runs. Two that sign at the same moment lock the account, for an hour at worst.\n" +
			"Stop the other one for good before you say this. ACCOUNT is one that the client uses, by default the first.",
		Flags:  cli.HomeFlags(),
		Action: cli.WithSession(resumeAccount),
	}
}

// resumeAccount is the action of account resume.
func resumeAccount(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	if cmd.Args().Len() > 1 {
		return cli.Usagef("account resume wants one ACCOUNT or none: it got %d arguments", cmd.Args().Len())
	}
	account, err := ownAccount(ctx, s, cmd.Args().First())
	if err != nil {
		return err
	}
	var doc api.Resumed
	if err := s.Post(ctx, api.RouteResume, "", api.ResumeRequest{Account: account}, &doc); err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	text := fmt.Sprintf("this peer pays from %s\n", doc.Account)
	if doc.TxID != nil {
		text = fmt.Sprintf("this peer pays from %s again; %s was somebody else's\n", doc.Account, *doc.TxID)
	}
	_, err = fmt.Fprint(cmd.Root().Writer, text)
	return err
}
