package committee

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// epochFlags returns the flags that set the epoch of a proposed committee.
func epochFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "start", Usage: "start `TIME` of the new epoch: RFC 3339, Unix seconds or now+DURATION", DefaultText: "the network's max_life plus one hour from now"},
		&cli.DurationFlag{Name: "length", Usage: "`DURATION` of the new epoch, unless another committee replaces it earlier", Value: 365 * 24 * time.Hour},
	}
}

func proposeCommand() *cli.Command {
	return &cli.Command{
		Name:  "propose",
		Usage: "propose the next committee to the validators' operators",
		Description: "The proposal is a copy of the newest committee, changed by the flags. ID.json is the output of allegro init\n" +
			"or allegro id with -o json on the new validator's host. This home's validator sends the proposal and must be\n" +
			"running. Each operator reviews it with allegro committee show and approves it with allegro committee approve.\n\n" +
			"A quorum of validators must approve it at least the network's max_life before --start. No peer has to\n" +
			"restart, and payments continue.",
		Flags:                     slices.Concat(memberFlags(), priceFlags("unchanged"), epochFlags(), cli.HomeFlags(approverFlag())),
		DisableSliceFlagSeparator: true, // a file name may contain a comma
		Action: cli.WithHome(func(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
			next, err := draftProposal(ctx, h)
			if err != nil {
				return err
			}
			if next.Network.Chain.Lane == netfile.VaultLane && (cmd.IsSet("tip") || cmd.IsSet("gas-limit")) {
				return cli.Usagef("--tip and --gas-limit do not apply to a vault: the account that settles a payment chooses its gas")
			}
			if err := applyFlags(cmd, next); err != nil {
				return err
			}
			return propose(ctx, cmd, h, next, asJSON)
		}),
	}
}

// draftProposal starts a draft from the home's network file and the proposals that its peer has received. If the peer is not
// running, the flags can still be checked against the draft before propose fails.
func draftProposal(ctx context.Context, h *home.Home) (*draft.Draft, error) {
	network, err := h.Network()
	if err != nil {
		return nil, cli.Usage(err)
	}
	var succession api.Succession
	if _, err := getIfRunning(ctx, h, api.RouteSuccession, &succession); err != nil {
		return nil, err
	}
	next, err := draft.ForProposal(network, succession.Proposals)
	if err != nil {
		return nil, cli.WithCode(cli.ExitInternal, err)
	}
	return next, nil
}

// propose submits a draft through the home's running validator, for the epoch that epochFlags describe.
func propose(ctx context.Context, cmd *cli.Command, h *home.Home, next *draft.Draft, asJSON bool) error {
	now := time.Now()
	start, err := startFlag(cmd, now)
	if err != nil {
		return err
	}
	req, err := next.Proposal(start, cmd.Duration("length"), now)
	if err != nil {
		return cli.Usage(err)
	}
	client, err := dialValidator(ctx, h)
	if err != nil {
		return err
	}
	defer client.Close()
	var doc api.Proposal
	if err := client.Post(ctx, api.RouteProposals, "", req, &doc); err != nil {
		return cli.APIError(err)
	}
	draft.Review(&doc, draft.Newest(next.Network))
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	printProposal(cmd.Root().Writer, &doc)
	// cli.Note would add this home's path, but each operator has a different one.
	fmt.Fprintf(cmd.Root().ErrWriter, "note: before %s, each operator runs this on their own host: allegro committee approve %s\n",
		format.Time(req.Start-next.Network.Limits.MaxLifeSeconds), doc.Hash)
	return nil
}

// dialValidator connects to the home's peer, which must be a running validator.
func dialValidator(ctx context.Context, h *home.Home) (*api.Client, error) {
	if role := h.Config().Node.Role; role != p2p.RoleValidator {
		return nil, cli.Usagef("home %s belongs to %s, and only validators choose the next committee: name a validator's home with --home", h.Dir(), cli.WithArticle(role))
	}
	client, err := cli.DialRunning(ctx, h)
	if err == nil && client == nil {
		err = cli.WithHint(cli.Fail(cli.ExitUnreachable, "the validator in %s is not running", h.Dir()), "start it: "+cli.RunHint(h))
	}
	return client, err
}
