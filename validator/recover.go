package validator

import (
	"context"
	"errors"
	"fmt"
	"math"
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

// errRecovering is the reason why a validator does not sign right after startup.
var errRecovering = errors.New("recovering: waiting for a quorum of validators")

// ErrTwin means that another peer votes with this validator's key. Two signers with one key can equivocate, which the
// network proves and punishes.
var ErrTwin = errors.New("another peer votes with this validator's key: stop it, or give this validator a different key")

// ErrCloned is the case of [ErrTwin] in which this process runs a copy of the other peer's home. It must not be restarted.
var ErrCloned = fmt.Errorf("this home is a copy: %w", ErrTwin)

// chainRetry is the pause before a failed request to the node is repeated.
const chainRetry = time.Second

// recoveryRetry is the pause before a failed request to a validator is repeated.
const recoveryRetry = time.Second

// fetchDelay is the time for missing payments to arrive by gossip before they are fetched. Payments of a lane often
// arrive out of order.
const fetchDelay = 500 * time.Millisecond

// fetchers is the number of concurrent fetches. An unresponsive validator blocks only one of them.
const fetchers = 4

// fetchRate and fetchBurst limit the fetches, which anyone can trigger with payments whose dependencies do not exist.
// Each fetch queries every validator, and validators answer 50 requests a second per peer. The replica's repair makes
// up for dropped fetches.
const fetchRate, fetchBurst = 10, 32

// awaitChain waits until the node responds. It returns an error if the chain is not the store's, or does not support
// the network's lanes. Until it returns, the validator does not vote.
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

// checkChain returns an error if the store's votes are based on a different chain.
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
		// A node that is behind is checked later, in reached.
	}
	v.genesis = genesis.Hash
	return nil
}

// reached reports whether the node has finalized the block that the previous run pinned. The pinned height must never
// decrease (section 4), so the validator waits for a node that is behind or was reset.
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

// otherBlock returns the error for a node whose block differs from the one that the store pinned.
func otherBlock(guard *guardRecord, found common.Hash) error {
	return fmt.Errorf("%w: finalized block %d is %s, the store has %s", ErrOtherChain, guard.Number, found, guard.Hash)
}

// runRecovery syncs from other validators until they and this one form a quorum, and then enables signing for the seat
// (section 4.4). With a vault it also waits for the committee's registration. The engine compares the own votes that
// arrive with the store. Validators are queried concurrently, so one that never finishes cannot block recovery. If
// another peer already votes with this key, the error wraps [ErrTwin].
func (v *Validator) runRecovery(ctx context.Context, s seat) error {
	asking, stop := context.WithCancel(ctx)
	var g errgroup.Group
	defer func() {
		stop()
		_ = g.Wait() // they send their errors to answers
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
		changed := v.node.Changed()
		if err := v.checkCloneReports(s.committee); err != nil {
			return err
		}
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
			// Query this validator again after the pause.
			select {
			case <-ticker.C:
			case <-ctx.Done():
			}
			delete(asked, a.member)
		case <-changed:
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

// checkCloneReports returns [ErrCloned] if validators that cannot all be dishonest are connected to an earlier process with
// this one's peer id.
func (v *Validator) checkCloneReports(c *fastpay.Committee) error {
	reporters := make(map[int]bool)
	for _, report := range v.node.Clones() {
		if i, member := c.Index(report.Key); member && report.Self {
			if reporters[i] = true; 3*weightOf(c, reporters) >= c.Total() {
				return fmt.Errorf("%w (%s)", ErrCloned, report.Text)
			}
		}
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

// runFetcher fetches the payments and QCs that decisions lacked from other validators, lane by lane. It skips data that
// has arrived in the meantime.
func (v *Validator) runFetcher(ctx context.Context) error {
	limit := rate.NewLimiter(fetchRate, fetchBurst)
	waiting := make(map[common.Hash][]missing) // by lane
	var due <-chan time.Time
	var g errgroup.Group
	g.SetLimit(fetchers)
	for {
		select {
		case <-ctx.Done():
			_ = g.Wait() // they return no errors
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
			if lack := v.stillMissing(absent); lack.None() {
				continue
			}
			if !limit.AllowN(v.cfg.Now(), 1) {
				v.metrics.dropped.WithLabelValues("fetch").Inc()
				continue
			}
			g.Go(func() error {
				err := v.replica.FetchLacking(ctx, v.node, func() fastpay.Lack { return v.stillMissing(absent) })
				if err != nil && ctx.Err() == nil {
					logger.Debugw("fetching missing evidence", "lane", lane, "error", err)
				}
				return nil
			})
		}
		clear(waiting)
	}
}

// stillMissing returns the data to fetch for those payments of one lane that still have no vote and no QC: the first
// missing slot, and the parents without a QC. It lists no slot if their direct predecessors are stored. Those usually
// only wait for their own votes, and repair fetches any earlier gap.
func (v *Validator) stillMissing(absent []missing) (lack fastpay.Lack) {
	v.replica.Read(func(b *fastpay.Board) {
		first, last := uint64(math.MaxUint64), uint64(math.MaxUint64)
		for _, m := range absent {
			voted, certified := b.Voted(m.tx.ID(), v.engine.seats.of(m.tx.CommitteeID()).index), b.Proved(m.tx.ID())
			if voted || certified {
				continue
			}
			env := m.tx.Envelope()
			if _, held := b.Tx(env.Prev); !held && env.Seq > m.from {
				first, last = min(first, m.from), min(last, env.Seq-1)
			}
			for _, id := range env.Parents {
				if !b.Proved(id) && len(lack.IDs) < p2p.MaxSyncItems {
					lack.IDs = append(lack.IDs, id)
				}
			}
		}
		if lane := absent[0].tx.LaneID(); first != math.MaxUint64 {
			lack.Lanes = map[common.Hash]uint64{lane: b.FirstMissing(lane, first, last)}
		}
	})
	return lack
}
