package settle

import (
	"context"
	"math"
	"sync"

	"github.com/allegro-p2p/allegro/internal/storekey"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

const (
	secondsPerHour = 3600
	// periods is the number of parts in which the last hour's fees and gas are kept.
	periods = 12
	// maxUnbooked bounds the transactions that are remembered while the node serves no logs. The fees of further ones
	// are not counted, which can only make the validator refuse earlier.
	maxUnbooked = 1 << 17
)

// books count the fees that the sponsor earns and the gas that it pays, from the logs of final blocks, and charge the
// difference to the hourly budget. A unit of any asset counts as a unit of the fee token. Times are chain time.
type books struct {
	s      *Settler
	budget int64 // per hour; 0 if there is no limit

	// The caller of FollowChain owns these.
	next     uint64               // the first block that is not booked; 0 before the first update
	named    bool                 // a block from next on may have a log that mentions the sponsor
	payments map[common.Hash]bool // the transactions of these blocks that executed payments

	mu   sync.Mutex // guards the fields below
	used float64    // the used part of the budget, which shrinks by the budget each hour
	time uint64     // the time up to which used has shrunk
	hour [periods]period
}

// period is a twelfth of an hour.
type period struct {
	number        uint64
	earned, spent int64
}

// budgetRecord keeps a restart from renewing the budget.
type budgetRecord struct{ Used, Time uint64 }

func newBooks(s *Settler) (*books, error) {
	var rec budgetRecord
	if _, err := s.cfg.GetRecord(storekey.ValidatorBudget, &rec); err != nil {
		return nil, err
	}
	return &books{s: s, budget: int64(min(s.cfg.Budget, maxUnits)), payments: make(map[common.Hash]bool), used: float64(rec.Used), time: rec.Time}, nil
}

// follow books the blocks that an update has made final. If the node fails, the next update books them.
func (b *books) follow(ctx context.Context, u *tempo.Update) {
	last := u.Finalized.Number
	if b.next == 0 {
		b.next = last + 1
	}
	b.book(u.Finalized.Time, 0, 0)
	if b.s.cfg.Transfers == nil || last < b.next {
		return
	}
	if b.named = b.named || u.MayName(b.s.sponsor.address); b.named {
		earned, spent, err := b.read(ctx, u)
		if b.s.cfg.CountRead("books", err); err != nil {
			logger.Debugw("reading the sponsor's fees and gas failed", "error", err)
			return
		}
		b.book(u.Finalized.Time, units(&earned), units(&spent))
		b.save()
	}
	b.next, b.named = last+1, false
	clear(b.payments)
}

// read returns the fees and the gas of the blocks that are not booked. Only transactions that executed payments count as
// income: the operator's deposits do not.
func (b *books) read(ctx context.Context, u *tempo.Update) (earned, spent uint256.Int, err error) {
	cfg, sponsor := &b.s.cfg, b.s.sponsor.address
	if c := cfg.Rules.CommitteeAt(u.Finalized.Time); !c.Fees().IsZero() {
		for i := range u.FinalOutcomes {
			o := &u.FinalOutcomes[i]
			if _, ours := cfg.Rules.LaneOf(o.Sender, o.NonceKey); ours && len(b.payments) < maxUnbooked {
				b.payments[o.TxHash] = true
			}
		}
	}
	spent, err = cfg.Transfers.GasPaid(ctx, cfg.FeeToken, sponsor, b.next, u.Finalized.Number)
	if err != nil || len(b.payments) == 0 {
		return earned, spent, err
	}
	var assets []common.Address
	for _, a := range cfg.Rules.Assets() {
		assets = append(assets, a.Address)
	}
	earned, err = cfg.Transfers.Income(ctx, assets, sponsor, b.next, u.Finalized.Number, func(tx common.Hash) bool { return b.payments[tx] })
	return earned, spent, err
}

// book advances the time and adds fees and gas. A profit does not raise the budget above its size, and an overdraft
// counts up to one further hour.
func (b *books) book(now uint64, earned, spent int64) {
	b.s.metrics.feesEarned.Add(float64(earned))
	b.s.metrics.gasSpent.Add(float64(spent))
	b.mu.Lock()
	defer b.mu.Unlock()
	now = max(now, b.time)
	renewed := float64(b.budget) * float64(now-b.time) / secondsPerHour
	b.used, b.time = min(max(max(b.used-renewed, 0)+float64(spent-earned), 0), 2*float64(b.budget)), now

	number := now / (secondsPerHour / periods)
	p := &b.hour[number%periods]
	if p.number != number {
		*p = period{number: number}
	}
	p.earned, p.spent = p.earned+earned, p.spent+spent
}

// save stores the used part of the budget. The next synced commit makes it durable.
func (b *books) save() {
	if b.budget == 0 {
		return
	}
	b.mu.Lock()
	rec := budgetRecord{uint64(b.used), b.time}
	b.mu.Unlock()
	if err := b.s.cfg.SetRecord(storekey.ValidatorBudget, &rec, false); err != nil {
		logger.Errorw("storing the budget usage failed", "error", err)
	}
}

// remaining returns the unused part of the budget, which is negative after an overdraft.
func (b *books) remaining() int64 {
	if b.budget == 0 {
		return math.MaxInt64
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.budget - int64(b.used)
}

// lastHour returns the fees and the gas of the last hour of this run.
func (b *books) lastHour() (earned, spent int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range b.hour {
		if p.number+periods > b.time/(secondsPerHour/periods) {
			earned, spent = earned+p.earned, spent+p.spent
		}
	}
	return earned, spent
}
