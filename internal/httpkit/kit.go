// Package httpkit is what the HTTP APIs of aggregators and clients share: errors, the guard before every
// route, limits, queries and bodies, and streams of events. It knows no route.
package httpkit

import (
	"net/http"
	"time"

	log "github.com/ipfs/go-log/v2"
	"github.com/klauspost/compress/gzhttp"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/httpapi")

// Config is what a Kit needs.
type Config struct {
	Hosts      []string // names in Host headers that are answered beside localhost and IP addresses
	Origins    []string // of pages elsewhere that may read and write
	Limits     Limits
	Hints      Hints
	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Limits bound what others can make a server hold and do. All are above zero.
type Limits struct {
	Body              int64         // bytes of a request's body
	Streams           int           // requests that stay open
	Requests, Writes  float64       // reads, and other requests, of one address in a second
	Burst, WriteBurst int           // how many of them may come at once
	Slow              time.Duration // for a reader to receive what was sent
	Request           time.Duration // for the work on a request that does not stay open
}

// Kit serves the routes of one API. Safe for concurrent use.
type Kit struct {
	cfg     Config
	guard   *guard
	metrics *metrics
	streams chan struct{} // holds one per request that stays open
	// compressed is for documents alone: a compressor for each open stream would take too much memory.
	compressed func(http.Handler) http.HandlerFunc
}

// New returns a kit. The error names a host or an origin that is none.
func New(cfg Config) (k *Kit, err error) {
	k = &Kit{cfg: cfg, streams: make(chan struct{}, cfg.Limits.Streams)}
	if k.guard, err = newGuard(&cfg); err != nil {
		return nil, err
	}
	if k.compressed, err = gzhttp.NewWrapper(gzhttp.EnableZstd(false), gzhttp.ContentTypes([]string{"application/json"})); err != nil {
		return nil, err
	}
	k.metrics = newMetrics(cfg.Registerer)
	return k, nil
}
