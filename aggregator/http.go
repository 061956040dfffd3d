package aggregator

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"

	"github.com/allegro-p2p/allegro/aggregator/httpapi"
	"github.com/allegro-p2p/allegro/aggregator/web"
	"github.com/allegro-p2p/allegro/internal/httpkit"
	"github.com/allegro-p2p/allegro/p2p/document"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/prometheus/client_golang/prometheus"
)

// HTTPConfig configures an aggregator's page and API.
type HTTPConfig struct {
	File    *netfile.File
	Version string // of the program
	// Hosts and Origins are the host names and origins that are allowed in addition to the local machine. See
	// [httpapi.Config].
	Hosts, Origins []string
	Proxies        []netip.Prefix // see [httpapi.Config]
	Limits         httpapi.Limits // the zero value selects [httpapi.DefaultLimits]
	// Demo replays the demo scene. It is nil outside a demo.
	Demo     httpapi.Demo
	Gatherer prometheus.Gatherer
}

// HTTP returns the server for the aggregator's page and API. Call it at most once, and keep the aggregator running
// while the server is.
func (a *Aggregator) HTTP(cfg HTTPConfig) (*httpapi.Server, error) {
	page, err := web.Handler()
	if err != nil {
		return nil, fmt.Errorf("aggregator: %w", err)
	}
	describer := document.NewDescriber(cfg.File, a.cfg.Rules, a.Node(), a.Replica())
	return httpapi.New(httpapi.Config{
		File: cfg.File, Rules: a.cfg.Rules, Archive: NewBulletin(a.archive, describer), Chain: a.Replica(), Node: a.Node(), Relay: a.relay,
		Page: page, Describer: describer, Health: a.Health, Demo: cfg.Demo, Version: cfg.Version, Boot: a.cfg.Boot, Hosts: cfg.Hosts, Origins: cfg.Origins,
		Transfers: a.transfers, Proxies: cfg.Proxies, Limits: cmp.Or(cfg.Limits, httpapi.DefaultLimits()),
		Now: a.cfg.Now, Wall: a.cfg.Wall, Registerer: a.cfg.Registerer, Gatherer: cfg.Gatherer,
	})
}

// URL returns the URL at which a local browser reaches a listening address.
func URL(addr net.Addr) string { return httpkit.URL(addr) }
