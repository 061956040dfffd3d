package quota

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common/lru"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/allegro-p2p/allegro/internal/fair"
	"github.com/allegro-p2p/allegro/internal/wake"
)

// ErrExceeded means that a peer or its address has used up its budget.
var ErrExceeded = errors.New("too many requests")

const (
	// maxDebt is the longest time for which a sender is refused after its last charge.
	maxDebt = time.Minute
	// maxWait limits [Budget.Wait] to less than a request's deadline.
	maxWait = 2 * time.Second
	// waitStep is how often Wait checks a debt, which a refund can end early.
	waitStep = 50 * time.Millisecond
)

// Rate is the token bucket of one peer.
type Rate struct {
	PerSecond, Burst float64
	// Peers is the number of such buckets that one source may use together.
	Peers float64
}

// Budget gives a token bucket to each peer, and one to each source other than [fair.Local]. It is safe for concurrent use.
type Budget struct {
	guard *Guard
	input string
	rate  Rate

	mu      sync.Mutex // guards the fields below
	peers   lru.BasicLRU[peer.ID, *bucket]
	sources lru.BasicLRU[fair.Source, *bucket] // their tokens count rate.Peers times
}

// bucket can be overdrawn and refunded, unlike the one of package rate.
type bucket struct {
	tokens float64
	filled time.Time
}

// NewBudget returns a budget for the named input.
func (g *Guard) NewBudget(input string, rate Rate) *Budget {
	return &Budget{
		guard: g, input: input, rate: rate,
		peers: lru.NewBasicLRU[peer.ID, *bucket](remembered), sources: lru.NewBasicLRU[fair.Source, *bucket](remembered),
	}
}

// refill returns a key's bucket with its current tokens.
func refill[K comparable](buckets *lru.BasicLRU[K, *bucket], key K, rate Rate) *bucket {
	now := time.Now()
	b, known := buckets.Get(key)
	if !known {
		b = &bucket{rate.Burst, now}
		buckets.Add(key, b)
	}
	b.tokens = min(max(b.tokens, -rate.PerSecond*maxDebt.Seconds())+rate.PerSecond*now.Sub(b.filled).Seconds(), rate.Burst)
	b.filled = now
	return b
}

// take takes tokens from both of a peer's buckets, if they have enough or overdraw is set.
func (b *Budget) take(id peer.ID, cost int, overdraw bool) bool {
	source, tokens := b.guard.Source(id), float64(cost)
	b.mu.Lock()
	defer b.mu.Unlock()
	own, shared := refill(&b.peers, id, b.rate), &bucket{tokens: b.rate.Burst}
	if source != fair.Local {
		shared = refill(&b.sources, source, b.rate)
	}
	if !overdraw && min(own.tokens, shared.tokens*b.rate.Peers) < tokens {
		return false
	}
	own.tokens -= tokens
	shared.tokens -= tokens / b.rate.Peers
	return true
}

// Allow takes cost if the peer can afford it. With 0 it reports whether the peer is free of debt.
func (b *Budget) Allow(id peer.ID, cost int) bool {
	allowed := b.take(id, cost, false)
	if !allowed {
		b.guard.Throttled(b.input)
	}
	return allowed
}

// Charge takes a cost that has already arisen, or refunds a negative one. Trusted peers are exempt.
func (b *Budget) Charge(id peer.ID, cost int) {
	if !b.guard.Trusted(id) {
		b.take(id, cost, true)
	}
}

// Wait is like Allow, but waits briefly for the tokens, which slows an honest peer down instead of failing its request.
// Trusted peers are exempt.
func (b *Budget) Wait(ctx context.Context, id peer.ID, cost int) error {
	if b.guard.Trusted(id) || b.Allow(id, cost) {
		return nil
	}
	for range maxWait / waitStep {
		if err := wake.Sleep(ctx, waitStep); err != nil || b.take(id, cost, false) {
			return err
		}
	}
	return ErrExceeded
}
