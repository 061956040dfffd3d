package committee

import (
	"context"
	"errors"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/validator"
)

func rotateKeyCommand() *cli.Command {
	return &cli.Command{
		Name:  "rotate",
		Usage: "replace the vote key of a running validator",
		Description: "Generates a second vote key, and proposes a committee in which this validator uses it. The operators approve\n" +
			"the proposal with allegro committee approve. When the new epoch starts, the validator switches keys and deletes\n" +
			"the old one. Until then, repeating the command proposes the same key again.",
		Flags: cli.HomeFlags(append(epochFlags(),
			&cli.StringFlag{Name: "signer", Usage: "use the key of the running signer at `MULTIADDR` instead of generating one"})...),
		Action: cli.WithHome(rotateKey),
	}
}

func rotateKey(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	if err := requireVoteKey(h); err != nil {
		return err
	}
	next, err := draftProposal(ctx, h)
	if err != nil {
		return err
	}
	current, err := h.VoteKey()
	if err != nil {
		return cli.HomeError(err)
	}
	err = next.RotateKey(ctx, current.Public, func() (draft.SeatSigner, error) {
		client, err := dialValidator(ctx, h) // do not generate a key that cannot be proposed
		if err != nil {
			return nil, err
		}
		client.Close()
		return nextSigner(ctx, h, current, cmd.String("signer"))
	})
	if errors.Is(err, draft.ErrNotAMember) {
		return cli.WithHint(cli.Usage(err), "move the old key away, then create a new one with allegro key new --kind validator")
	}
	if err != nil {
		return cli.HomeError(err)
	}
	return propose(ctx, cmd, h, next, asJSON)
}

// nextSigner stores and returns the next vote key: that of the signer at address or, if that is empty, a local one.
func nextSigner(ctx context.Context, h *home.Home, current *home.VoteKey, address string) (draft.SeatSigner, error) {
	if address == "" && current.Signer == "" {
		next, err := h.NextVoteKey()
		if err != nil {
			return nil, err
		}
		if address = next.Signer; address == "" {
			return validator.NewKeySigner(next.Private), nil
		}
	}
	next, err := home.SignerKey(address)
	if address == "" || err == nil && next.Public == current.Public {
		return nil, cli.Usagef("start another signer with a new key, and name it with --signer")
	}
	if err != nil {
		return nil, cli.Usagef("--signer: %w", err)
	}
	client, _, err := cli.DialSigner(ctx, h, address)
	if err != nil {
		return nil, err
	}
	return client, h.UseNextSigner(next)
}
