// Package daemon runs one role from a home as a process: it builds the peer from
// config, network file, keys and node, serves the local API (package api) and the
// metrics, follows the committees through their epochs, and leaves in run/ what
// commands need to find it. It makes no decision of the protocol.
package daemon

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/cmd/internal/otlp"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/walletapi"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/validator"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	log "github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/daemon")

// Options are what a daemon needs beside its home.
type Options struct {
	Version string // of the program
	Command string // as locks name it
	// Momentary: the peer is one command's and ends with it. It takes its home only if that is
	// free; a peer that stays waits for one that is momentary.
	Momentary bool
	// Password returns the password of an account of the home.
	Password func(account common.Address) (string, error)
	// Now is the clock. Its differences matter, and its value is compared with the
	// chain's.
	Now func() time.Time
	// FS is where the database in data/ is.
	FS vfs.FS
}

// Daemon is one peer in this process. Make it with [New] and run it once.
type Daemon struct {
	home     *home.Home
	opts     Options
	registry *prometheus.Registry
	started  time.Time
	home.Inputs

	locks []*home.Lock
	spans *otlp.Export // nil unless the environment wants spans
	peer  *peer.Peer

	role    peer.Role
	node    *p2p.Node
	replica *replica.Replica
	// One of them is set for a validator or a client.
	validator *validator.Validator
	client    *client.Client
	// Both are set for an aggregator.
	aggregator *aggregator.Aggregator
	pages      *httpapi.Server

	clientAPI *walletapi.Server // nil unless a client serves it

	shown shown

	describer *document.Describer // of node and replica

	api        *http.Server  // set before serving is closed
	socket     string        // of the API; set before that is served
	metricsURL string        // the same; empty if not served
	httpURL    string        // the same
	apiURL     string        // the same, of clientAPI
	serving    chan struct{} // closed when the API is served and the node listens
	drained    context.Context
	drain      context.CancelFunc // ends the streams of the API
}

// New locks a home and builds its peer with what its database holds. Nothing listens
// yet. The error wraps [home.ErrInUse] if another peer has the home or its vote
// key. End it with [Daemon.Run] or [Daemon.Close].
func New(ctx context.Context, h *home.Home, opts Options) (_ *Daemon, err error) {
	d := &Daemon{home: h, opts: opts, registry: prometheus.NewRegistry(), serving: make(chan struct{})}
	d.drained, d.drain = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	if err := d.lock(ctx); err != nil {
		return nil, err
	}
	d.started = opts.Now()
	if d.Inputs, err = h.Inputs(opts.Now); err != nil {
		return nil, err
	}
	if err := d.lockVoteKey(); err != nil {
		return nil, err
	}
	if err := d.ReadNetwork(h); err != nil {
		return nil, err
	}
	if err := d.OpenAccount(h, opts.Password); err != nil {
		return nil, err
	}
	if d.spans, err = openSpans(ctx, h, opts.Version); err != nil {
		return nil, err
	}
	d.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if d.peer, err = peer.Open(ctx, d.peerConfig()); err != nil {
		return nil, err
	}
	d.opts.Now, d.File, d.Rules = d.peer.Now, d.peer.File, d.peer.Rules
	if err := d.build(); err != nil {
		return nil, err
	}
	d.shown = memory{d.replica}
	if d.aggregator != nil {
		d.shown = kept{d.aggregator.Archive()}
	}
	d.describer = document.NewDescriber(d.File, d.Rules, d.node, d.replica)
	if err := d.buildClientAPI(); err != nil {
		return nil, err
	}
	d.peer.Health.Register("config", d.judgeConfig)
	return d, nil
}

// lock takes the home.
func (d *Daemon) lock(ctx context.Context) (err error) {
	var lock *home.Lock
	if d.opts.Momentary {
		lock, err = d.home.Lock(d.opts.Command)
	} else {
		lock, err = d.home.LockToStay(ctx, d.opts.Command, func(holder home.Holder) {
			logger.Warnw("a command has this home for a moment, this peer waits for its end", "holder", holder.String())
		})
	}
	if err == nil {
		d.locks = append(d.locks, lock)
	}
	return err
}

// lockVoteKey takes a validator's vote key.
func (d *Daemon) lockVoteKey() error {
	if d.VoteKey == nil {
		return nil
	}
	lock, err := d.home.LockVoteKey(d.VoteKey.Public().(ed25519.PublicKey), d.opts.Command)
	if err == nil {
		d.locks = append(d.locks, lock)
	}
	return err
}

// peerConfig is what the peer of the home is made of.
func (d *Daemon) peerConfig() peer.Config {
	c := d.home.Peer(&d.Inputs, d.opts.Version, d.opts.FS)
	c.Now, c.Registerer, c.Tracer = d.opts.Now, d.registry, d.spans.Tracer()
	if c.Node.Role == p2p.RoleAggregator {
		c.Clock = archive.Clock
	}
	return c
}

// build makes the role.
func (d *Daemon) build() (err error) {
	switch d.home.Config().Node.Role {
	case p2p.RoleValidator:
		cfg := validator.ConfigOn(d.peer)
		if cfg.Settlement.Budget, err = d.home.Config().Validator.Budget(cfg.Settlement.Budget); err != nil {
			return err
		}
		cfg.Signer, cfg.Settlement.Sponsor = validator.NewKeySigner(d.VoteKey), d.AccountKey
		if d.validator, err = validator.New(cfg); err != nil {
			return err
		}
		d.role = d.validator
	case p2p.RoleClient:
		cfg := client.ConfigOn(d.peer)
		cfg.Key, cfg.Accounts, cfg.Policy, cfg.Deliverer = d.AccountKey, d.OtherKeys, d.Policy, d.Deliverer
		cfg.PaidInFull, cfg.DailyLimit, cfg.MaxFee = d.PaidInFull, d.DailyLimit, d.MaxFee
		cfg.SelfSettlement.MaxFeePerHour = d.SelfSettleFee
		if d.client, err = client.New(cfg); err != nil {
			return err
		}
		d.role = d.client
	default:
		cfg := aggregator.ConfigOn(d.peer)
		cfg.Retention = d.retention()
		if d.aggregator, err = aggregator.New(cfg); err != nil {
			return err
		}
		d.role = d.aggregator
		if d.home.Config().Aggregator.Listen != "" {
			d.pages, err = d.aggregator.HTTP(d.httpConfig())
		}
	}
	d.node, d.replica = d.role.Node(), d.role.Replica()
	return err
}

// retention is how long an aggregator keeps payments.
func (d *Daemon) retention() archive.Retention {
	cfg := d.home.Config().Aggregator
	return archive.Retention{Time: time.Duration(cfg.RetentionTime), Bytes: uint64(cfg.RetentionSize)}
}

// httpConfig is how an aggregator's page and API are served.
func (d *Daemon) httpConfig() aggregator.HTTPConfig {
	cfg := d.home.Config().Aggregator
	return aggregator.HTTPConfig{File: d.File, Version: d.opts.Version, Hosts: cfg.Hosts, Origins: cfg.CORS, Gatherer: d.registry}
}

// Run takes part in the network and serves the API until ctx ends or the peer does,
// and returns why. It closes the daemon.
func (d *Daemon) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, d.Close()) }()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return d.peer.Run(ctx, d.role) })
	g.Go(func() error { return d.serve(ctx) })
	g.Go(func() error { return d.replaceVoteKey(ctx) })
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// Serving is closed once the peer listens and its API answers.
func (d *Daemon) Serving() <-chan struct{} { return d.serving }

// Drain takes no further commands, ends streams, and returns when commands under way have their
// answer, or ctx ends. A peer that one command has started for the moment serves others meanwhile.
func (d *Daemon) Drain(ctx context.Context) error {
	if err := d.home.ForgetRunning(); err != nil {
		return err
	}
	d.drain()
	return d.api.Shutdown(ctx)
}

// Close frees what the daemon holds. Run calls it.
func (d *Daemon) Close() error {
	d.drain()
	var errs []error
	if d.node != nil {
		errs = append(errs, d.node.Close())
	}
	if d.peer != nil {
		errs = append(errs, d.peer.Close())
	}
	d.spans.Close()
	for _, lock := range slices.Backward(d.locks) { // whoever waits for the home finds the vote key free
		errs = append(errs, lock.Free())
	}
	d.node, d.peer, d.spans, d.locks = nil, nil, nil, nil
	return errors.Join(errs...)
}

// current is the committee in office.
func (d *Daemon) current() *fastpay.Committee { return d.peer.Committee(d.role) }
