// Package httpkit has the parts that the HTTP APIs of the aggregator and the client share: errors, checks of host and
// origin, limits, parsing of queries and bodies, and server-sent events. It defines no routes.
package httpkit

import (
	"cmp"
	"net/http"
	"net/netip"
	"time"

	log "github.com/ipfs/go-log/v2"
	"github.com/klauspost/compress/gzhttp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/allegro-p2p/allegro/internal/fair"
)

var logger = log.Logger("allegro/httpapi")

// Config configures a Kit.
type Config struct {
	Hosts      []string       // allowed Host headers, in addition to localhost and IP addresses
	Origins    []string       // foreign origins whose pages may read and write
	Proxies    []netip.Prefix // callers whose X-Forwarded-For header is trusted
	Limits     Limits
	Hints      Hints
	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Limits restricts the resources that callers can use. Values without a default must be positive.
type Limits struct {
	Body              int64         // bytes of a request's body
	Streams           int           // open event streams, and as many waiting requests
	StreamShare       int           // the part of each for one source; 0 means all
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
	// Event streams and waiting requests have separate pools, so that idle readers cannot block payments.
	connections, streams, waits *fair.Pool
	// compressed applies to JSON responses only. A compressor for each open stream would use too much memory.
	compressed func(http.Handler) http.HandlerFunc
}

const (
	minConnections = 1_024
	// shortConnections is the number of connections that a source may have in addition to those of long-lived requests.
	shortConnections = 32
)

// New returns a kit. It fails if a host or an origin is invalid.
func New(cfg Config) (k *Kit, err error) {
	// Peer connections can take three quarters of the files, and the store fails if it cannot open one.
	connections := min(max(4*cfg.Limits.Streams, minConnections), maxFiles()/8)
	streams := min(cfg.Limits.Streams, connections/2)
	share := max(streams*cmp.Or(cfg.Limits.StreamShare, cfg.Limits.Streams)/cfg.Limits.Streams, 1)
	k = &Kit{
		cfg: cfg, connections: fair.NewPool(connections, 2*share+shortConnections),
		streams: fair.NewPool(streams, share), waits: fair.NewPool(streams, share),
	}
	if k.guard, err = newGuard(&cfg); err != nil {
		return nil, err
	}
	if k.compressed, err = gzhttp.NewWrapper(gzhttp.EnableZstd(false), gzhttp.ContentTypes([]string{"application/json"})); err != nil {
		return nil, err
	}
	k.metrics = newMetrics(cfg.Registerer)
	return k, nil
}
