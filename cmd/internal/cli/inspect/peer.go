package inspect

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/allegro-p2p/allegro/cmd/internal/cli"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/p2p/document"
)

func connectPeer(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	address, err := cli.OneArg(cmd, "MULTIADDR")
	if err != nil {
		return err
	}
	var doc document.Peers
	if err := s.Post(ctx, api.RoutePeers, "", api.ConnectRequest{Address: address}, &doc); err != nil {
		return err
	}
	return printPeers(cmd, &doc, nil, asJSON)
}

func disconnectPeer(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	peer, err := findPeer(ctx, cmd, s)
	if err != nil {
		return err
	}
	var doc document.Peers
	if err := s.Delete(ctx, api.RoutePeer, peer.PeerID, &doc); err != nil {
		return err
	}
	return printPeers(cmd, &doc, nil, asJSON)
}

func pingPeer(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	peer, err := findPeer(ctx, cmd, s)
	if err != nil {
		return err
	}
	var doc api.Ping
	if err := s.Post(ctx, api.RoutePing, peer.PeerID, nil, &doc); err != nil {
		return err
	}
	return cli.Result(cmd, asJSON, &doc, "%s responded in %s", doc.PeerID, format.MicrosAsMillis(&doc.LatencyMicros))
}

// showPeer prints one peer. Its JSON output has the format of peers ls, with one entry.
func showPeer(ctx context.Context, cmd *cli.Command, s *cli.Session, asJSON bool) error {
	peer, err := findPeer(ctx, cmd, s)
	if err != nil {
		return err
	}
	if asJSON {
		return cli.WriteJSON(cmd.Root().Writer, &document.Peers{Schema: document.PeersSchema, Peers: []document.Peer{peer}})
	}
	var topics document.Topics
	if err := s.Get(ctx, api.RouteTopics, "", nil, &topics); err != nil {
		return err
	}
	printPeer(cmd.Root().Writer, &peer, topicsOf(peer.PeerID, topics.Topics))
	return nil
}

// findPeer returns the peer whose id or name is the command's argument.
func findPeer(ctx context.Context, cmd *cli.Command, s *cli.Session) (document.Peer, error) {
	name, err := cli.OneArg(cmd, "PEER")
	if err != nil {
		return document.Peer{}, err
	}
	var doc document.Peers
	if err := s.Get(ctx, api.RoutePeers, "", nil, &doc); err != nil {
		return document.Peer{}, err
	}
	at := slices.IndexFunc(doc.Peers, func(p document.Peer) bool { return p.PeerID == name || format.Or(p.Name, "") == name })
	if at < 0 {
		return document.Peer{}, cli.WithHint(cli.Usagef("no known peer has the id or name %q", name),
			"allegro peers ls"+cli.HomeArg(s.Home.Dir())+" lists the known peers")
	}
	return doc.Peers[at], nil
}

func printPeer(w io.Writer, p *document.Peer, topics string) {
	fmt.Fprintf(w, "%s\n", p.PeerID)
	line := func(what, text string) { fmt.Fprintf(w, "  %-10s  %s\n", what, format.Printable(text)) }
	line("name", format.Or(p.Name, "–"))
	line("role", format.Or(p.Role, "–"))
	line("version", format.Or(p.Version, "–"))
	line("state", p.State)
	if p.Problem != nil {
		line("problem", *p.Problem)
	}
	if p.Address != nil {
		line("connected", format.Or(p.Direction, "–")+" by "+format.Or(p.Transport, "–")+" since "+format.Clock(p.SinceMicros)+", at "+*p.Address)
	}
	for _, a := range p.Addresses {
		line("listens", a)
	}
	if p.LatencyMicros != nil {
		line("round trip", format.MicrosAsMillis(p.LatencyMicros))
	}
	line("score", format.Number(p.Score))
	line("topics", topics+"   (* in the mesh)")
}
