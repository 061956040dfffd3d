package committee

import (
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"slices"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// rotateKeyCommand proposes a committee in which this validator has another vote key.
func rotateKeyCommand() *cli.Command {
	return &cli.Command{
		Name:  "rotate",
		Usage: "replace the vote key of a running validator",
		Description: "A new key is made beside the old one, and the next committee is proposed, in which this validator votes\n" +
			"with it. Once the operators have approved it with allegro committee approve and it takes office, the validator\n" +
			"changes keys by itself and deletes the old one. Typed again before that, it proposes the same key again.",
		Flags:  slices.Concat(termFlags(), cli.HomeFlags()),
		Action: cli.WithOutput(rotateKey),
	}
}

func rotateKey(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	if role := h.Config().Node.Role; role != p2p.RoleValidator {
		return cli.Usagef("home %s is that of a peer with role %s: only a validator has a vote key", h.Dir(), role)
	}
	network, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	old, err := cli.VotePublicKey(h)
	if err != nil {
		return err
	}
	next, proofs, err := chosenCommittee(ctx, h)
	if err != nil {
		return err
	}
	committees, members := network.AllCommittees(), slices.Clone(next.Members)
	seatOf := func(members []netfile.Member, key netfile.Key) int {
		return slices.IndexFunc(members, func(m netfile.Member) bool { return m.Key == key })
	}
	i := seatOf(members, *old)
	if i < 0 && seatOf(committees[len(committees)-1].Members, *old) < 0 {
		return cli.WithHint(cli.Usagef("this validator's key %s is not in the newest committee: nothing has to be rotated", old),
			"allegro key new --kind validator makes another key once the old one was moved away")
	}
	client, err := validatorThatRuns(ctx, h) // before a key is made for nothing
	if err != nil {
		return err
	}
	client.Close()
	key, err := h.NextVoteKey()
	if err != nil {
		return cli.HomeError(err)
	}
	another := netfile.Key(key.Public().(ed25519.PublicKey))
	if i < 0 { // the proposal that was chosen has the next key already, or no seat for this validator
		if i = seatOf(members, another); i < 0 {
			return cli.Usagef("the committee that was chosen to follow has no seat for this validator")
		}
	}
	members[i].Key = another
	if network.Chain.Lane == netfile.VaultLane {
		voter, err := api.VaultKeyOf(key)
		if err != nil {
			return cli.WithCode(cli.ExitInternal, err)
		}
		members[i].NodeKey = *voter
	}
	proof := netfile.SignSeat(network.Chain.ID, members[i], key)
	next.Members = members
	proofs[members[i].Key] = hex.EncodeToString(proof)
	return propose(ctx, cmd, h, next, proofs, asJSON)
}
