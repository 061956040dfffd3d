package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"time"

	"github.com/allegro-p2p/allegro/cmd/internal/daemon"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/api"
	"github.com/allegro-p2p/allegro/internal/format"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/ethereum/go-ethereum/common"
)

// Session is a command's connection to the peer of a home. If no peer is running, the session starts a temporary one in
// this process. It reconnects when another command's temporary peer stops.
type Session struct {
	*api.Client
	cmd  *Command
	Home *home.Home
	stop func() error // stops the session's temporary peer; nil if another process owns the peer
	// borrowed is set if the peer is another command's temporary peer, which stops when that command ends.
	borrowed bool
}

const (
	// startingTimeout limits the time between a peer locking its home and serving its API.
	startingTimeout = 10 * time.Second
	// meshTimeout limits how long a temporary peer waits for the validators before the command continues without some.
	meshTimeout = 15 * time.Second
	// drainTimeout limits how long a temporary peer keeps serving other commands after its own has ended.
	drainTimeout = 30 * time.Second
)

// openSession connects to the peer in the command's home, or starts a temporary peer and waits for it to join the
// network. It never starts a validator: an operator who has stopped one does not expect a query to make it vote and
// settle.
func openSession(ctx context.Context, cmd *Command) (*Session, error) {
	h, err := OpenHome(cmd)
	if err != nil {
		return nil, err
	}
	s := &Session{cmd: cmd, Home: h}
	return s, s.open(ctx)
}

// open connects to the running peer or starts one. It retries if another command starts a peer at the same moment.
func (s *Session) open(ctx context.Context) (err error) {
	for range maxReconnects {
		client, derr := DialRunning(ctx, s.Home)
		if derr != nil {
			return derr
		}
		if client != nil {
			holder, _, err := s.Home.Holder()
			s.Client, s.stop, s.borrowed = client, nil, holder.Momentary
			return err
		}
		if s.Home.Config().Node.Role == p2p.RoleValidator {
			return WithHint(Fail(ExitUnreachable, "no peer is running in home %s, and a validator is never started temporarily, because it would vote", s.Home.Dir()), RunHint(s.Home))
		}
		if err = s.start(ctx); !errors.Is(err, home.ErrInUse) {
			return err
		}
	}
	return err
}

// maxReconnects limits how often a session reconnects after losing its peer.
const maxReconnects = 5

// Retry calls exchange. While that fails with the error retry and the session does not own the peer, it reconnects and
// calls exchange again.
func (s *Session) Retry(ctx context.Context, retry error, exchange func() error) error {
	for range maxReconnects {
		err := exchange()
		if !errors.Is(err, retry) || s.stop != nil || ctx.Err() != nil {
			return err
		}
		s.Client.Close()
		if err := s.open(ctx); err != nil {
			return err
		}
	}
	return exchange()
}

// Get is [api.Client.Get], retried if the peer is replaced.
func (s *Session) Get(ctx context.Context, route, id string, query url.Values, into any) error {
	return s.Retry(ctx, api.ErrUnreachable, func() error { return s.Client.Get(ctx, route, id, query, into) })
}

// Post is [api.Client.Post], retried only if the previous peer cannot have received the request.
func (s *Session) Post(ctx context.Context, route, id string, body, into any) error {
	return s.Retry(ctx, api.ErrNotSent, func() error { return s.Client.Post(ctx, route, id, body, into) })
}

// PostUntil is [api.Client.PostUntil], retried like [Session.Post].
func (s *Session) PostUntil(ctx context.Context, deadline time.Time, route string, body, into any) error {
	return s.Retry(ctx, api.ErrNotSent, func() error { return s.Client.PostUntil(ctx, deadline, route, body, into) })
}

// Delete is [api.Client.Delete], retried like [Session.Post].
func (s *Session) Delete(ctx context.Context, route, id string, into any) error {
	return s.Retry(ctx, api.ErrNotSent, func() error { return s.Client.Delete(ctx, route, id, into) })
}

// Lines is [api.Client.Lines] under [Session.Watch].
func (s *Session) Lines(ctx context.Context, route string, query url.Values, each func(line []byte) error) error {
	first := true
	return s.Watch(ctx, func(ctx context.Context) error {
		if !first {
			fmt.Fprintf(s.cmd.Root().ErrWriter, "allegro: another peer has taken over this home: events during the switch are not shown\n")
		}
		first = false
		err := s.Client.Lines(ctx, route, query, each)
		if err == nil && s.borrowed {
			err = api.ErrUnreachable
		}
		return err
	})
}

// Watch calls watch, a read-only operation that may last for hours. If the session's temporary peer blocks a permanent
// one from starting, Watch stops it, connects to the permanent peer and calls watch again. It does the same when
// another command's temporary peer stops.
func (s *Session) Watch(ctx context.Context, watch func(ctx context.Context) error) error {
	for {
		watching, end := context.WithCancel(ctx)
		own, requested := s.stop != nil, make(chan bool, 1)
		go func() {
			takeover := own && awaitTakeover(watching, s.Home)
			if takeover {
				end()
			}
			requested <- takeover
		}()
		err := watch(watching)
		end()
		takenOver := <-requested && errors.Is(err, context.Canceled)
		peerGone := s.borrowed && errors.Is(err, api.ErrUnreachable)
		if ctx.Err() != nil || !takenOver && !peerGone {
			return err
		}
		if err := s.close(); err != nil {
			return err
		}
		if err := s.open(ctx); err != nil {
			return err
		}
	}
}

// awaitTakeover returns true once a permanent peer is waiting for the home's lock, or false when ctx ends.
func awaitTakeover(ctx context.Context, h *home.Home) bool {
	for {
		if requested, err := h.HasWaiter(); requested && err == nil {
			return true
		}
		if wake.Sleep(ctx, pollInterval) != nil {
			return false
		}
	}
}

// DialRunning connects to the peer that is running or starting in a home. It returns nil if there is none.
func DialRunning(ctx context.Context, h *home.Home) (*api.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, startingTimeout)
	defer cancel()
	for {
		holder, running, err := h.Holder()
		if err != nil {
			return nil, WithCode(ExitInternal, err)
		}
		requested, err := h.HasWaiter()
		if err != nil {
			return nil, WithCode(ExitInternal, err)
		}
		if !running && !requested {
			return nil, nil
		}
		if client := DialNow(ctx, h); client != nil {
			return client, nil
		}
		if wake.Sleep(ctx, pollInterval) != nil {
			if !running {
				return nil, Fail(ExitUnreachable, "a peer is starting in home %s but does not respond", h.Dir())
			}
			return nil, Fail(ExitUnreachable, "pid %d (%s) has locked home %s, but its API does not respond", holder.PID, holder.Command, h.Dir())
		}
	}
}

// AwaitRunning waits until the home's peer responds, and returns the connection.
func AwaitRunning(ctx context.Context, h *home.Home) (*api.Client, error) {
	for {
		if client := DialNow(ctx, h); client != nil {
			return client, nil
		}
		if wake.Sleep(ctx, pollInterval) != nil {
			return nil, ctx.Err()
		}
	}
}

// pollInterval is the time between checks of a home's lock and socket, which other processes change without notice.
const pollInterval = 50 * time.Millisecond

// DialNow connects to the home's peer without waiting. It returns nil if the peer does not respond.
func DialNow(ctx context.Context, h *home.Home) *api.Client {
	r, err := h.Running()
	if err != nil {
		return nil
	}
	c := api.Dial(r.API)
	if err := c.Get(ctx, api.RouteWait, "", url.Values{"for": {"api"}}, new(api.Self)); err != nil {
		c.Close()
		return nil
	}
	return c
}

// start runs a temporary peer in this process until the session is closed.
func (s *Session) start(ctx context.Context) error {
	cmd := s.cmd
	SetupLog(home.Log{Level: "error", Format: s.Home.Config().Log.Format}, cmd.Root().ErrWriter)
	// A temporary peer serves neither metrics nor the aggregator's page.
	s.Home.Config().Metrics.Listen, s.Home.Config().Aggregator.Listen = "", ""
	d, err := NewDaemon(ctx, cmd, s.Home, true)
	if err != nil {
		return err
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 1)
	go func() { done <- d.Run(running) }()
	s.stop = func() error {
		// Other commands may be using this peer.
		drained, cancelDrain := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
		defer cancelDrain()
		err := d.Drain(drained)
		cancel()
		return errors.Join(ignoreDeadline(err), <-done)
	}
	select {
	case <-d.Serving():
	case err := <-done:
		cancel()
		s.stop = nil
		return WithCode(ExitInternal, err)
	case <-ctx.Done():
		cancel()
		s.stop = nil
		return errors.Join(ctx.Err(), <-done)
	}
	path, err := s.Home.SocketPath()
	if err != nil {
		return errors.Join(WithCode(ExitInternal, err), s.stop())
	}
	s.Client = api.Dial(path)
	err = s.Get(ctx, api.RouteWait, "", url.Values{"for": {"mesh"}, "timeout": {s.meshTimeout().String()}}, new(api.Self))
	if err != nil && ctx.Err() == nil {
		fmt.Fprintf(cmd.Root().ErrWriter, "allegro: continuing without all validators connected: %s\n", format.Printable(err.Error()))
	}
	return nil
}

// meshTimeout returns how long a temporary peer may wait for the network: at most the command's --timeout.
func (s *Session) meshTimeout() time.Duration {
	if own := s.cmd.Duration("timeout"); own > 0 {
		return min(own, meshTimeout)
	}
	return meshTimeout
}

// ignoreDeadline returns nil for a timeout, and any other error unchanged.
func ignoreDeadline(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return nil
	}
	return err
}

// close disconnects, and stops the peer if the session started it.
func (s *Session) close() error {
	s.Client.Close()
	stop := s.stop
	if s.stop = nil; stop == nil {
		return nil
	}
	if err := stop(); err != nil {
		return Fail(ExitInternal, "stopping the peer: %w", err)
	}
	return nil
}

// WithSession is [WithOutput] for an action that needs the home's peer.
func WithSession(run func(ctx context.Context, cmd *Command, s *Session, asJSON bool) error) ActionFunc {
	return WithOutput(func(ctx context.Context, cmd *Command, asJSON bool) error {
		return RunSession(ctx, cmd, func(s *Session) error { return run(ctx, cmd, s, asJSON) })
	})
}

// RunSession opens a session, calls run and closes the session. It applies [APIError] to the error of run.
func RunSession(ctx context.Context, cmd *Command, run func(s *Session) error) (err error) {
	s, err := openSession(ctx, cmd)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	return APIError(run(s))
}

// APIError attaches an exit code and a hint to an error from a peer's API, unless it already has a code.
func APIError(err error) error {
	var apiErr *api.Error
	switch {
	case HasCode(err):
		return err
	case errors.As(err, &apiErr):
		return WithHint(WithCode(apiExitCode(apiErr), err), apiErr.Hint)
	case errors.Is(err, api.ErrUnreachable):
		return WithCode(ExitUnreachable, err)
	}
	return err
}

func apiExitCode(e *api.Error) int {
	switch e.Code {
	case api.CodeUsage, api.CodeWrongRole, api.CodeNotFound, api.CodeNeedsAddress:
		return ExitUsage
	case api.CodeDeadline:
		return ExitDeadline
	case api.CodeUnreachable:
		return ExitUnreachable
	case api.CodeRival:
		return ExitConflict
	case api.CodeRepeated:
		return ExitRejected
	case api.CodeInternal:
		return ExitInternal
	}
	return fastpay.Classify(e).Exit
}

// NewDaemon creates the peer of a home. A momentary peer lives only as long as the command. Errors get their exit code
// from [HomeError].
func NewDaemon(ctx context.Context, cmd *Command, h *home.Home, momentary bool) (*daemon.Daemon, error) {
	d, err := daemon.New(ctx, h, daemon.Options{
		Version: BuildVersion(), Command: home.CommandName(os.Args), Momentary: momentary, Now: time.Now, FS: vfs.Default,
		Password: func(common.Address) (string, error) { return AccountPassword(ctx, cmd, h, false) },
	})
	if err != nil {
		return nil, HomeError(err)
	}
	return d, nil
}

// Temporary reports whether the peer was started for this command and stops with it.
func (s *Session) Temporary() bool { return s.stop != nil }
