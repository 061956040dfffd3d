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

// Chain talks to a Tempo node by JSON-RPC, the peer's own or a backup of it. It keeps no state of the chain
// but a bounded memory of outcomes and backings, and makes no attempt twice: what to do
// about an error is the caller's decision, see the sentinel errors.
//
// All methods are safe for concurrent use. Each exchange with the node is
// bounded by the caller's context and by [Options.RequestTimeout]. The transfers
// of an outcome are shared by all who were given it and must not be changed.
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
	finalized atomic.Uint64 // highest number seen under the finalized tag
	height    atomic.Uint64 // highest number seen under any
}

// Dial returns a client of the node at rawURL, whose scheme is http, https, ws
// or wss. A ws URL is used for everything. With an http URL, new heads are
// subscribed to by ws on the same host and port where the node offers that, or at
// [Options.Heads], else they are polled. While that node gives no answer, those of
// [Options.Backups] are used in its place.
//
// Only a URL that cannot be used is an error. Dial tries to connect once,
// within ctx, but a node that is down is dialled again by the requests that
// need it.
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

// New returns a client of the node behind an existing connection, for example
// the in-process one of the embedded chain. Close closes client. There are no
// backups.
func New(client *rpc.Client, opts Options) *Chain {
	return newChain([]*node{connectedNode(client)}, opts)
}

// newChain assembles a Chain of the own node and its backups.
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

// connect dials the own node once, ahead of the first request.
func (c *Chain) connect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.RequestTimeout)
	defer cancel()
	n := c.failover.active()
	if err := n.calls.connect(ctx); err != nil {
		c.opts.Logger.Warnw("chain node is not reachable yet", "host", n.host, "error", err)
	}
}

// Node returns the host of the node in use, without what else its URL may hold,
// and whether that is a backup.
func (c *Chain) Node() (host string, backup bool) {
	n := c.failover.active()
	return n.host, n != c.failover.all[0]
}

// Silent returns since when the node in use gives no answer; zero while it does.
func (c *Chain) Silent() time.Time {
	c.failover.mu.Lock()
	defer c.failover.mu.Unlock()
	return c.failover.failingSince
}

// Close ends the connections and with them every request under way. Requests
// made later fail.
func (c *Chain) Close() {
	for _, n := range c.failover.all {
		n.close()
	}
}

// ChainID returns the id of the node's chain, the one that transactions sign.
func (c *Chain) ChainID(ctx context.Context) (uint64, error) {
	var id hexutil.Uint64
	if err := c.call(ctx, query{"eth_chainId", nil, &id}); err != nil {
		return 0, err
	}
	return uint64(id), nil
}
