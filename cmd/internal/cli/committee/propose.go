package committee

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

// gathering is how long operators get to approve a proposal if nobody says otherwise.
const gathering = time.Hour

// termLength is how long a committee may stay if no other one is chosen.
const termLength = 365 * 24 * time.Hour

// memberFlags change the members of a committee.
func memberFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "add", Usage: "add the validator that `ID.json` describes; can be repeated"},
		&cli.StringSliceFlag{Name: "remove", Usage: "remove the member `NAME`; can be repeated"},
		&cli.StringSliceFlag{Name: "replace", Usage: "replace a member by another, with its weight: `NAME=ID.json`; can be repeated"},
		&cli.StringSliceFlag{Name: "weight", Usage: "give a member a weight: `NAME=W`; can be repeated"},
	}
}

// gasFlags change what the payments of a committee offer for their place on the chain.
func gasFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "tip", Usage: "let payments offer `ATTODOLLARS` per gas above the base fee: those that offer less come later", DefaultText: "as before"},
		&cli.Uint64Flag{Name: "gas-limit", Usage: "let payments use `GAS` at most", DefaultText: "as before"},
	}
}

// setTerms applies the fee and gas flags to a committee of a network.
func setTerms(cmd *cli.Command, network *netfile.File, c *netfile.Committee) error {
	if err := setFees(cmd, network, c); err != nil {
		return err
	}
	if cmd.IsSet("tip") {
		if err := c.TipPerGas.UnmarshalText([]byte(cmd.String("tip"))); err != nil {
			return cli.Usagef("--tip: %w", err)
		}
	}
	if cmd.IsSet("gas-limit") {
		c.GasLimit = cmd.Uint64("gas-limit")
	}
	return nil
}

// termFlags say when a proposed committee is in office.
func termFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "start", Usage: "take office at `TIME`: RFC 3339, Unix seconds or now+DURATION", DefaultText: "the network's max_life and an hour from now"},
		&cli.DurationFlag{Name: "length", Usage: "end after `DURATION` if no other committee was chosen by then", Value: termLength},
	}
}

// proposeCommitteeCommand proposes the next committee.
func proposeCommitteeCommand() *cli.Command {
	return &cli.Command{
		Name:  "propose",
		Usage: "propose the next committee, for its operators to approve",
		Description: "Its members are those of the newest committee with what the flags change. ID.json is what allegro init\n" +
			"or allegro id prints on the new member's machine with -o json. The validator of this home proposes it and has to\n" +
			"run. Each operator looks at it with allegro committee show and approves it with allegro committee approve.\n\n" +
			"Members that weigh a quorum have to approve it the network's max_life before --start at the latest. Nobody\n" +
			"is restarted, and payments go on.",
		Flags:                     slices.Concat(memberFlags(), feeFlags("as before"), gasFlags(), termFlags(), cli.HomeFlags()),
		DisableSliceFlagSeparator: true, // a file's name may have a comma
		Action:                    cli.WithOutput(proposeCommittee),
	}
}

func proposeCommittee(ctx context.Context, cmd *cli.Command, asJSON bool) error {
	h, err := cli.OpenHome(cmd)
	if err != nil {
		return err
	}
	network, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	if network.Chain.Lane == netfile.VaultLane && (cmd.IsSet("tip") || cmd.IsSet("gas-limit")) {
		return cli.Usagef("payments in a vault have no gas of their own, since whoever settles them names it: leave out --tip and --gas-limit")
	}
	next, kept, err := chosenCommittee(ctx, h)
	if err != nil {
		return err
	}
	members, proofs, err := nextMembers(cmd, next.Members, network.Chain.Lane)
	if err != nil {
		return err
	}
	maps.Copy(proofs, kept)
	next.Members = members
	if err := setTerms(cmd, network, &next); err != nil {
		return err
	}
	return propose(ctx, cmd, h, next, proofs, asJSON)
}

// chosenCommittee is what a proposal changes: the committee that was chosen to follow the newest one, with the
// proofs of its new members, or else the newest one. A proposal takes the place of one that was chosen, whose
// changes would be lost if it did not have them. Where no validator runs that could tell, nothing can be proposed
// either, and it is the newest.
func chosenCommittee(ctx context.Context, h *home.Home) (netfile.Committee, map[netfile.Key]string, error) {
	network, err := h.Network()
	if err != nil {
		return netfile.Committee{}, nil, cli.Usage(err)
	}
	committees, proofs := network.AllCommittees(), make(map[netfile.Key]string)
	newest := committees[len(committees)-1]
	client, err := cli.DialRunning(ctx, h)
	if client == nil || err != nil {
		return newest, proofs, err
	}
	defer client.Close()
	var doc api.Succession
	if err := client.Get(ctx, api.RouteSuccession, "", nil, &doc); err != nil {
		return newest, nil, cli.APIError(err)
	}
	at := slices.IndexFunc(doc.Proposals, func(p api.Proposal) bool { return p.Chosen })
	if at < 0 {
		return newest, proofs, nil
	}
	chosen := &doc.Proposals[at]
	if newest.GasLimit, err = strconv.ParseUint(chosen.GasLimit, 10, 64); err == nil {
		err = newest.TipPerGas.UnmarshalText([]byte(chosen.TipPerGas))
	}
	if err != nil {
		return newest, nil, cli.Fail(cli.ExitInternal, "the peer tells no gas of proposal %s: %w", chosen.Hash, err)
	}
	newest.Fee, newest.Surcharge, newest.Members = chosen.Fee, chosen.Surcharge, nil
	for _, s := range chosen.Members {
		newest.Members = append(newest.Members, netfile.Member{
			Name: s.Name, Key: s.Key, Weight: s.Weight, NodeKey: s.NodeKey, Sponsor: s.Sponsor, Addresses: s.Addresses,
		})
		if s.Proof != nil {
			proofs[s.Key] = *s.Proof
		}
	}
	return newest, proofs, nil
}

// propose has the running validator of a home propose a committee, whose term the flags say.
func propose(ctx context.Context, cmd *cli.Command, h *home.Home, next netfile.Committee, proofs map[netfile.Key]string, asJSON bool) error {
	network, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	now, life := time.Now(), time.Duration(network.Limits.MaxLifeSeconds)*time.Second
	start := uint64(now.Add(life + gathering).Unix())
	if text := cmd.String("start"); text != "" {
		if start, err = ParseTime(text, now); err != nil {
			return cli.Usagef("--start: %w", err)
		}
	}
	if soonest := uint64(now.Add(life).Unix()); start <= soonest {
		return cli.Usagef("--start is %s, but a committee is chosen the network's max_life, %s, before it takes office: "+
			"leave --start out, or let it start so long after %s that its operators can approve it before",
			format.Time(start), life, format.Time(soonest))
	}
	length := cmd.Duration("length")
	if length <= life || length > maxEpoch {
		return cli.Usagef("--length %s: want more than the network's max_life, %s, and at most %s", length, life, maxEpoch)
	}
	req := api.ProposeRequest{Start: start, End: start + uint64(length/time.Second), GasLimit: next.GasLimit, TipPerGas: next.TipPerGas, Fee: next.Fee, Surcharge: next.Surcharge}
	for _, m := range next.Members {
		seat := api.Seat{Name: m.Name, Key: m.Key, Weight: m.Weight, NodeKey: m.NodeKey, Sponsor: m.Sponsor, Addresses: append([]string{}, m.Addresses...)}
		if proof, ok := proofs[m.Key]; ok {
			seat.Proof = &proof
		}
		req.Members = append(req.Members, seat)
	}
	client, err := validatorThatRuns(ctx, h)
	if err != nil {
		return err
	}
	defer client.Close()
	var doc api.Proposal
	if err := client.Post(ctx, api.RouteProposals, "", &req, &doc); err != nil {
		return cli.APIError(err)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	committees := network.AllCommittees()
	printProposal(cmd.Root().Writer, &doc, committees[len(committees)-1])
	// Not by note, which would name this home.
	fmt.Fprintf(cmd.Root().ErrWriter, "note: each operator approves it on his own host until %s: allegro committee approve %s\n", format.Time(start-network.Limits.MaxLifeSeconds), doc.Hash)
	return nil
}

// validatorThatRuns is the running validator of a home, which a command needs.
func validatorThatRuns(ctx context.Context, h *home.Home) (*api.Client, error) {
	if role := h.Config().Node.Role; role != p2p.RoleValidator {
		return nil, cli.Usagef("home %s is that of a peer with role %s, and only validators choose the next committee: name the home of one with --home", h.Dir(), role)
	}
	client, err := cli.DialRunning(ctx, h)
	if err == nil && client == nil {
		err = cli.WithHint(cli.Fail(cli.ExitUnreachable, "the validator of %s does not run", h.Dir()), "start it: "+cli.RunHint(h))
	}
	return client, err
}

// printProposal describes a proposal for people who are to approve it.
func printProposal(w io.Writer, p *api.Proposal, before netfile.Committee) {
	state := fmt.Sprintf("approved by %s: %d of %d that are needed", orNobody(p.ApprovedBy), p.Weight, p.Threshold)
	if p.Chosen {
		state = "chosen"
	}
	fmt.Fprintf(w, "proposal %s\n  by %s: epoch %s, in office from %s\n", p.Hash, format.Printable(p.Proposer), p.Epoch, format.Date(p.Start))
	fmt.Fprintf(w, "  %s\n", format.Printable(state))
	for _, text := range changesOf(p, before) {
		fmt.Fprintf(w, "  %s\n", format.Printable(text))
	}
	fmt.Fprintf(w, "  %s\n", needs(p))
}

// needs says how much of a proposed committee a payment needs.
func needs(p *api.Proposal) string {
	var total uint64
	var weights []uint64
	for _, m := range p.Members {
		total += m.Weight
		weights = append(weights, m.Weight)
	}
	quorum := fastpay.QuorumOf(total)
	return fmt.Sprintf("a payment will need %d of %d: %s", quorum, total, whoMayMiss(MayMiss(weights, total-quorum)))
}

func orNobody(names []string) string {
	if len(names) == 0 {
		return "nobody yet"
	}
	return strings.Join(names, ", ")
}

// changesOf says in what a proposed committee differs from the one before.
func changesOf(p *api.Proposal, before netfile.Committee) []string {
	var out []string
	left := make(map[string]netfile.Member)
	for _, m := range before.Members {
		left[m.Name] = m
	}
	for _, m := range p.Members {
		old, known := left[m.Name]
		delete(left, m.Name)
		switch {
		case !known:
			out = append(out, fmt.Sprintf("new: %s, weight %d, vote key %s, sponsor %s, at %s", m.Name, m.Weight, m.Key, m.Sponsor, orNobody(m.Addresses)))
		case old.Sponsor != m.Sponsor:
			out = append(out, fmt.Sprintf("%s has another sponsor, %s, and vote key %s", m.Name, m.Sponsor, m.Key))
		case old.Key != m.Key:
			out = append(out, fmt.Sprintf("%s has another vote key, %s", m.Name, m.Key))
		case old.Weight != m.Weight:
			out = append(out, fmt.Sprintf("%s weighs %d instead of %d", m.Name, m.Weight, old.Weight))
		}
	}
	for _, m := range before.Members {
		if _, gone := left[m.Name]; gone {
			out = append(out, m.Name+" leaves")
		}
	}
	if len(out) == 0 {
		out = append(out, "the members stay as they are")
	}
	gas := before.Gas()
	if limit, tip := strconv.FormatUint(gas.Limit, 10), gas.Tip.Dec(); limit != p.GasLimit || tip != p.TipPerGas {
		out = append(out, fmt.Sprintf("payments use %s gas at most instead of %s and offer a tip of %s attodollars per gas instead of %s", p.GasLimit, limit, p.TipPerGas, tip))
	}
	if p.Fee != before.Fee || p.Surcharge != before.Surcharge {
		out = append(out, fmt.Sprintf("the fee becomes %s; it was %s and %s units", feeText(p.Fee.String(), p.Surcharge.String(), nil, nil), before.Fee, before.Surcharge))
	}
	return out
}

// approveCommitteeCommand stands by a proposal.
func approveCommitteeCommand() *cli.Command {
	return &cli.Command{
		Name:  "approve",
		Usage: "approve a proposed committee", ArgsUsage: "PROPOSAL",
		Description: "Look at it first: allegro committee show. The running validator of this home sends a payment of the least\n" +
			"amount from its sponsor's account, with the proposal as memo: the chain settles what is chosen. The last approval\n" +
			"counts, so that you can change your mind until another committee was chosen.",
		Flags: cli.HomeFlags(),
		Action: cli.WithOutput(func(ctx context.Context, cmd *cli.Command, asJSON bool) error {
			hash, err := cli.OneArg(cmd, "PROPOSAL")
			if err != nil {
				return err
			}
			h, err := cli.OpenHome(cmd)
			if err != nil {
				return err
			}
			client, err := validatorThatRuns(ctx, h)
			if err != nil {
				return err
			}
			defer client.Close()
			var doc api.Approved
			if err := client.Post(ctx, api.RouteApprove, hash, nil, &doc); err != nil {
				return cli.APIError(err)
			}
			return cli.Result(cmd, asJSON, &doc, "approved %s\n  by transaction %s, which counts once it is final: allegro committee show%s", doc.Proposal, doc.Transaction, cli.HomeArg(h.Dir()))
		}),
	}
}

// exportCommitteeCommand writes a network file for who begins today.
func exportCommitteeCommand() *cli.Command {
	return &cli.Command{
		Name:  "export",
		Usage: "write the network file with all committees that have followed, for somebody who begins with it",
		Description: "Peers learn by themselves who has followed. Who verifies without a peer, or begins years later, takes this\n" +
			"file: it has the signatures that lead from one committee to the next.",
		Flags: cli.HomeFlags(cli.NewFileFlag()),
		Action: cli.WithOutput(func(_ context.Context, cmd *cli.Command, asJSON bool) error {
			h, err := cli.OpenHome(cmd)
			if err != nil {
				return err
			}
			network, err := h.Network()
			if err != nil {
				return cli.Usage(err)
			}
			data, err := network.Encode()
			if err != nil {
				return cli.Usage(err)
			}
			out := cmd.String("out")
			if out == "" {
				return cli.Usagef("committee export wants to know where to: name a new file with --out")
			}
			if err := cli.WriteNew(out, data); err != nil {
				return err
			}
			committees := network.AllCommittees()
			last := strconv.FormatUint(committees[len(committees)-1].Epoch, 10)
			return cli.Result(cmd, asJSON, exportDocument{"allegro.committee_export/v1", out, network.Digest().Hex(), last}, "wrote %s, with committees up to epoch %s", format.Printable(out), last)
		}),
	}
}

// exportDocument says what was written.
type exportDocument struct {
	Schema string `json:"schema"`
	File   string `json:"file"`
	Digest string `json:"digest"` // of the network, which successions do not change
	Epoch  string `json:"epoch"`  // of the newest committee
}
