package tempo

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/allegro-p2p/allegro/internal/wake"
)

const (
	// ownNodeInterval is how often the own node is tried while a backup is used:
	// a restart takes a node about as long.
	primaryCheckInterval = 10 * time.Second
	// ownNodeLag is how many blocks the own node may be behind what was seen
	// before it is used again: a block reaches nodes at different moments, and a
	// node that has just started may be hours behind.
	maxPrimaryLag = 8
)

// errOtherChain tells that a node is not used because it follows another chain.
var errOtherChain = errors.New("this node is on a different chain than the other nodes: correct its URL")

// nodes chooses between a peer's own node, which is the first, and its backups.
// One is in use at a time, until it has given no answer for a while. Safe for
// concurrent use.
type failover struct {
	all     []*node
	opts    *Options
	metrics *metrics

	switched wake.Broadcast // notified when the active node changes

	mu           sync.Mutex // guards what follows
	current      int
	failingSince time.Time     // since when the current node gives no answer; zero if it does
	lastResponse time.Time     // when it last did; zero if it never has since it is in use
	warned       bool          // that the node before it gives no answer
	chain        chainIdentity // of the node that answered first
}

// inUse returns the node that receives requests.
func (s *failover) active() *node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[s.current]
}

// note takes the outcome of an exchange with a node that began at a moment. A node
// that gave no answer for [Options.SwitchAfter], or follows another chain, is
// replaced by the next one, after the last by the first.
func (s *failover) record(n *node, began time.Time, err error) {
	now := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.all[s.current] != n, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return // it says nothing about the node in use
	case !errors.Is(err, ErrUnreachable):
		s.failingSince, s.lastResponse, s.warned = time.Time{}, now, false
		return
	}
	if s.failingSince.IsZero() {
		s.failingSince = began
		if s.lastResponse.After(began) {
			s.failingSince = s.lastResponse // while this one waited, others were answered
		}
	}
	other := errors.Is(err, errOtherChain)
	if len(s.all) == 1 || !other && now.Sub(s.failingSince) < s.opts.SwitchAfter {
		return
	}
	next := (s.current + 1) % len(s.all)
	switch args := []any{"node", n.host, "next", s.all[next].host, "error", err}; {
	case other:
		s.opts.Logger.Errorw("chain node is not used", args...)
	case !s.warned:
		s.opts.Logger.Warnw("chain node gives no answer, the next one is used", args...)
	default: // none of them answers
		s.opts.Logger.Debugw("chain node gives no answer, the next one is used", args...)
	}
	s.warned = true
	s.switchLocked(next)
}

// moveLocked puts another node in use.
func (s *failover) switchLocked(next int) {
	s.current, s.failingSince, s.lastResponse = next, time.Time{}, time.Time{}
	s.switched.Notify()
	s.metrics.node.Set(float64(next))
	s.metrics.switches.Inc()
}

// back puts the own node in use again.
func (s *failover) switchToPrimary() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current > 0 {
		s.opts.Logger.Infow("primary chain node has recovered, switching back to it", "node", s.all[0].host, "instead of", s.all[s.current].host)
		s.warned = false
		s.switchLocked(0)
	}
}

// admit takes what chain a node is of, and refuses it if the node that answered
// first is of another.
func (s *failover) checkIdentity(n *node, is chainIdentity) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.chain == (chainIdentity{}) {
		s.chain = is
	}
	if is != s.chain {
		return fmt.Errorf("%w: %w: chain %d with genesis %s, not %d with %s", ErrUnreachable, errOtherChain, is.chainID, is.genesis, s.chain.chainID, s.chain.genesis)
	}
	n.identified.Store(true)
	return nil
}

// identify makes sure, once, that a node is of the same chain as the others. A
// single node is whatever it is.
func (c *Chain) identify(ctx context.Context, n *node) error {
	if len(c.failover.all) == 1 || n.identified.Load() {
		return nil
	}
	var id hexutil.Uint64
	var genesis rpcHeader
	for _, q := range []query{
		{"eth_chainId", nil, &id},
		blockQuery(hexutil.Uint64(0), &genesis),
	} {
		if _, errs := c.sendBatch(ctx, n, []query{q}); errs[0] != nil {
			return errs[0]
		}
	}
	if err := genesis.check("block 0"); err != nil {
		return err
	}
	return c.failover.checkIdentity(n, chainIdentity{uint64(id), genesis.Hash})
}

// watchOwnNode puts the own node in use again once it answers and has about the
// newest blocks, until ctx ends. With no backup there is nothing to do.
func (c *Chain) watchPrimary(ctx context.Context) {
	if len(c.failover.all) == 1 {
		return
	}
	for {
		switched := c.failover.switched.Next()
		var again <-chan time.Time
		if c.failover.active() != c.failover.all[0] {
			again = time.After(c.opts.checkPrimaryEvery)
		}
		select {
		case <-ctx.Done():
			return
		case <-switched:
		case <-again:
			if err := c.checkPrimary(ctx); err != nil {
				c.opts.Logger.Debugw("primary chain node has not recovered yet", "error", err)
			} else {
				c.failover.switchToPrimary()
			}
		}
	}
}

// tryOwnNode returns why the own node should not be used.
func (c *Chain) checkPrimary(ctx context.Context) error {
	var latest rpcHeader
	if _, errs := c.exchangeWith(ctx, c.failover.all[0], []query{blockQuery(Latest, &latest)}); errs[0] != nil {
		return errs[0]
	}
	if err := latest.check("the latest block"); err != nil {
		return err
	}
	if seen := c.height.Load(); latest.Number+maxPrimaryLag < seen {
		return fmt.Errorf("the node is at block %d, but the chain has reached block %d: %w", latest.Number, seen, ErrUnavailable)
	}
	return nil
}
