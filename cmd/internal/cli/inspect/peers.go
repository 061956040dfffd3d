package inspect

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func PeersCommand() *cli.Command {
	leaf := func(name, usage, args string, action func(context.Context, *cli.Command, *cli.Session, bool) error, flags ...cli.Flag) *cli.Command {
		return &cli.Command{
			Name: name, Usage: usage, ArgsUsage: args, Flags: cli.HomeFlags(flags...),
			Action: cli.WithSession(action),
		}
	}
	column := func(name, usage string) cli.Flag { return &cli.BoolFlag{Name: name, Usage: usage} }
	return &cli.Command{
		Name:        "peers",
		Usage:       "inspect and manage connections to other peers",
		Description: "PEER is a peer id, or the name of a validator in network.toml.",
		Commands: []*cli.Command{
			leaf("ls", "list known peers, with the reason why any is disconnected", "", listPeers,
				column("latency", "measure round-trip times now"),
				column("transport", "show each connection's direction, transport and start time"),
				column("topics", "show each peer's topics; * marks those where it is in the mesh")),
			leaf("info", "show details of one peer", "PEER", showPeer),
			leaf("connect", "dial a peer once", "MULTIADDR", connectPeer),
			leaf("disconnect", "close the connections to a peer; validators and peers in p2p.peers are dialed again", "PEER", disconnectPeer),
			leaf("ping", "measure one round trip to a connected peer", "PEER", pingPeer),
		},
	}
}

func listPeers(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	query := url.Values{}
	if cmd.Bool("latency") {
		query.Set("measure", "true")
	}
	var doc document.Peers
	if err := s.Get(ctx, api.RoutePeers, "", query, &doc); err != nil {
		return err
	}
	var topics document.Topics
	if cmd.Bool("topics") && !asJSON {
		if err := s.Get(ctx, api.RouteTopics, "", nil, &topics); err != nil {
			return err
		}
	}
	return printPeers(cmd, &doc, topics.Topics, asJSON)
}

// printPeers prints a table of peers, with the columns that the flags select.
func printPeers(cmd *cli.Command, doc *document.Peers, topics []document.Topic, asJSON bool) error {
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, doc)
	}
	rows := [][]string{{"NAME", "ROLE", "STATE"}}
	for _, p := range doc.Peers {
		rows = append(rows, []string{format.Or(p.Name, "–"), format.Or(p.Role, "–"), p.State})
	}
	add := func(heading string, cell func(p *document.Peer) string) {
		rows[0] = append(rows[0], heading)
		for i := range doc.Peers {
			rows[i+1] = append(rows[i+1], cell(&doc.Peers[i]))
		}
	}
	if cmd.Bool("transport") {
		add("DIRECTION", func(p *document.Peer) string { return format.Or(p.Direction, "–") })
		add("TRANSPORT", func(p *document.Peer) string { return format.Or(p.Transport, "–") })
		add("SINCE", func(p *document.Peer) string { return format.Clock(p.SinceMicros) })
	}
	add("ROUND TRIP", func(p *document.Peer) string {
		if p.LatencyMicros == nil {
			return "–"
		}
		return format.MicrosAsMillis(p.LatencyMicros)
	})
	if cmd.Bool("topics") {
		add("TOPICS", func(p *document.Peer) string { return topicsOf(p.PeerID, topics) })
	}
	add("PEER ID", func(p *document.Peer) string { return p.PeerID })
	add("ADDRESS OR PROBLEM", func(p *document.Peer) string { return format.Printable(format.Or(p.Problem, format.Or(p.Address, ""))) })
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintf(t, "%s\n", strings.Join(row, "\t"))
	}
	return t.Flush()
}

// topicsOf lists the topics that a peer subscribes to.
func topicsOf(id string, topics []document.Topic) string {
	is := func(p document.PeerName) bool { return p.PeerID == id }
	var kinds []string
	for _, t := range topics {
		switch {
		case slices.ContainsFunc(t.Mesh, is):
			kinds = append(kinds, t.Kind+"*")
		case slices.ContainsFunc(t.Peers, is):
			kinds = append(kinds, t.Kind)
		}
	}
	return cmp.Or(strings.Join(kinds, " "), "–")
}
