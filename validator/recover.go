package validator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/replica"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

// errRecovering is why a started validator does not sign yet.
var errRecovering = errors.New("recovering: waiting for a quorum of validators")

// ErrTwin means that another peer votes with this validator's key. Two signers of one
// key can contradict each other, which the network proves and punishes.
var ErrTwin = errors.New("another peer votes with this validator's key: stop it, or give this validator a different key")

// chainRetry is the pause before a node that does not answer is asked again.
const chainRetry = time.Second

// recoveryRetry is the pause before a member that did not answer is asked again.
const recoveryRetry = time.Second

// fetchDelay lets what a decision lacked arrive by itself first: payments of a
// lane overtake each other all the time.
const fetchDelay = 500 * time.Millisecond

// fetchers is the number of searches for missing evidence at once: a member that
// does not answer holds up one of them.
const fetchers = 4

// fetchRate bounds the searches for missing evidence, which anybody can cause
// with payments that stand on nothing: each asks every member, and members answer
// a peer's 50 requests a second. What is turned away here comes by repair.
const fetchRate, fetchBurst = 10, 32

// awaitChain waits until the node answers, and refuses another chain than the
// store's and one without the network's lanes. Until then this validator is a peer that votes on nothing.
func (v *Validator) awaitChain(ctx context.Context) error {
	guard, err := v.journal.guard()
	if err != nil {
		return err
	}
	v.floor = guard
	for first := true; ; first = false {
		err := v.checkChain(ctx, guard)
		if err == nil {
			err = CheckLane(ctx, v.cfg.Rules.LaneKind(), v.cfg.Chain)
		}
		if err == nil || errors.Is(err, ErrOtherChain) || errors.Is(err, ErrNoSubBlocks) || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if first {
			logger.Warnw("the chain node does not answer, this validator waits for it", "error", err)
		}
		if err := wake.Sleep(ctx, chainRetry); err != nil {
			return err
		}
	}
}

// checkChain refuses a store that voted on another chain.
func (v *Validator) checkChain(ctx context.Context, guard *guardRecord) error {
	genesis, err := v.cfg.Chain.HeaderByNumber(ctx, 0)
	if err != nil {
		return fmt.Errorf("reading the chain's genesis block: %w", err)
	}
	if guard != nil && guard.Genesis != genesis.Hash {
		return fmt.Errorf("%w: genesis is %s, the store has %s", ErrOtherChain, genesis.Hash, guard.Genesis)
	}
	if guard != nil && guard.Number > 0 {
		pinned, err := v.cfg.Chain.HeaderByNumber(ctx, guard.Number)
		if err == nil && pinned.Hash != guard.Hash {
			return otherBlock(guard, pinned.Hash)
		}
		// A node that is behind shows the block later: see reached.
	}
	v.genesis = genesis.Hash
	return nil
}

// reached reports whether the node has come as far as an earlier run of this
// validator: heights never go back (section 4). A node that was reset or is behind
// is waited for.
func (v *Validator) reached(ctx context.Context, final tempo.Header) (bool, error) {
	if v.floor == nil {
		return true, nil
	}
	if final.Number < v.floor.Number {
		return false, nil
	}
	pinned, err := v.cfg.Chain.HeaderByNumber(ctx, v.floor.Number)
	if err != nil {
		logger.Warnw("reading the last pinned block failed, retrying at the next block", "number", v.floor.Number, "error", err)
		return false, nil
	}
	if pinned.Hash != v.floor.Hash {
		return false, otherBlock(v.floor, pinned.Hash)
	}
	v.floor = nil
	return true, nil
}

// otherBlock says that the node has another block where the store pinned one.
func otherBlock(guard *guardRecord, found common.Hash) error {
	return fmt.Errorf("%w: finalized block %d is %s, the store has %s", ErrOtherChain, guard.Number, found, guard.Hash)
}

// runRecovery catches up with members until those that answered make a quorum
// with this one; then the seat may sign (section 4.4), in a vault once its
// committee is appointed. What they hold of our
// votes is compared with our store on the way. Members are asked side by side: one
// that never comes to an end keeps this one from nothing. A peer that votes with our
// key already is an error, which wraps [ErrTwin].
func (v *Validator) runRecovery(ctx context.Context, s seat) error {
	asking, stop := context.WithCancel(ctx)
	var g errgroup.Group
	defer func() {
		stop()
		_ = g.Wait() // they tell on answers
	}()
	type answer struct {
		member int
		err    error
	}
	answers := make(chan answer, s.committee.Len())
	responded, asked := map[int]bool{s.index: true}, make(map[int]bool)
	ticker := time.NewTicker(recoveryRetry)
	defer ticker.Stop()
	for weightOf(s.committee, responded) < s.committee.Quorum() {
		for _, peer := range replica.Greeted(v.node) {
			index, ok := s.committee.Index(peer.Member)
			if !ok || responded[index] || asked[index] {
				continue
			}
			asked[index] = true
			g.Go(func() error {
				answers <- answer{index, v.replica.CatchUp(asking, v.node, peer)}
				return nil
			})
		}
		select {
		case a := <-answers:
			if a.err == nil {
				responded[a.member] = true
				continue
			}
			logger.Debugw("recovering", "member", a.member, "error", a.err)
			// It is asked again after the pause.
			select {
			case <-ticker.C:
			case <-ctx.Done():
			}
			delete(asked, a.member)
		case <-v.peerJoined:
		case <-ticker.C:
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if err := v.awaitRegistration(ctx, s.committee); err != nil {
		return err
	}
	switch twin, found, err := v.node.Twin(ctx); {
	case err != nil:
		return err
	case found:
		return fmt.Errorf("%w (peer %s)", ErrTwin, twin)
	}
	select {
	case v.engine.gates <- gate{committee: s.committee.ID()}:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

func weightOf(c *fastpay.Committee, members map[int]bool) uint64 {
	weight := uint64(0)
	for i := range members {
		weight += c.Weight(i)
	}
	return weight
}

// runFetcher asks members for evidence that decisions lacked, lane by lane. What
// came meanwhile by itself is not asked for.
func (v *Validator) runFetcher(ctx context.Context) error {
	limit := rate.NewLimiter(fetchRate, fetchBurst)
	waiting := make(map[common.Hash][]missing) // by lane
	var due <-chan time.Time
	var g errgroup.Group
	g.SetLimit(fetchers)
	for {
		select {
		case <-ctx.Done():
			_ = g.Wait() // they return nothing
			return ctx.Err()
		case m := <-v.engine.missing:
			if len(waiting) == 0 {
				due = time.After(fetchDelay)
			}
			waiting[m.tx.LaneID()] = append(waiting[m.tx.LaneID()], m)
			continue
		case <-due:
		}
		for lane, absent := range waiting {
			from, parents := v.stillMissing(absent)
			if from == nil && len(parents) == 0 {
				continue
			}
			if !limit.AllowN(v.cfg.Now(), 1) {
				v.metrics.dropped.WithLabelValues("fetch").Inc()
				continue
			}
			g.Go(func() error {
				var err error
				if from != nil {
					err = v.replica.FetchLane(ctx, v.node, lane, *from)
				}
				if len(parents) > 0 {
					err = errors.Join(v.replica.Refresh(ctx, v.node, parents), err)
				}
				if err != nil && ctx.Err() == nil {
					logger.Debugw("fetching missing evidence", "lane", lane, "error", err)
				}
				return nil
			})
		}
		clear(waiting)
	}
}

// stillMissing returns what to ask for because of payments of one lane that have no vote and
// no QC yet: the slot from which the lane is missing, and their parents without a QC. The slot is
// nil if the payments right below them are held: those wait for their turn, as a rule, and repair
// brings what is missing further down.
func (v *Validator) stillMissing(absent []missing) (from *uint64, parents []fastpay.ID) {
	v.replica.Read(func(b *fastpay.Board) {
		var first, last uint64
		for _, m := range absent {
			voted, certified := b.Voted(m.tx.ID(), v.engine.seats.of(m.tx.CommitteeID()).index), b.Proved(m.tx.ID())
			if voted || certified {
				continue
			}
			env := m.tx.Envelope()
			if _, held := b.Tx(env.Prev); !held && env.Seq > m.from {
				if from == nil {
					from, first, last = new(uint64), m.from, env.Seq-1
				}
				first, last = min(first, m.from), min(last, env.Seq-1)
			}
			for _, id := range env.Parents {
				if !b.Proved(id) && len(parents) < p2p.MaxSyncItems {
					parents = append(parents, id)
				}
			}
		}
		if from != nil {
			*from = b.FirstMissing(absent[0].tx.LaneID(), first, last)
		}
	})
	return from, parents
}
