package committee

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/cmd/internal/format"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func showCommitteeCommand() *cli.Command {
	return &cli.Command{
		Name:   "show",
		Usage:  "show the committee in office, and whom the running peer reaches",
		Flags:  cli.HomeFlags(),
		Action: cli.WithHome(showCommittee),
	}
}

func showCommittee(ctx context.Context, cmd *cli.Command, h *home.Home, asJSON bool) error {
	doc, err := committeeOf(ctx, h)
	if err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	w := cmd.Root().Writer
	fmt.Fprintf(w, "committee %s\n  epoch %s, in office from %s until %s of chain time\n  a payment needs %d of %d\n",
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
	return showSuccession(ctx, w, h)
}

// showSuccession says who is to follow the newest committee, if the running peer knows.
func showSuccession(ctx context.Context, w io.Writer, h *home.Home) error {
	client, err := cli.DialRunning(ctx, h)
	if client == nil || err != nil {
		return err
	}
	defer client.Close()
	var doc api.Succession
	if err := client.Get(ctx, api.RouteSuccession, "", nil, &doc); err != nil {
		return cli.APIError(err)
	}
	if doc.Start != nil {
		fmt.Fprintf(w, "another committee takes office at %s\n", format.Date(*doc.Start))
	}
	if len(doc.Proposals) == 0 {
		return nil
	}
	network, err := h.Network()
	if err != nil {
		return cli.Usage(err)
	}
	committees := network.AllCommittees()
	for i := range doc.Proposals {
		printProposal(w, &doc.Proposals[i], committees[len(committees)-1])
	}
	return nil
}

// committeeOf asks the running peer of a home, or reads its network file.
func committeeOf(ctx context.Context, h *home.Home) (*document.Committee, error) {
	client, err := cli.DialRunning(ctx, h)
	if err != nil {
		return nil, err
	}
	if client != nil {
		defer client.Close()
		var doc document.Committee
		if err := client.Get(ctx, api.RouteCommittee, "", nil, &doc); err != nil {
			return nil, cli.APIError(err)
		}
		return &doc, nil
	}
	file, err := h.Network()
	if err != nil {
		return nil, cli.Usage(err)
	}
	rules, err := file.Rules()
	if err != nil {
		return nil, cli.Usage(err)
	}
	doc := document.CommitteeOf(file, rules.CommitteeAt(uint64(time.Now().Unix())))
	return &doc, nil
}
