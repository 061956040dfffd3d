package tempo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"golang.org/x/sync/errgroup"

	"github.com/allegro-p2p/allegro/tempo/internal/bloom"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Defaults of [FollowerConfig]. The comments of its fields give the reasons.
const (
	defaultPollInterval   = 500 * time.Millisecond
	defaultMinBackoff     = 250 * time.Millisecond
	defaultMaxBackoff     = 10 * time.Second
	defaultMaxRange       = 32
	defaultMaxUnfinalized = 4096
)

// maxReorgRetries is the number of consecutive polls that may fail with [ErrUnavailable], as during a reorganisation,
// before the node counts as down.
const maxReorgRetries = 3

// FollowerConfig configures a [Follower]. A zero or negative value selects the field's default.
type FollowerConfig struct {
	// Finality is the tag of the blocks that count as final. The default is [Finalized]. Use [Latest] for a development
	// chain that finalizes nothing; any reorganisation is then a finality violation.
	Finality Tag

	// Tokens are the TIP-20 tokens whose transfers are reported.
	Tokens []common.Address

	// NonceKeys returns the 2D nonce keys whose uses are reported. A payment network has only a few. If NonceKeys is
	// nil, all uses are reported.
	NonceKeys func() []uint256.Int

	// Scope selects the accounts whose transfers are reported. [Everybody] is more than a peer needs, and on a public
	// chain more than it can read.
	Scope Scope

	// Holds reports whether this peer holds payments of a lane. The follower reads a transaction's transfers only for
	// such lanes; other outcomes are partial. If Holds is nil, it reads those of all lanes.
	Holds func(tx76.Lane) bool

	// OutflowWait limits the time for which a poll searches for the outflows of reverted payments; see [OutflowWindow]. If that
	// search is too slow or fails, the outcomes that depend on it are partial, and [Chain.OutcomesAt] completes them. By default,
	// a block is reported only after its search has succeeded.
	OutflowWait time.Duration

	// Start is the first block whose outcomes and touched accounts are reported. If it is 0 or not yet final, reporting
	// starts after the block that is final when Run begins.
	Start uint64

	// Anchor is an optional final block from an earlier run. The node must have the same block, and nothing is reported
	// until the node has finalized it.
	Anchor Header

	// PollInterval is the longest time between two polls, with or without a head subscription. It bounds the delay in
	// noticing a missed head, or a block that becomes final between two heads. The default of 500 ms is Tempo's block
	// time. A poll costs one small batch request.
	PollInterval time.Duration

	// MinBackoff and MaxBackoff bound the delay after a failed poll or a lost subscription. The delay doubles with each
	// consecutive failure. The defaults are 250 ms, about the restart time of a node behind a proxy, and 10 s, so that
	// a recovered node is used again promptly.
	MinBackoff, MaxBackoff time.Duration

	// MaxRange is the largest number of blocks that one poll reads and reports while catching up. The actual number is
	// halved after each failure to read them, in case the responses were too large, and grows after each success. The default
	// is 32: the logs of 32 blocks with 500 payments each are about 20 MB of JSON, just below the nodes' limit for a batch
	// response.
	MaxRange int

	// MaxUnfinalized bounds the unfinalized blocks that the follower keeps in memory. If finality stalls for longer,
	// Latest stops advancing until finality resumes. The default of 4,096 is half an hour of Tempo's blocks.
	MaxUnfinalized int

	// Jitter returns random numbers in [0, 1) for the backoff delays. Two goroutines call it. The default is
	// math/rand/v2's Float64.
	Jitter func() float64
}

// withDefaults fills in the unset fields and validates the others.
func (c FollowerConfig) withDefaults() (FollowerConfig, error) {
	switch c.Finality {
	case "":
		c.Finality = Finalized
	case Finalized, Latest:
	default:
		return c, fmt.Errorf("unknown finality %q: use %q or %q", c.Finality, Finalized, Latest)
	}
	if c.PollInterval <= 0 {
		c.PollInterval = defaultPollInterval
	}
	if c.MinBackoff <= 0 {
		c.MinBackoff = defaultMinBackoff
	}
	if c.MaxBackoff <= 0 {
		c.MaxBackoff = max(defaultMaxBackoff, c.MinBackoff)
	}
	if c.MaxBackoff < c.MinBackoff {
		return c, fmt.Errorf("MaxBackoff %v must be at least MinBackoff %v", c.MaxBackoff, c.MinBackoff)
	}
	if c.MaxRange <= 0 {
		c.MaxRange = defaultMaxRange
	}
	if c.MaxUnfinalized <= 0 {
		c.MaxUnfinalized = defaultMaxUnfinalized
	}
	if c.Jitter == nil {
		c.Jitter = rand.Float64
	}
	return c, nil
}

// Follower reports the blocks of a [Chain] in order. A head notification triggers a poll and saves the request for the
// latest block. Every block is still read and linked to its parent, so a lost notification or connection loses no data.
// After a long outage the follower may skip blocks instead, which it reports in [Update.Skipped].
type Follower struct {
	chain *Chain
	cfg   FollowerConfig

	// These fields belong to the goroutine that polls.
	window          *window     // nil until the first poll has found its starting block
	reported        bool        // an update has been reported
	backingsAt      common.Hash // the final block at which backings were last read
	span            int         // blocks read per poll, 1 to cfg.MaxRange
	fastGrowthLimit int         // span doubles up to this value and then grows by one, because a larger span has failed
	narrowing       narrowing
	accountBits     bloom.Cache // every block is tested for thousands of accounts

	mu       sync.Mutex // guards the fields below
	status   Status
	backings map[common.Address]backingRead // by token
}

// NewFollower returns a follower of chain. It shares the clock, logger and metrics of chain, so a Chain must have at
// most one Follower.
func NewFollower(chain *Chain, cfg FollowerConfig) (*Follower, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("chain follower: %w", err)
	}
	return &Follower{chain: chain, cfg: cfg, span: cfg.MaxRange, fastGrowthLimit: cfg.MaxRange, backings: make(map[common.Address]backingRead)}, nil
}

// Run follows the chain until ctx ends, and calls handle with each update, sequentially and from one goroutine. It
// retries after every node failure. It returns the error of ctx, the unwrapped error of handle, or
// [ErrFinalityViolated]. Call Run only once. If the connection hangs when ctx ends, unsubscribing takes up to ten
// seconds.
func (f *Follower) Run(ctx context.Context, handle func(Update) error) error {
	group, ctx := errgroup.WithContext(ctx)
	heads := make(chan rpcHeader, 1) // only the latest head matters
	group.Go(func() error {
		f.watchHeads(ctx, heads)
		return nil
	})
	group.Go(func() error {
		f.watchNodes(ctx)
		return nil
	})
	group.Go(func() error { return f.follow(ctx, handle, heads) })
	return group.Wait()
}

// Status returns the current state of the connection to the node. It is safe for concurrent use.
func (f *Follower) Status() Status {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status
}

// follow polls the chain until a fatal error occurs.
func (f *Follower) follow(ctx context.Context, handle func(Update) error, heads <-chan rpcHeader) error {
	pause := backoff{min: f.cfg.MinBackoff, max: f.cfg.MaxBackoff, jitter: f.cfg.Jitter}
	var notified rpcHeader
	for {
		switched := f.chain.failover.switched.Next()
		update, err := f.poll(ctx, notified)
		notified = rpcHeader{}
		wait := f.cfg.PollInterval
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, ErrFinalityViolated):
			f.pollFailed(err)
			f.chain.opts.Logger.Errorw("finality violated", "error", err)
			return err
		case err != nil:
			// A reorganisation during a poll counts as an outage only if it keeps happening.
			if !errors.Is(err, ErrUnavailable) || pause.failures >= maxReorgRetries {
				f.pollFailed(err)
			}
			wait = pause.next()
		default:
			f.pollSucceeded()
			f.span = min(f.cfg.MaxRange, max(f.span+1, min(2*f.span, f.fastGrowthLimit)))
			pause.reset()
		}
		if update != nil {
			if err := handle(*update); err != nil {
				return err
			}
			if update.Behind > 0 {
				continue
			}
		}
		if notified, err = waitForHead(ctx, wait, heads, switched); err != nil {
			return err
		}
	}
}

// waitForHead waits for a new head, a switch to another node, or the timeout. It returns the head if one arrived, and
// the error of ctx if that ended first.
func waitForHead(ctx context.Context, wait time.Duration, heads <-chan rpcHeader, switched <-chan struct{}) (head rpcHeader, err error) {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return head, ctx.Err()
	case head = <-heads:
	case <-switched:
	case <-timer.C:
	}
	return head, nil
}

func (f *Follower) pollFailed(err error) {
	f.mu.Lock()
	first := f.status.DownSince.IsZero()
	f.status.Connected = false
	f.status.LastError = err
	if first {
		f.status.DownSince = f.chain.opts.Now()
	}
	f.mu.Unlock()
	if first {
		f.chain.opts.Logger.Warnw("cannot follow the chain", "error", err)
	}
}

func (f *Follower) pollSucceeded() {
	f.mu.Lock()
	since := f.status.DownSince
	f.status.Connected = true
	f.status.DownSince = time.Time{}
	f.mu.Unlock()
	if !since.IsZero() {
		f.chain.metrics.reconnects.Inc()
		f.chain.opts.Logger.Infow("following the chain again", "outage", f.chain.opts.Now().Sub(since))
	}
}

// recordHead records the node's latest block and when it was first seen.
func (f *Follower) recordHead(head Header, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.status.Head.Hash != head.Hash {
		f.status.Head, f.status.HeadSeen = head, now
		f.chain.metrics.headSeen.Store(&now)
	}
}

func (f *Follower) setSubscribed(yes bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status.Subscribed = yes
}
