package httpapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
)

// Health is the response of the liveness check.
type Health struct {
	Status string  `json:"status"` // "ok" or "failed"
	Reason *string `json:"reason"` // set if Status is "failed"
}

// serveHealth fails only for problems that a restart may fix.
func (s *Server) serveHealth(context.Context, *http.Request) (any, error) {
	if err := s.cfg.Archive.Failed(); err != nil {
		return httpkit.Status{Code: http.StatusServiceUnavailable, Doc: Health{"failed", new(err.Error())}}, nil
	}
	return Health{Status: "ok"}, nil
}

// Readiness reports whether the served data is up to date.
type Readiness struct {
	Ready   bool               `json:"ready"`
	Reasons []string           `json:"reasons"` // why it is not ready, each with a cause or remedy
	Network document.Readiness `json:"network"`
	Chain   document.Chain     `json:"chain"`
	// HeadAgeMicros is the time since the last new block, or null before the first.
	HeadAgeMicros *string `json:"head_age_micros"`
}

func (s *Server) serveReady(context.Context, *http.Request) (any, error) {
	doc := Readiness{Reasons: []string{}, Network: s.cfg.Describer.Readiness(s.committee()), Chain: s.cfg.Describer.Chain()}
	for _, c := range health.Standing(s.conditions()) {
		if c.Severity == health.Down {
			doc.Reasons = append(doc.Reasons, c.String())
		}
	}
	doc.Reasons = append(doc.Reasons, doc.Network.Waiting...)
	if !doc.Network.Quorum {
		doc.Reasons = append(doc.Reasons, doc.Network.Missing...)
	}
	if _, seen, _ := s.latest(); !seen.IsZero() {
		doc.HeadAgeMicros = document.Decimal(uint64(max(s.cfg.Now().Sub(seen), 0).Microseconds()))
	}
	doc.Ready = len(doc.Reasons) == 0
	if !doc.Ready {
		return httpkit.Status{Code: http.StatusServiceUnavailable, Doc: doc}, nil
	}
	return doc, nil
}

// conditions returns the aggregator's health conditions. It adds the chain condition if that is missing, as it is when
// no [peer.Peer] runs the aggregator.
func (s *Server) conditions() []health.Condition {
	all := s.cfg.Health()
	if !slices.ContainsFunc(all, func(c health.Condition) bool { return c.Name == "chain" }) {
		all = append(all, health.Condition{Name: "chain", Finding: s.checkChain(), Since: s.cfg.Now()})
	}
	return all
}

// archiveHealth is the default for Config.Health.
func archiveHealth(cfg *Config) func() []health.Condition {
	return func() []health.Condition {
		if err := cfg.Archive.Failed(); err != nil {
			return []health.Condition{{Name: "archive", Finding: health.Bad(health.Down, "restart the aggregator", "%v", err), Since: cfg.Now()}}
		}
		return nil
	}
}

// checkChain evaluates the health of the aggregator's chain node.
func (s *Server) checkChain() health.Finding {
	latest, seen, known := s.latest()
	if !known {
		return health.NoBlock("", "has not reported a block yet")
	}
	if seen.IsZero() {
		seen = s.cfg.Now()
	}
	return health.Head("", health.Block{Number: latest.Number, Time: latest.Time}, s.cfg.Now().Sub(seen), s.blockTime())
}

func (s *Server) serveConditions(context.Context, *http.Request) (any, error) {
	return document.HealthOf(s.conditions()), nil
}

// Version identifies the program and its API.
type Version struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	API     string `json:"api"`
}

func (s *Server) serveVersion(context.Context, *http.Request) (any, error) {
	return Version{"allegro", s.cfg.Version, base}, nil
}
