package committee

import (
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/draft"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func showCommand() *cli.Command {
	return &cli.Command{
		Name:   "show",
		Usage:  "show the active committee, proposals, and which validators the peer reaches",
		Flags:  cli.HomeFlags(),
		Action: cli.WithHome(showCommittee),
	}
}

func showCommittee(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	doc, err := activeCommittee(ctx, h)
	if err != nil {
		return err
	}
	next, err := reviewSuccession(ctx, h)
	if err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, struct {
			*document.Committee
			NextStart *string        `json:"next_start,omitempty"`
			Proposals []api.Proposal `json:"proposals,omitempty"`
		}{doc, next.Start, next.Proposals})
	}
	w := cmd.Root().Writer
	fmt.Fprintf(w, "committee %s\n  epoch %s, active from %s until %s (chain time)\n  a payment needs %d of %d\n",
		doc.ID, doc.Epoch, format.Date(doc.Start), format.Date(doc.End), doc.Threshold, doc.Total)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "  #\tNAME\tWEIGHT\tREACHED\tHEIGHT\tVOTE KEY\tPROBLEM\n")
	for _, m := range doc.Members {
		reached, height := "–", "–"
		if m.Reached != nil {
			reached = map[bool]string{true: "yes", false: "NO"}[*m.Reached]
		}
		if m.Head != nil {
			height = m.Head.Height
		}
		fmt.Fprintf(t, "  %d\t%s\t%d\t%s\t%s\t%s…\t%s\n", m.Index, m.Name, m.Weight, reached, height, m.Key[:10], format.Printable(format.Or(m.Problem, "")))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	if next.Start != nil {
		fmt.Fprintf(w, "the next committee starts at %s\n", format.Date(*next.Start))
	}
	for i := range next.Proposals {
		printProposal(w, &next.Proposals[i])
	}
	return nil
}

// reviewSuccession returns the proposals for the next committee, or none if the home's peer is not running.
func reviewSuccession(ctx context.Context, h *home.Home) (doc api.Succession, err error) {
	if _, err := getIfRunning(ctx, h, api.RouteSuccession, &doc); err != nil || len(doc.Proposals) == 0 {
		return doc, err
	}
	network, err := h.Network()
	if err != nil {
		return doc, cli.Usage(err)
	}
	for i := range doc.Proposals {
		draft.Review(&doc.Proposals[i], draft.Newest(network))
	}
	return doc, nil
}

// activeCommittee returns the active committee from the home's peer, or from its network file if the peer is not running.
func activeCommittee(ctx context.Context, h *home.Home) (*document.Committee, error) {
	doc := new(document.Committee)
	if running, err := getIfRunning(ctx, h, api.RouteCommittee, doc); running || err != nil {
		return doc, err
	}
	file, err := h.Network()
	if err != nil {
		return nil, cli.Usage(err)
	}
	rules, err := file.Rules()
	if err != nil {
		return nil, cli.Usage(err)
	}
	return new(document.CommitteeOf(file, rules.CommitteeAt(uint64(time.Now().Unix())))), nil
}

// getIfRunning reads a route from the home's peer. It does not start a peer, and leaves doc unchanged if none is running.
func getIfRunning(ctx context.Context, h *home.Home, route string, doc any) (running bool, err error) {
	client, err := cli.DialRunning(ctx, h)
	if client == nil || err != nil {
		return false, err
	}
	defer client.Close()
	return true, cli.APIError(client.Get(ctx, route, "", nil, doc))
}
