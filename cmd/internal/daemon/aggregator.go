package daemon

import (
	"errors"
	"time"

	"github.com/allegro-p2p/allegro/aggregator"
	"github.com/allegro-p2p/allegro/aggregator/archive"
	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/internal/control"
	"github.com/allegro-p2p/allegro/internal/home"
	"github.com/allegro-p2p/allegro/p2p/replica"
)

func (d *Daemon) attachAggregator() error {
	cfg := aggregator.ConfigOn(d.Peer)
	cfg.Retention = retention(d.Home)
	a, err := aggregator.New(cfg)
	if err != nil {
		return err
	}
	role := control.Role{Role: a, History: archiveHistory{a.Archive()}}
	if d.Home.Config().Aggregator.Listen != "" {
		page, err := a.HTTP(d.pageConfig())
		if err != nil {
			return errors.Join(err, a.Node().Close())
		}
		role.ServePage = page.Serve
	}
	d.Attach(role)
	return nil
}

func retention(h *home.Home) archive.Retention {
	cfg := h.Config().Aggregator
	return archive.Retention{Time: time.Duration(cfg.RetentionTime), Bytes: uint64(cfg.RetentionSize)}
}

func (d *Daemon) pageConfig() aggregator.HTTPConfig {
	cfg := d.Home.Config().Aggregator
	limits := httpapi.DefaultLimits()
	limits.Requests, limits.Burst = float64(cfg.ReadsPerSecond), 4*cfg.ReadsPerSecond
	limits.Writes, limits.WriteBurst = float64(cfg.WritesPerSecond), 3*cfg.WritesPerSecond
	limits.Streams, limits.StreamShare = cfg.Streams, max(cfg.Streams/16, 1)
	return aggregator.HTTPConfig{
		File: d.File, Version: d.Options.Version, Hosts: cfg.Hosts, Origins: cfg.CORS, Proxies: cfg.Proxies(), Limits: limits, Gatherer: d.Registry,
	}
}

// archiveHistory adapts an archive to [control.History].
type archiveHistory struct{ *archive.Archive }

func (h archiveHistory) Records(f replica.Filter) (replica.Page, error) {
	page, err := h.Archive.Records(archive.Filter{Stage: f.Stage, Address: f.Address, Since: f.Since, Until: f.Until, Limit: f.Limit, Before: f.Before})
	return replica.Page(page), err
}
