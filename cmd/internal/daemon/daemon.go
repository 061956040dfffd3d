// Package daemon runs a home directory in the role that its config.toml names. Package control provides the parts that
// all roles share. This package adds the validator's and the aggregator's parts, and the export of traces.
package daemon

import (
	"context"
	"errors"

	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/client"
	"github.com/allegro-p2p/allegro/cmd/internal/otlp"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/peer"
)

// Options holds the settings that do not come from the home directory.
type Options = control.Options

// Daemon is a peer of any role. Create it with [New] and run it once.
type Daemon struct {
	*control.Server
	spans *otlp.Export // nil unless the environment enables tracing
}

// New locks a home directory and builds its peer. Nothing listens yet. The error wraps [home.ErrInUse] if another
// process holds the home or its vote key. After a successful call, the caller must call [Daemon.Run] or [Daemon.Close].
func New(ctx context.Context, h *home.Home, opts Options) (_ *Daemon, err error) {
	d := new(Daemon)
	d.Server, err = control.Open(ctx, h, opts, func(cfg *peer.Config) (err error) {
		if cfg.Node.Role == p2p.RoleAggregator {
			cfg.Clock = archive.Clock
		}
		d.spans, err = openSpans(ctx, h, opts.Version)
		cfg.Tracer = d.spans.Tracer()
		return err
	})
	if err != nil {
		d.spans.Close()
		return nil, err
	}
	switch h.Config().Node.Role {
	case p2p.RoleValidator:
		err = d.attachValidator()
	case p2p.RoleClient:
		_, err = client.Attach(d.Server)
	default:
		err = d.attachAggregator()
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// Run is [control.Server.Run], and exports the remaining traces afterwards.
func (d *Daemon) Run(ctx context.Context) error {
	defer d.closeSpans()
	return d.Server.Run(ctx)
}

// Close releases a daemon that was not run.
func (d *Daemon) Close() error {
	defer d.closeSpans()
	return d.Server.Close()
}

func (d *Daemon) closeSpans() {
	d.spans.Close()
	d.spans = nil
}
