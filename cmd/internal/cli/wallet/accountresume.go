package wallet

import (
	"context"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
)

func accountResumeCommand() *cli.Command {
	return &cli.Command{
		Name:  "resume",
		Usage: "resume payments from an account after another signer used it", ArgsUsage: "[ACCOUNT]",
		Description: "A client stops paying when it sees a payment from its account that it did not sign: another program has the key,\n" +
			"or a copy of the home is running. Two signers that pay at the same time can lock the account for up to an hour.\n" +
			"Stop the other signer permanently before you run this command. ACCOUNT defaults to the client's first account.",
		Flags:  cli.HomeFlags(),
		Action: cli.WithSession(resumeAccount),
	}
}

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
