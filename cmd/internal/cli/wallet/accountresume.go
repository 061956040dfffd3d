package wallet

import (
	"context"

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
	name, err := cli.OptionalArg(cmd, "ACCOUNT")
	if err != nil {
		return err
	}
	account, err := ownAccount(ctx, s, name)
	if err != nil {
		return err
	}
	var doc api.Resumed
	if err := s.Post(ctx, api.RouteResume, "", api.ResumeRequest{Account: account}, &doc); err != nil {
		return err
	}
	if doc.TxID == nil {
		return cli.Result(cmd, asJSON, doc, "this peer pays from %s", doc.Account)
	}
	return cli.Result(cmd, asJSON, doc, "this peer pays from %s again; payment %s was signed elsewhere", doc.Account, *doc.TxID)
}
