// Package control runs the peer of a home directory. It locks the home, opens the database and the chain connection,
// and serves the control socket (see package api) and the metrics.
//
// The package does not depend on any role, so the allegro command and client.Open share it. A caller uses [Open],
// builds a validator, client or aggregator on [Server.Peer], passes it to [Server.Attach], and calls [Server.Run].
package control

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/why"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/peer"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ipfs/go-log/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"golang.org/x/sync/errgroup"
)

var logger = log.Logger("allegro/daemon")

// Options holds the settings that do not come from the home directory.
type Options struct {
	Version string // of the program
	Command string // shown to other processes that find the home locked
	// Momentary marks a peer that runs for the duration of one command. It fails if the home is locked, whereas a
	// long-running peer waits for a temporary one to finish.
	Momentary bool
	// Password returns the password of one of the home's accounts.
	Password func(account common.Address) (string, error)
	// Now is the clock. It measures durations and is compared with chain time.
	Now func() time.Time
	// FS is the file system that holds the database.
	FS vfs.FS
}

// Role is a validator, client or aggregator, together with its additions to the server. Only the embedded peer.Role is
// required.
type Role struct {
	peer.Role
	Routes   func(*Mux)      // adds routes to the control socket
	Describe func(*api.Self) // adds role-specific fields
	History  History         // source of payment records; defaults to the replica

	// Monitor runs alongside the peer, and stops the server if it fails. Unlike an error from the role's Run, which is
	// returned only after the node has closed, its error cannot be masked by other tasks that the shutdown cancels.
	Monitor func(ctx context.Context) error

	Wallet    Wallet    // set for a client
	Validator Validator // set for a validator

	// ServePage serves on aggregator.listen and ServeAPI on api.listen, until ctx ends.
	ServePage, ServeAPI func(ctx context.Context, listener net.Listener) error
}

// Wallet is the part of a client that looks up payments. A client receives only the payments of its own accounts, and
// has to fetch all others.
type Wallet interface {
	why.Wallet
	Ask(ctx context.Context, id fastpay.ID) error
	Wait(ctx context.Context, id fastpay.ID, want fastpay.Stage) (fastpay.Stage, error)
}

// Validator is the part of a validator that the common routes use.
type Validator interface {
	why.Validator
	AwaitVoting(ctx context.Context, committee common.Hash) error
}

// Server is the peer of one home directory. It can be run once.
type Server struct {
	home.Inputs
	Home      *home.Home
	Options   Options
	Peer      *peer.Peer
	Registry  *prometheus.Registry
	Describer *document.Describer // set by Attach

	started time.Time
	locks   []*home.Lock
	closed  bool
	role    Role
	node    *p2p.Node
	replica *replica.Replica

	// These fields are set before the first request is served. A URL is empty if it is not served.
	socketServer                *http.Server
	socketPath                  string
	metricsURL, pageURL, apiURL string

	serving    chan struct{}
	draining   context.Context
	endStreams context.CancelFunc // cancels draining
}

// Open locks a home directory, reads its keys and network file, and opens its database. Nothing listens yet. configure
// may be nil; otherwise it adjusts the peer's configuration while the home is locked.
//
// The error wraps [home.ErrInUse] if another process holds the home or its vote key. After a successful call, the
// caller must call [Server.Run] or [Server.Close].
func Open(ctx context.Context, h *home.Home, opts Options, configure func(*peer.Config) error) (_ *Server, err error) {
	s := &Server{Home: h, Options: opts, Registry: prometheus.NewRegistry(), serving: make(chan struct{})}
	s.draining, s.endStreams = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if err := s.keepLock(s.lockHome(ctx)); err != nil {
		return nil, err
	}
	s.started = opts.Now()
	if s.Inputs, err = h.Inputs(opts.Now); err != nil {
		return nil, err
	}
	if s.VoteKey != nil {
		if err := s.keepLock(h.LockVoteKey(s.VoteKey.Public[:], opts.Command)); err != nil {
			return nil, err
		}
	}
	if err := s.ReadNetwork(h); err != nil {
		return nil, err
	}
	if err := s.OpenAccount(ctx, h, opts.Password, true); err != nil {
		return nil, err
	}
	s.Registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	cfg := h.Peer(&s.Inputs, opts.Version, opts.FS)
	cfg.Now, cfg.Registerer = opts.Now, s.Registry
	if configure != nil {
		if err := configure(&cfg); err != nil {
			return nil, err
		}
	}
	if s.Peer, err = peer.Open(ctx, cfg); err != nil {
		return nil, err
	}
	s.File, s.Rules = s.Peer.File, s.Peer.Rules // these include the committees that were elected later
	return s, nil
}

func (s *Server) lockHome(ctx context.Context) (*home.Lock, error) {
	if s.Options.Momentary {
		return s.Home.Lock(s.Options.Command)
	}
	return s.Home.LockForPeer(ctx, s.Options.Command, func(holder home.Holder) {
		logger.Warnw("waiting for a command to release the home directory", "holder", holder.String())
	})
}

// keepLock remembers a lock for Close, unless acquiring it failed.
func (s *Server) keepLock(lock *home.Lock, err error) error {
	if err == nil {
		s.locks = append(s.locks, lock)
	}
	return err
}

// Attach sets the role that the server runs. It must be called once, before [Server.Run].
func (s *Server) Attach(role Role) {
	s.role, s.node, s.replica = role, role.Node(), role.Replica()
	if role.History == nil {
		s.role.History = replicaHistory{s.replica}
	}
	s.Describer = document.NewDescriber(s.File, s.Rules, s.node, s.replica)
	s.Peer.Health.Register("config", s.checkConfig)
}

// Run runs the peer and its listeners until ctx ends or one of them fails, and then closes the server. It returns nil
// if ctx was canceled.
func (s *Server) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, s.Close()) }()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.Peer.Run(ctx, s.role.Role) })
	g.Go(func() error { return s.serve(ctx) })
	if s.role.Monitor != nil {
		g.Go(func() error { return s.role.Monitor(ctx) })
	}
	if err := g.Wait(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// Serving returns a channel that is closed once the node and all listeners accept connections.
func (s *Server) Serving() <-chan struct{} { return s.serving }

// Drain stops accepting commands, ends all streams, and waits until the commands in progress are answered or ctx ends.
// A temporary peer needs this because other commands may be using it when its own command finishes.
func (s *Server) Drain(ctx context.Context) error {
	if err := s.Home.RemoveRunning(); err != nil {
		return err
	}
	s.endStreams()
	return s.socketServer.Shutdown(ctx)
}

// Close releases the node, the database and the locks. [Server.Run] calls it.
func (s *Server) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	s.endStreams()
	var errs []error
	if s.node != nil {
		errs = append(errs, s.node.Close())
	}
	if s.Peer != nil {
		errs = append(errs, s.Peer.Close())
	}
	// The vote key is released first, so that a process that waits for the home finds the key free.
	for _, lock := range slices.Backward(s.locks) {
		errs = append(errs, lock.Free())
	}
	return errors.Join(errs...)
}

// Committee returns the active committee.
func (s *Server) Committee() *fastpay.Committee { return s.Peer.Committee(s.role.Role) }
