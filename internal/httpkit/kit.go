// Package httpkit has the parts that the HTTP APIs of the aggregator and the client share: errors, checks of host and
// origin, limits, parsing of queries and bodies, and server-sent events. It defines no routes.
package httpkit

import (
	"net/http"
	"time"

	log "github.com/ipfs/go-log/v2"
	"github.com/klauspost/compress/gzhttp"
	"github.com/prometheus/client_golang/prometheus"
)

var logger = log.Logger("allegro/httpapi")

// Config configures a Kit.
type Config struct {
	Hosts      []string // allowed Host headers, in addition to localhost and IP addresses
	Origins    []string // foreign origins whose pages may read and write
	Limits     Limits
	Hints      Hints
	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Limits restricts the resources that callers can use. All values must be positive.
type Limits struct {
	Body              int64         // bytes of a request's body
	Streams           int           // concurrent long-lived requests
	Requests, Writes  float64       // reads and writes per second and address
	Burst, WriteBurst int           // burst sizes for those rates
	Slow              time.Duration // time for a caller to receive a response
	Request           time.Duration // time to handle an ordinary request
}

// Kit serves the routes of one API. It is safe for concurrent use.
type Kit struct {
	cfg     Config
	guard   *guard
	metrics *metrics
	streams chan struct{} // semaphore for long-lived requests
	// compressed applies to JSON responses only. A compressor for each open stream would use too much memory.
	compressed func(http.Handler) http.HandlerFunc
}

// New returns a kit. It fails if a host or an origin is invalid.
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
