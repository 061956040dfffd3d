package inspect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func PubsubCommand() *cli.Command {
	return &cli.Command{
		Name:  "pubsub",
		Usage: "inspect gossipsub topics, peers and messages",
		Commands: []*cli.Command{
			{
				Name: "topics", Usage: "list the joined topics with their peers and mesh", Flags: cli.HomeFlags(),
				Action: show(api.RouteTopics, printTopics),
			},
			{
				Name: "peers", Usage: "list the peers of a topic", ArgsUsage: "TOPIC", Flags: cli.HomeFlags(),
				Description: "TOPIC is a topic's name, or its kind: tx, cert, head or evidence.",
				Action:      cli.WithSession(listTopicPeers),
			},
			{
				Name: "mesh", Usage: "show which peers are in each topic's mesh", Flags: cli.HomeFlags(),
				Description: "Prints one row per peer and one column per topic. mesh: the peer receives each message immediately. yes:\n" +
					"it subscribes and receives message announcements. –: it does not subscribe.",
				Action: show(api.RouteTopics, printMesh),
			},
			{
				Name: "scores", Usage: "show gossipsub peer scores and their components", Flags: cli.HomeFlags(),
				Description: "Scores are sampled every ten seconds. Below -500 a peer receives no announcements of older messages,\n" +
					"below -1000 none of the messages that this peer publishes, and below -2500 its own messages are ignored.",
				Action: show(api.RouteScores, printScores),
			},
			{
				Name: "tail", Usage: "print gossip messages as they arrive", ArgsUsage: "[TOPIC]",
				Description: "Prints each message once, with its validation result, including messages that this peer publishes. TOPIC\n" +
					"is a topic's name, or its kind: tx, cert, head or evidence. Runs until interrupted. With -o json, each\n" +
					"line is one object of schema allegro.message/v1. Messages that arrive faster than they are read are\n" +
					"dropped and counted.",
				Flags:  cli.HomeFlags(&cli.BoolFlag{Name: "decode", Usage: "show each message's content: payments, votes, a head or evidence"}),
				Action: cli.WithSession(tailGossip),
			},
		},
	}
}

func printTopics(cmd *cli.Command, doc *document.Topics) error {
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "TOPIC\tPEERS\tMESH\tIN THE MESH\n")
	for _, topic := range doc.Topics {
		var mesh []string
		for _, p := range topic.Mesh {
			mesh = append(mesh, format.Or(p.Name, format.ShortPeer(p.PeerID)))
		}
		fmt.Fprintf(t, "%s\t%d\t%d\t%s\n", topic.Name, len(topic.Peers), len(topic.Mesh), strings.Join(mesh, ", "))
	}
	return t.Flush()
}

func listTopicPeers(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	name, err := cli.OneArg(cmd, "TOPIC")
	if err != nil {
		return err
	}
	var doc document.Topics
	if err := s.Get(ctx, api.RouteTopics, "", nil, &doc); err != nil {
		return err
	}
	if doc.Topics, err = doc.Named(name); err != nil {
		return cli.Usage(err)
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &doc)
	}
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "TOPIC\tNAME\tPEER ID\tMESH\n")
	for _, topic := range doc.Topics {
		for _, p := range topic.Peers {
			inMesh := slices.ContainsFunc(topic.Mesh, func(m document.PeerName) bool { return m.PeerID == p.PeerID })
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", topic.Kind, format.Or(p.Name, "–"), p.PeerID, map[bool]string{true: "yes", false: "no"}[inMesh])
		}
	}
	return t.Flush()
}

// printMesh prints one row per peer and one column per topic.
func printMesh(cmd *cli.Command, doc *document.Topics) error {
	names := make(map[string]*string)
	for _, topic := range doc.Topics {
		for _, p := range append(topic.Peers, topic.Mesh...) {
			names[p.PeerID] = p.Name
		}
	}
	ids := slices.SortedFunc(maps.Keys(names), func(a, b string) int {
		return cmp.Or(strings.Compare(format.Or(names[a], "~"), format.Or(names[b], "~")), strings.Compare(a, b)) // unnamed peers sort last
	})
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "NAME\tPEER ID")
	for _, topic := range doc.Topics {
		fmt.Fprintf(t, "\t%s", strings.TrimPrefix(topic.Name, "/allegro/2/"))
	}
	fmt.Fprintf(t, "\n")
	for _, id := range ids {
		fmt.Fprintf(t, "%s\t%s", format.Or(names[id], "–"), id)
		is := func(p document.PeerName) bool { return p.PeerID == id }
		for _, topic := range doc.Topics {
			state := "–"
			switch {
			case slices.ContainsFunc(topic.Mesh, is):
				state = "mesh"
			case slices.ContainsFunc(topic.Peers, is):
				state = "yes"
			}
			fmt.Fprintf(t, "\t%s", state)
		}
		fmt.Fprintf(t, "\n")
	}
	return t.Flush()
}

func printScores(cmd *cli.Command, doc *document.Scores) error {
	if len(doc.Scores) == 0 {
		fmt.Fprintf(cmd.Root().ErrWriter, "no scores yet: connected peers are sampled every ten seconds\n")
	}
	t := tabwriter.NewWriter(cmd.Root().Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "NAME\tSCORE\tSTANDING\tREJECTED\tBEHAVIOUR\tPEER ID\n")
	for _, p := range doc.Scores {
		var rejected []string
		for _, kind := range slices.Sorted(maps.Keys(p.Invalid)) {
			rejected = append(rejected, kind+" "+format.Number(p.Invalid[kind]))
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\n", format.Or(p.Name, "–"), format.Number(p.Score), format.Number(p.Standing),
			cmp.Or(strings.Join(rejected, ", "), "0"), format.Number(p.Behaviour), p.PeerID)
	}
	return t.Flush()
}
