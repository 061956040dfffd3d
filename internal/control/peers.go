package control

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p"
	"golang.org/x/sync/errgroup"
)

const (
	// measureTimeout limits a round of pings. A slower peer keeps its previous latency, if it has one.
	measureTimeout = 2 * time.Second
	// maxPings limits the concurrent pings of a round.
	maxPings = 16
	// pingTimeout limits a single ping that a command requests.
	pingTimeout = 10 * time.Second
)

func (s *Server) servePeers(ctx context.Context, r *http.Request) (any, error) {
	if err := s.measureIfAsked(ctx, r); err != nil {
		return nil, err
	}
	return s.Describer.Peers(), nil
}

// measureIfAsked pings every connected peer if the request has ?measure=. A failed ping is not an error.
func (s *Server) measureIfAsked(ctx context.Context, r *http.Request) error {
	if r.URL.Query().Get("measure") == "" {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	var g errgroup.Group
	g.SetLimit(maxPings)
	for _, p := range s.node.Peers() {
		if p.State != p2p.PeerReady && p.State != p2p.PeerConnected {
			continue
		}
		g.Go(func() error {
			if _, err := s.node.Ping(limited, p.ID); err != nil {
				logger.Debugw("ping failed", "peer", p.ID, "error", err)
			}
			return nil
		})
	}
	return errors.Join(g.Wait(), ctx.Err())
}

func unreachable(err error) error {
	return &api.Error{Status: http.StatusBadGateway, Code: api.CodeUnreachable, Message: err.Error()}
}

func (s *Server) serveConnect(ctx context.Context, req *api.ConnectRequest) (any, error) {
	if _, err := p2p.ParsePeer(req.Address); err != nil {
		return nil, httpkit.BadRequestf("%v", err)
	}
	if err := s.node.Connect(ctx, req.Address); err != nil {
		return nil, unreachable(err)
	}
	return s.Describer.Peers(), nil
}

// serveDisconnect closes the connections to a peer. The peer may reconnect before the response is read.
func (s *Server) serveDisconnect(_ context.Context, r *http.Request) (any, error) {
	id, err := p2p.ParsePeerID(r.PathValue("id"))
	if err != nil {
		return nil, httpkit.BadRequestf("%v", err)
	}
	if err = s.node.Disconnect(id); errors.Is(err, p2p.ErrNotConnected) {
		return nil, unreachable(err)
	}
	return s.Describer.Peers(), err
}

func (s *Server) servePing(ctx context.Context, r *http.Request) (any, error) {
	id, err := p2p.ParsePeerID(r.PathValue("id"))
	if err != nil {
		return nil, httpkit.BadRequestf("%v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	latency, err := s.node.Ping(ctx, id)
	if err != nil {
		return nil, unreachable(err)
	}
	return api.Ping{Schema: api.PingSchema, PeerID: id.String(), LatencyMicros: strconv.FormatInt(latency.Microseconds(), 10)}, nil
}
