package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/p2p/netfile"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
	"golang.org/x/sync/errgroup"
)

// DefaultSelfSettleFee is the default of [SelfSettlement.MaxFeePerHour]: 5 tokens.
const DefaultSelfSettleFee = 5_000_000

// SelfSettlement configures how a client settles accepted payments that the validators leave unsettled. The first account
// pays the chain's fees, in a vault from its balance outside. [ConfigOn] enables it; the zero value disables it.
type SelfSettlement struct {
	Network *netfile.File
	Chain   *tempo.Chain
	// MaxFeePerHour caps the chain fees of any hour, in units of the fee token. Zero disables self-settlement.
	MaxFeePerHour uint256.Int
}

const (
	// A payment is late if its lane has not advanced for lateBlocks blocks, and it has waited for lateAfter. The wallet then
	// sends its QCs to the validators. If it has accepted the payment and no validator is able to settle it, it does so itself.
	lateBlocks = 3
	lateAfter  = 5 * time.Second
	// Validators that seem able to settle get twice as many blocks, and validatorPatience.
	validatorPatience = time.Minute
	// maxPushBackoff bounds how often the pause between two pushes of a lane's QCs is doubled.
	maxPushBackoff = 4
)

// feePayer settles payments at the wallet's cost. There is one implementation for each kind of network.
type feePayer interface {
	// settle hands the payments of the lanes, with their closures, to the chain.
	settle(ctx context.Context, lanes []lateLane) error
	// balance returns the amount of the fee token that is available for further fees.
	balance(ctx context.Context) (uint256.Int, error)
}

// lateLane holds unsettled payments of one payer in one asset.
type lateLane struct {
	payments []*fastpay.Tx // by descending seq
	value    uint256.Int   // their sum
	since    time.Time     // when the oldest began to wait
	nonce    uint64        // of the lane on the chain
}

func (l *lateLane) id() common.Hash { return l.payments[0].LaneID() }

// laneProgress is what the settler remembers of a lateLane between blocks.
type laneProgress struct {
	nonce    uint64
	since    uint64 // block from which the lane has had that nonce
	pushes   uint
	nextPush uint64 // block
}

// laneDelay describes how long a lateLane has waited.
type laneDelay struct {
	blocks   uint64        // since its nonce changed; 0 while the wallet catches up with the chain
	waited   time.Duration // by its oldest payment
	pressing bool          // a third of the time to the deadline has passed
}

func (d laneDelay) late() bool { return d.blocks >= lateBlocks && d.waited >= lateAfter }

// settler ensures that the validators have the QCs of the wallet's payments, and that accepted payments execute before
// their deadlines, whatever the validators do.
type settler struct {
	c     *Client
	fees  *feeLedger
	payer feePayer // nil if the wallet cannot settle alone
	off   error    // why payer is nil

	blocks  wake.Signal     // the chain has advanced
	pushes  chan []lateLane // unbuffered: work that finds its worker busy is offered again at the next block
	settles chan []lateLane

	lanes map[common.Hash]*laneProgress // owned by monitor; no larger than the Board

	affordable atomic.Int64 // payments that the wallet can pay for; measured only while no validator can
	overdue    atomic.Int64 // payments that the wallet must settle itself
	urgent     atomic.Bool  // one of them has used a third of its time
	failure    atomic.Pointer[error]
}

func newSettler(c *Client) (s *settler, err error) {
	s = &settler{
		c: c, blocks: wake.NewSignal(), pushes: make(chan []lateLane), settles: make(chan []lateLane),
		lanes: make(map[common.Hash]*laneProgress),
	}
	if s.fees, err = loadFeeLedger(c); err != nil {
		return nil, err
	}
	if cfg := c.cfg.SelfSettlement; cfg.Network == nil || cfg.Chain == nil || cfg.MaxFeePerHour.IsZero() {
		s.off = errors.New("self-settlement is switched off")
	} else {
		s.payer, s.off, err = c.kind.newFeePayer(s.fees)
	}
	return s, err
}

// feeToken returns the token in which the wallet pays the chain's fees. Network must be set.
func (s *SelfSettlement) feeToken() common.Address { return common.Address(s.Network.Fees.FeeToken) }

// blockTime returns the chain's block time, or zero if it is unknown.
func (s *SelfSettlement) blockTime() time.Duration {
	if s.Network == nil {
		return 0
	}
	return time.Duration(s.Network.Chain.BlockTimeSeconds) * time.Second
}

// run works until ctx ends or the store fails.
func (s *settler) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return consume(ctx, s.blocks, func(struct{}) error { return s.monitor(ctx) }) })
	g.Go(func() error { return consume(ctx, s.pushes, func(l []lateLane) error { s.push(ctx, l); return nil }) })
	g.Go(func() error {
		return consume(ctx, s.settles, func(l []lateLane) error { s.settle(ctx, l); return nil })
	})
	return g.Wait()
}

func consume[T any](ctx context.Context, work <-chan T, handle func(T) error) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case item := <-work:
			if err := handle(item); err != nil {
				return err
			}
		}
	}
}

// offer hands lanes to a worker, and reports whether the worker was idle.
func offer(worker chan<- []lateLane, lanes []lateLane) bool {
	if len(lanes) == 0 {
		return false
	}
	select {
	case worker <- lanes:
		return true
	default:
		return false
	}
}

// monitor decides after a block which payments need the wallet's help.
func (s *settler) monitor(ctx context.Context) error {
	if err := s.fees.update(ctx); err != nil {
		return err
	}
	certified, accepted, now := s.c.replica.Unsettled(), s.c.orders.Unsettled(), s.c.cfg.Now()
	maps.Copy(certified, accepted) // acceptance times survive a restart
	able, broke := s.validators()
	var push, settle []lateLane
	var height uint64
	overdue, urgent := 0, false
	s.c.replica.Read(func(b *fastpay.Board) {
		height = b.Latest().Number
		waiting := groupByLane(b, certified)
		s.track(waiting, height)
		for _, lane := range byValue(waiting) {
			d := s.delayOf(b, lane, now)
			if (d.late() || d.pressing) && height >= s.lanes[lane.id()].nextPush && len(push) < maxPushedLanes {
				push = append(push, lane)
			}
		}
		for _, lane := range byValue(groupByLane(b, accepted)) {
			d := s.delayOf(b, lane, now)
			if d.pressing || d.late() && (!able || d.blocks >= 2*lateBlocks && d.waited >= validatorPatience) {
				settle, overdue, urgent = append(settle, lane), overdue+len(lane.payments), urgent || d.pressing
			}
		}
	})
	if offer(s.pushes, push) {
		for _, lane := range push {
			progress := s.lanes[lane.id()]
			progress.nextPush = height + lateBlocks<<min(progress.pushes, maxPushBackoff)
			progress.pushes++
		}
	}
	s.urgent.Store(urgent)
	if s.overdue.Swap(int64(overdue)) == 0 && overdue > 0 {
		s.failure.Store(nil)
		logger.Warnw("the validators have not settled accepted payments, this wallet takes over", "payments", overdue)
	}
	offer(s.settles, settle)
	s.measure(ctx, broke, len(accepted))
	return nil
}

// groupByLane returns the lanes of those payments that wait for a block. since holds the time at which each began to wait.
func groupByLane(b *fastpay.Board, since map[fastpay.ID]time.Time) map[common.Hash]lateLane {
	lanes := make(map[common.Hash]lateLane)
	for id, at := range since {
		item, held := b.Item(id)
		if !held || !awaitsBlock(item.Stage()) || b.Unread(id) {
			continue
		}
		tx := item.Tx()
		lane, known := lanes[tx.LaneID()]
		if !known || at.Before(lane.since) {
			lane.since = at
		}
		below, _ := item.Below()
		lane.payments, lane.nonce = append(lane.payments, tx), tx.Seq()-uint64(below)
		lane.value.Add(&lane.value, new(tx.Amount()))
		lanes[tx.LaneID()] = lane
	}
	for _, lane := range lanes {
		slices.SortFunc(lane.payments, func(x, y *fastpay.Tx) int { return cmp.Compare(y.Seq(), x.Seq()) })
	}
	return lanes
}

// byValue returns the most valuable lane first, so that small payments cannot use up the fee cap before it.
func byValue(lanes map[common.Hash]lateLane) []lateLane {
	return slices.SortedFunc(maps.Values(lanes), func(x, y lateLane) int { return cmp.Or(y.value.Cmp(&x.value), x.since.Compare(y.since)) })
}

// track records the progress of the waiting lanes at a block, and forgets all other lanes.
func (s *settler) track(waiting map[common.Hash]lateLane, height uint64) {
	maps.DeleteFunc(s.lanes, func(id common.Hash, p *laneProgress) bool {
		lane, waits := waiting[id]
		return !waits || lane.nonce != p.nonce
	})
	for id, lane := range waiting {
		if s.lanes[id] == nil {
			s.lanes[id] = &laneProgress{nonce: lane.nonce, since: height}
		}
	}
}

// delayOf returns the delay of a tracked lane.
func (s *settler) delayOf(b *fastpay.Board, lane lateLane, now time.Time) laneDelay {
	latest, waited := b.Latest(), now.Sub(lane.since)
	deadline, _ := b.Deadline(lane.payments[0].ID())
	d := laneDelay{waited: waited, pressing: 2*waited >= time.Duration(int64(deadline)-int64(latest.Time))*time.Second}
	if behind := s.c.behind.Load(); behind != nil && *behind == 0 { // unread blocks may have changed the nonce
		d.blocks = latest.Number - min(latest.Number, s.lanes[lane.id()].since)
	}
	return d
}

// settle pays for the settlement of lanes. A failure is retried after the next block.
func (s *settler) settle(ctx context.Context, lanes []lateLane) {
	err := s.off
	if s.payer != nil {
		err = s.payer.settle(ctx, lanes)
	}
	if err == nil || ctx.Err() != nil {
		s.failure.Store(nil)
	} else if s.failure.Swap(&err) == nil {
		logger.Errorw("this wallet cannot settle accepted payments", "error", err)
	}
}

// validators reports whether a connected validator can pay the chain's fees, and whether they are known to be unable to.
// Both are false if none is connected.
func (s *settler) validators() (able, broke bool) {
	for _, m := range s.c.node.Members(s.committee().ID()) {
		lacks := slices.Contains(m.Lacks, p2p.LackFees)
		able, broke = able || m.Reached() && !lacks, broke || lacks
	}
	return able, broke && !able
}

func (s *settler) committee() *fastpay.Committee {
	return s.c.cfg.Rules.CommitteeAt(uint64(max(s.c.cfg.Now().Unix(), 0)))
}

// capacity implements [orders.Config.Capacity].
func (s *settler) capacity() int {
	if _, broke := s.validators(); !broke {
		return math.MaxInt
	}
	return int(s.affordable.Load())
}

// measure updates the number of payments that the wallet can pay for, and reserves the fees of the unsettled ones. The node
// is asked only while no validator can pay.
func (s *settler) measure(ctx context.Context, broke bool, unsettled int) {
	var count, standby uint256.Int
	if broke && s.payer != nil {
		funds, err := s.payer.balance(ctx)
		if err != nil && ctx.Err() == nil {
			logger.Warnw("reading the balance for self-settlement failed", "error", err)
		}
		if remaining := s.fees.Remaining(); remaining.Lt(&funds) {
			funds = remaining
		}
		fee := SelfSettleFee(s.c.cfg.Rules, s.committee())
		count.Div(&funds, &fee)
		standby.Mul(&fee, uint256.NewInt(uint64(unsettled)))
	}
	s.fees.setStandby(standby)
	n := int64(math.MaxInt32 - 1)
	if count.LtUint64(uint64(n)) {
		n = int64(count.Uint64())
	}
	if s.affordable.Swap(n) < n {
		s.c.replica.Wake() // orders that wait for capacity are decided again
	}
}

// SelfSettleFee returns the balance of the fee token that a wallet should have for each payment of a committee that it may
// have to settle itself. The actual fee is usually much lower.
func SelfSettleFee(rules *fastpay.Rules, c *fastpay.Committee) uint256.Int {
	return *tempo.Fee(c.Gas().Limit, new(rules.MaxFee()))
}

// health evaluates the condition "self-settlement".
func (s *settler) health(health.Severity) health.Finding {
	overdue, failure := s.overdue.Load(), s.failure.Load()
	if overdue == 0 {
		return health.Good("no accepted payment depends on this wallet for its settlement")
	}
	if failure == nil {
		return health.Bad(health.Degraded, "inform the validators' operators; this wallet pays the chain's fees meanwhile",
			"the validators have not settled %d accepted payments, and this wallet is settling them", overdue)
	}
	severity := health.Degraded
	if s.urgent.Load() {
		severity = health.Down
	}
	return health.Bad(severity, fmt.Sprintf("fund account %s with the fee token, and check self_settle.max_fee_per_hour in config.toml", s.c.address),
		"the validators have not settled %d accepted payments, and this wallet cannot: %v", overdue, *failure)
}
