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

var errOtherChain = errors.New("this node is on a different chain than the other nodes: correct its URL")

// failover chooses between the primary node, which is first in all, and its backups. One node is active until it has
// stopped responding for some time, or [Follower.watchNodes] prefers another. It is safe for concurrent use.
type failover struct {
	all     []*node
	opts    *Options
	metrics *metrics

	switched wake.Broadcast // notified when the active node changes

	mu           sync.Mutex // guards the fields below
	current      int
	failingSince time.Time     // when the active node stopped responding; zero if it responds
	lastResponse time.Time     // zero if it has not responded since it became active
	warned       bool          // a warning has been logged for the current outage
	chain        chainIdentity // of the first node that responded
}

// active returns the node that receives requests.
func (s *failover) active() *node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[s.current]
}

// record processes the result of a request to a node that started at began. If the node has not responded for
// [Options.SwitchAfter], or is on another chain, the next node in round-robin order becomes active.
func (s *failover) record(n *node, began time.Time, err error) {
	now := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.all[s.current] != n, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return // the result says nothing about the active node
	case !errors.Is(err, ErrUnreachable):
		s.failingSince, s.lastResponse, s.warned = time.Time{}, now, false
		return
	}
	if s.failingSince.IsZero() {
		s.failingSince = began
		if s.lastResponse.After(began) {
			s.failingSince = s.lastResponse // other requests succeeded while this one was pending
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
	default: // no node responds
		s.opts.Logger.Debugw("chain node gives no answer, the next one is used", args...)
	}
	s.warned = true
	s.switchLocked(next)
}

func (s *failover) switchLocked(next int) {
	s.current, s.failingSince, s.lastResponse = next, time.Time{}, time.Time{}
	s.switched.Notify()
	s.metrics.node.Set(float64(next))
	s.metrics.switches.Inc()
}

// prefer makes a node active. fault is the problem of the active one, or nil if it merely comes later in the list.
func (s *failover) prefer(next int, fault error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case next == s.current:
		return
	case next == 0:
		s.opts.Logger.Infow("primary chain node has recovered, switching back to it", "node", s.all[0].host, "instead of", s.all[s.current].host)
	case fault != nil:
		s.opts.Logger.Warnw("chain node is faulty, a backup is used", "node", s.all[s.current].host, "next", s.all[next].host, "error", fault)
	}
	s.warned = false
	s.switchLocked(next)
}

// suspend prefers other nodes for a time, after a fault that a request for the latest block does not show.
func (s *failover) suspend(n *node, length time.Duration) {
	n.suspendedUntil.Store(max(n.suspendedUntil.Load(), s.opts.Now().Add(length).Unix()))
}

// checkIdentity returns an error if a node is on a different chain than the first node that responded.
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

// identify checks once that a node is on the same chain as the others. A single node is not checked.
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
