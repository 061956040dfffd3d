package tempo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/holiman/uint256"
)

const (
	// nodeCheckInterval is how often the nodes are compared. A node takes about this long to restart.
	nodeCheckInterval = 10 * time.Second
	// maxNodeLag is how many blocks a node may be behind the highest block seen. Blocks reach nodes at slightly different
	// times, but a restarted node may be hours behind.
	maxNodeLag = 8
	// stateAttempts is the number of failed reads in one check that make a node unusable.
	stateAttempts = 3
	// failedPollsPause is the suspension of a node that reports its latest block but cannot be followed.
	failedPollsPause = 2 * time.Minute
)

// survey holds the latest block of each node at one check.
type survey struct {
	active  *node
	heights []uint64
	faults  []error // nil for a usable node
}

// watchNodes makes the first usable node active, until ctx ends. It returns at once if there are no backups.
func (f *Follower) watchNodes(ctx context.Context) {
	c, nodes := f.chain, f.chain.failover
	last := survey{active: nodes.active(), heights: make([]uint64, len(nodes.all))}
	for len(nodes.all) > 1 && wake.Sleep(ctx, c.opts.checkNodesEvery) == nil {
		s, status := c.surveyNodes(ctx, last.heights), f.Status()
		active := slices.Index(nodes.all, s.active)
		failing := s.active == last.active && !status.DownSince.IsZero() && c.opts.Now().Sub(status.DownSince) >= c.opts.SwitchAfter
		switch {
		case failing && s.faults[active] == nil && !errors.Is(status.LastError, ErrUnreachable):
			s.faults[active] = status.LastError
			nodes.suspend(s.active, failedPollsPause)
		case !failing && errors.Is(s.faults[active], errNoHeight):
			s.faults[active] = nil // one failed request is no reason to switch
		}
		if next := slices.Index(s.faults, nil); next >= 0 {
			nodes.prefer(next, s.faults[active])
		}
		last = s
	}
}

// surveyNodes requests the latest block from each node, and compares it with the others and with the previous heights.
func (c *Chain) surveyNodes(ctx context.Context, previous []uint64) survey {
	all, seen := c.failover.all, c.height.Load()
	s := survey{heights: make([]uint64, len(all)), faults: make([]error, len(all))}
	var asking sync.WaitGroup
	for i, n := range all {
		asking.Go(func() { s.heights[i], s.faults[i] = c.heightOf(ctx, n) })
	}
	asking.Wait()
	highest := max(seen, slices.Max(s.heights))
	for i, height := range s.heights {
		switch stuck := height == previous[i] && height < slices.Max(previous); {
		case s.faults[i] != nil:
		case stuck || height+maxNodeLag < highest:
			s.faults[i] = fmt.Errorf("it is at block %d, but the chain has reached block %d", height, highest)
		case c.opts.Now().Unix() < all[i].suspendedUntil.Load():
			s.faults[i] = errors.New("it has pruned required data or returned errors")
		}
	}
	s.active = c.failover.active()
	return s
}

var errNoHeight = errors.New("it does not report its latest block")

// heightOf returns the number of a node's latest block, and an error if the node cannot serve it.
func (c *Chain) heightOf(ctx context.Context, n *node) (uint64, error) {
	var latest rpcHeader
	_, errs := c.exchangeWith(ctx, n, []query{blockQuery(Latest, &latest)})
	if err := cmp.Or(errs[0], latest.check("the latest block")); err != nil {
		return 0, fmt.Errorf("%w: %w", errNoHeight, err)
	}
	// The follower reads no state, so it does not notice a node that fails only such reads.
	read := []query{nonceQuery(latest.Header, tx76.Lane{NonceKey: uint256.Int{1}}, new(hexutil.Bytes))}
	for range stateAttempts {
		if _, errs = c.exchangeWith(ctx, n, read); errs[0] == nil {
			return latest.Number, nil
		}
	}
	return latest.Number, fmt.Errorf("it does not read the state of its latest block: %w", errs[0])
}
