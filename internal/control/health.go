package control

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/ethereum/go-ethereum/common"
)

// serveReady responds with the health conditions, and with status 503 if one of them is down.
func (s *Server) serveReady(w http.ResponseWriter, _ *http.Request) {
	all := s.Peer.Health.Conditions()
	status := http.StatusOK
	if health.Worst(all) == health.Down {
		status = http.StatusServiceUnavailable
	}
	httpkit.WriteJSON(w, status, document.HealthOf(all))
}

// sentences formats each condition with its remedy.
func sentences(all []health.Condition) []string {
	out := []string{}
	for _, c := range all {
		out = append(out, c.String())
	}
	return out
}

// checkConfig evaluates the health condition "config".
func (s *Server) checkConfig(health.Severity) health.Finding {
	if s.Home.Edited() {
		return health.Bad(health.Degraded, "restart the peer to apply the change", "config.toml was changed since this peer was started")
	}
	return health.Good("the peer runs with the current config.toml")
}

// serveWait responds as soon as the peer has reached the state in ?for=.
func (s *Server) serveWait(ctx context.Context, r *http.Request) (_ any, err error) {
	state := r.URL.Query().Get("for")
	switch state {
	case "api":
	case "mesh":
		err = s.awaitReadiness(ctx, func(r p2p.Readiness) bool { return r.Ready })
	case "quorum":
		err = s.awaitQuorum(ctx)
	case "block":
		var height uint64
		s.replica.Read(func(b *fastpay.Board) { height = b.Latest().Number })
		err = s.replica.Wait(ctx, func(b *fastpay.Board) bool { return b.Latest().Number > height })
	default:
		return nil, httpkit.BadRequestf("for=%q must be api, mesh, quorum or block", state)
	}
	if err != nil {
		return nil, s.ExplainTimeout(err, "not ready for "+state)
	}
	return s.Self(), nil
}

// awaitReadiness waits for the first block, without which a peer can do nothing, and then until the connections to the
// active committee satisfy enough.
func (s *Server) awaitReadiness(ctx context.Context, enough func(p2p.Readiness) bool) error {
	if err := s.replica.Wait(ctx, func(b *fastpay.Board) bool { return b.Latest().Hash != (common.Hash{}) }); err != nil {
		return err
	}
	_, err := s.node.Await(ctx, s.Committee().ID(), enough)
	return err
}

// awaitQuorum waits until payments can be certified: a quorum of validators is reachable and votes, their epoch has not
// ended, and this peer signs if it is a validator.
func (s *Server) awaitQuorum(ctx context.Context) error {
	if err := s.awaitReadiness(ctx, p2p.Readiness.QuorumReachable); err != nil {
		return err
	}
	if v := s.role.Validator; v != nil {
		if err := v.AwaitVoting(ctx, s.Committee().ID()); err != nil {
			return err
		}
	}
	for {
		boardChanged, peersChanged := s.replica.Changed(), s.node.Changed()
		if !slices.ContainsFunc(s.Peer.Health.Conditions(), func(c health.Condition) bool {
			return c.Severity == health.Down && (c.Name == "term" || c.Name == "quorum")
		}) {
			return nil
		}
		select {
		case <-boardChanged:
		case <-peersChanged:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// ExplainTimeout replaces an exceeded deadline by an error that starts with outcome and lists the failing health
// conditions and the missing validators. It returns other errors unchanged.
func (s *Server) ExplainTimeout(err error, outcome string) error {
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	reasons := append(sentences(health.Standing(s.Peer.Health.Conditions())), s.Describer.Readiness(s.Committee()).Waiting...)
	message := outcome + " in time"
	if len(reasons) > 0 {
		message += ": " + strings.Join(reasons, "; ")
	}
	return &api.Error{Status: http.StatusGatewayTimeout, Code: api.CodeDeadline, Message: message}
}
