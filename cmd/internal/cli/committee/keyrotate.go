package committee

import (
	"context"
	"crypto/ed25519"
	"errors"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/home"
)

func rotateKeyCommand() *cli.Command {
	return &cli.Command{
		Name:  "rotate",
		Usage: "replace the vote key of a running validator",
		Description: "Generates a second vote key, and proposes a committee in which this validator uses it. The operators approve\n" +
			"the proposal with allegro committee approve. When the new epoch starts, the validator switches keys and deletes\n" +
			"the old one. Until then, repeating the command proposes the same key again.",
		Flags:  cli.HomeFlags(epochFlags()...),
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
	err = next.RotateKey(current, func() (ed25519.PrivateKey, error) {
		client, err := dialValidator(ctx, h) // do not generate a key that cannot be proposed
		if err != nil {
			return nil, err
		}
		client.Close()
		return h.NextVoteKey()
	})
	if errors.Is(err, draft.ErrNotAMember) {
		return cli.WithHint(cli.Usage(err), "move the old key away, then create a new one with allegro key new --kind validator")
	}
	if err != nil {
		return cli.HomeError(err)
	}
	return propose(ctx, cmd, h, next, asJSON)
}
