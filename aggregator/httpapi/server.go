package httpapi

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/allegro-p2p/allegro/aggregator/internal/checkout"
	"github.com/allegro-p2p/allegro/aggregator/internal/received"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/httpapi")

// Config configures a [Server].
type Config struct {
	File      *netfile.File
	Rules     *fastpay.Rules
	Archive   Archive
	Chain     Chain
	Node      Node
	Relay     Relay
	Describer *document.Describer
	// Health returns the aggregator's health conditions. If nil, only the archive and the chain are checked.
	Health func() []health.Condition
	// Transfers provides ordinary transfers. If nil, their route returns 404, and invoices are incomplete.
	Transfers Transfers
	// Demo replays the demo scene. It is nil outside a demo.
	Demo Demo
	// Page serves all paths outside the API. It may be nil.
	Page http.Handler

	Version string  // of the program
	Boot    [8]byte // distinguishes this run from earlier ones in event ids
	// Hosts are the names, without a port, that a Host header may have in addition to localhost and IP addresses.
	Hosts []string
	// Origins are the other origins, such as https://example.org, whose pages may read and submit.
	Origins []string
	// Proxies are the callers whose X-Forwarded-For header names the client to which the limits apply.
	Proxies []netip.Prefix
	Limits  Limits

	// Now is the peer's clock.
	Now func() time.Time
	// Wall is the machine's clock, by which payments and payment requests expire. The default is Now.
	Wall       func() time.Time
	Registerer prometheus.Registerer
	Gatherer   prometheus.Gatherer
}

// Validate returns the first problem in c.
func (c *Config) Validate() error {
	switch {
	case c.File == nil || c.Rules == nil:
		return errors.New("http: File and Rules are required")
	case c.Archive == nil || c.Chain == nil || c.Node == nil || c.Relay == nil || c.Describer == nil:
		return errors.New("http: Archive, Chain, Node, Relay and Describer are required")
	case c.Now == nil:
		return errors.New("http: Now is required")
	case c.Gatherer == nil:
		return errors.New("http: Gatherer is required")
	}
	if err := c.Limits.validate(); err != nil {
		return fmt.Errorf("http: %w", err)
	}
	return nil
}

// Server serves the HTTP API of one aggregator. Create it with [New] and call [Server.Serve] once.
type Server struct {
	cfg     Config
	boot    string // part of every event id
	metrics *metrics
	ring    *ring
	playing chan struct{} // holds a token while a scene runs
	kit     *httpkit.Kit

	checkout   *checkout.Reader
	received   *received.Counter // nil without Config.Transfers
	rememberer Rememberer        // nil if Config.Relay lacks the capability
	vaultDemo  VaultDemo         // nil if Config.Demo lacks the capability
	format     paymentFormat
}

// New returns a server that is not listening yet. It logs a warning if the relay is not a [Rememberer] or the demo is
// not a [VaultDemo].
func New(cfg Config) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, boot: hex.EncodeToString(cfg.Boot[:]),
		ring:    newRing(cfg.Limits.Events, cfg.Limits.EventBytes),
		playing: make(chan struct{}, 1),
	}
	if s.cfg.Wall == nil {
		s.cfg.Wall = cfg.Now
	}
	if s.cfg.Health == nil {
		s.cfg.Health = archiveHealth(&s.cfg)
	}
	s.format = newPaymentFormat(s)
	var ok bool
	if s.rememberer, ok = cfg.Relay.(Rememberer); !ok {
		logger.Warn("Config.Relay lacks the method PlanOnce of httpapi.Rememberer: requests with an Idempotency-Key are refused")
	}
	if s.vaultDemo, ok = cfg.Demo.(VaultDemo); !ok && cfg.Demo != nil {
		logger.Warn("Config.Demo lacks the method TakeBack of httpapi.VaultDemo: /demo/take-back lists no attempts")
	}
	var err error
	s.kit, err = httpkit.New(httpkit.Config{
		Hosts: cfg.Hosts, Origins: cfg.Origins, Proxies: cfg.Proxies,
		Limits: cfg.Limits.requestLimits(), Hints: hints, Now: cfg.Now, Registerer: cfg.Registerer,
	})
	if err != nil {
		return nil, fmt.Errorf("http: %w", err)
	}
	s.metrics = newMetrics(cfg.Registerer)
	var transfers checkout.Transfers = noTransfers{}
	if cfg.Transfers != nil {
		if s.received, err = received.NewCounter(cfg.Transfers, cfg.Rules); err != nil {
			return nil, fmt.Errorf("http: %w", err)
		}
		transfers = s.received
	}
	s.checkout = checkout.NewReader(archiveSearch{cfg.Archive}, transfers)
	return s, nil
}

// Serve serves on a listener until ctx ends, then gives open requests a moment to finish. It closes the listener.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.collect(ctx) })
	g.Go(func() error { return s.kit.Serve(ctx, listener, s.routes()) })
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// committee returns the active committee.
func (s *Server) committee() *fastpay.Committee {
	var now uint64
	s.cfg.Chain.Read(func(b *fastpay.Board) { now = b.Finalized().Time })
	if now == 0 {
		now = uint64(s.cfg.Wall().Unix())
	}
	return s.cfg.Rules.CommitteeAt(now)
}
