package wire

import (
	"sync"

	"github.com/ethereum/go-ethereum/common/lru"
	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"
)

// LimiterPeers is the number of peers that a Limiter remembers. It is far above the number of connections that a node
// keeps, so a peer gets a fresh bucket only long after it has left.
const LimiterPeers = 4096

// Limiter gives each peer a token bucket, including peers on loopback. It is safe for concurrent use.
type Limiter struct {
	perSecond rate.Limit
	burst     int

	mu      sync.Mutex
	buckets lru.BasicLRU[peer.ID, *rate.Limiter] // guarded by mu
}

// NewLimiter returns a Limiter with the given rate for each peer.
func NewLimiter(perSecond rate.Limit, burst int) *Limiter {
	return &Limiter{perSecond: perSecond, burst: burst, buckets: lru.NewBasicLRU[peer.ID, *rate.Limiter](LimiterPeers)}
}

// Allow takes a token from the peer's bucket and reports whether there was one.
func (l *Limiter) Allow(id peer.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	bucket, ok := l.buckets.Get(id)
	if !ok {
		bucket = rate.NewLimiter(l.perSecond, l.burst)
		l.buckets.Add(id, bucket)
	}
	return bucket.Allow()
}
