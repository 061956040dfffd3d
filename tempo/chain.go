package tempo

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/rpc"
	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Chain is a JSON-RPC client of a Tempo node, with optional backup nodes. Apart from bounded caches of outcomes and
// backings it holds no chain state. It does not retry failed requests: the caller decides that from the sentinel
// errors.
//
// All methods are safe for concurrent use. Each request is bounded by the caller's context and by
// [Options.RequestTimeout]. The transfers of a returned outcome are shared between callers and must not be modified.
type Chain struct {
	opts    Options
	metrics *metrics
	source  accountSource

	failover *failover

	receive   receivePolicySupport
	outcomes  *lru.Cache[tx76.Slot, cachedOutcome]
	backings  *lru.Cache[backingKey, Backing]
	recent    *recentAccounts
	pruned    *lru.Cache[tx76.Slot, prunedOutcome]
	progress  searchProgress[tx76.Slot] // of searches for outcomes
	outflows  searchProgress[revertKey] // of searches for outflows
	finalized atomic.Uint64             // highest block number seen with the finalized tag
	height    atomic.Uint64             // highest block number seen with any tag
	closed    atomic.Bool
}

// Dial returns a client of the node at rawURL, whose scheme must be http, https, ws or wss. A WebSocket URL carries
// both requests and the subscription to new heads. With an HTTP URL, the client subscribes at [Options.Heads] or by
// WebSocket on the same host and port, and polls if the node supports neither. While the node does not respond,
// [Options.Backups] replace it.
//
// Dial fails only for an invalid URL. It makes one connection attempt within ctx. If the node is down, later requests
// connect again.
func Dial(ctx context.Context, rawURL string, opts Options) (*Chain, error) {
	primary, err := newNode(rawURL, opts.Heads)
	if err != nil {
		return nil, err
	}
	all := []*node{primary}
	for i, backup := range opts.Backups {
		n, err := newNode(backup, "")
		if err != nil {
			return nil, fmt.Errorf("backup %d: %w", i+1, err)
		}
		all = append(all, n)
	}
	c := newChain(all, opts)
	c.connect(ctx)
	return c, nil
}

// New returns a client that uses an existing connection, such as the in-process connection to the embedded chain. Close
// closes client. Backups are not supported.
func New(client *rpc.Client, opts Options) *Chain {
	return newChain([]*node{connectedNode(client)}, opts)
}

// newChain returns a Chain for a primary node, which is first in all, and its backups.
func newChain(all []*node, opts Options) *Chain {
	opts = opts.withDefaults()
	c := &Chain{
		opts:     opts,
		metrics:  newMetrics(opts.Registerer, opts.Now),
		receive:  receivePolicySupport{lock: make(chan struct{}, 1)},
		outcomes: newCache[tx76.Slot, cachedOutcome](opts.OutcomeCache),
		backings: newCache[backingKey, Backing](maxBackings),
		recent:   &recentAccounts{recent: newCache[common.Address, struct{}](maxRecentAccounts)},
		pruned:   newCache[tx76.Slot, prunedOutcome](maxPrunedOutcomes),
		progress: searchProgress[tx76.Slot]{newCache[tx76.Slot, uint64](maxSearchProgress)},
		outflows: searchProgress[revertKey]{newCache[revertKey, uint64](maxSearchProgress)},
	}
	for _, n := range all {
		n.logRange.Store(opts.LogRange)
	}
	c.source = newAccountSource(c)
	c.failover = &failover{all: all, opts: &c.opts, metrics: c.metrics}
	return c
}

// newCache returns an LRU cache. size must be positive.
func newCache[K comparable, V any](size int) *lru.Cache[K, V] {
	cache, err := lru.New[K, V](size)
	if err != nil {
		panic(err)
	}
	return cache
}

// connect makes one attempt to connect to the primary node before the first request.
func (c *Chain) connect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.RequestTimeout)
	defer cancel()
	n := c.failover.active()
	if err := n.calls.connect(ctx); err != nil {
		c.opts.Logger.Warnw("chain node is not reachable yet", "host", n.host, "error", err)
	}
}

// Node returns the host of the active node, without the rest of its URL, and whether it is a backup.
func (c *Chain) Node() (host string, backup bool) {
	n := c.failover.active()
	return n.host, n != c.failover.all[0]
}

// Silent returns the time since which the active node has not responded, or the zero time if it responds.
func (c *Chain) Silent() time.Time {
	c.failover.mu.Lock()
	defer c.failover.mu.Unlock()
	return c.failover.failingSince
}

// Close closes the connections and cancels pending requests. Later requests fail.
func (c *Chain) Close() {
	c.closed.Store(true)
	for _, n := range c.failover.all {
		n.close()
	}
}

// ChainID returns the id of the node's chain, which transactions include in their signatures.
func (c *Chain) ChainID(ctx context.Context) (uint64, error) {
	var id hexutil.Uint64
	if err := c.call(ctx, query{"eth_chainId", nil, &id}); err != nil {
		return 0, err
	}
	return uint64(id), nil
}
