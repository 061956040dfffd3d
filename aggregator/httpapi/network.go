package httpapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
)

func (s *Server) serveCommittee(context.Context, *http.Request) (any, error) {
	return s.cfg.Describer.Committee(s.committee()), nil
}

// Network is the network file together with the identity of this aggregator.
type Network struct {
	document.Network
	Demo   bool     `json:"demo"` // the network is a demo
	Role   p2p.Role `json:"role"`
	PeerID string   `json:"peer_id"`
}

// serveNetwork returns the network file. It adds the addresses that the validators announce, because browsers need some
// that the file does not list.
func (s *Server) serveNetwork(context.Context, *http.Request) (any, error) {
	doc := Network{document.NetworkOf(s.cfg.File), s.cfg.Demo != nil, p2p.RoleAggregator, s.cfg.Node.ID().String()}
	announced := make(map[string][]string)
	for _, peer := range s.cfg.Node.Peers() {
		if len(peer.Member) == len(netfile.Key{}) {
			key := netfile.Key(peer.Member).String()
			for _, a := range peer.Addrs {
				announced[key] = append(announced[key], p2p.PeerAddr{ID: peer.ID, Addr: a}.String())
			}
		}
	}
	for _, c := range doc.Committees {
		for i := range c.Members {
			m := &c.Members[i]
			for _, a := range announced[m.Key] {
				if !slices.Contains(m.Addresses, a) {
					m.Addresses = append(slices.Clip(m.Addresses), a)
				}
			}
		}
	}
	return doc, nil
}

// Self is the aggregator's peer id and dialable addresses.
type Self struct {
	PeerID    string   `json:"peer_id"`
	Addresses []string `json:"addresses"` // multiaddrs with /p2p/
}

func (s *Server) serveSelf(context.Context, *http.Request) (any, error) {
	return Self{s.cfg.Node.ID().String(), document.List(s.cfg.Node.Addrs())}, nil
}

func (s *Server) servePeers(context.Context, *http.Request) (any, error) {
	return s.cfg.Describer.Peers(), nil
}

func (s *Server) serveTopics(context.Context, *http.Request) (any, error) {
	return s.cfg.Describer.Topics(), nil
}
