package settle

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/RaduBerinde/btreemap"
	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/allegro-p2p/allegro/tempo"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
)

// settleInterval is how often the settler checks payments that are not submitted yet or were not executed in time.
const settleInterval = time.Second

// followPause is the time between two reads of the Board, so that one read covers all votes for a payment.
const followPause = 20 * time.Millisecond

// Settler settles the certified payments of one validator. Its exported methods are safe for concurrent use.
type Settler struct {
	cfg         Config
	kind        kind
	strategy    strategy
	metrics     *metrics
	sponsor     *sponsor
	books       *books
	admission   *admission
	submissions *submissions

	// The goroutine of Run owns the fields below.
	loggedFailures map[string]bool // failures that were logged and have not ended, by result

	cursor   uint64        // the version of the Board that has been applied
	head     fastpay.Block // the newest block at that version
	headSeen time.Time
	load     load // zero without [kind.sharesLimit]

	open       map[fastpay.ID]*unsettled
	count      uint64                                // the last order or rank that was assigned
	timers     map[int64][]*unsettled                // timers, by second
	awaited    map[fastpay.ID]fastpay.ID             // see [Settler.awaitRead]
	uncredited map[*unsettled]bool                   // see [Settler.awaitReceipt]
	queue      *btreemap.BTreeMap[place, *unsettled] // the payments that this validator should submit
	resumeAt   time.Time                             // nothing is submitted before this time

	roster     map[common.Hash][]int // signer indexes of the available validators, by committee
	rosterRead time.Time
	// conserving is set while the sponsor's balance is low and has halved. The validator then skips each payment's
	// first turn. With an empty sponsor it could not vote, so one busy lane could stop a small committee.
	conserving bool
	progress   []progress // the newest last
	lastBlock  mark       // the last block that executed a payment
}

// unsettled is a certified payment that no block has executed.
type unsettled struct {
	tx       *fastpay.Tx
	order    uint64 // in which this process saw the payments certified
	home     int    // the signer index of its lane's home validator
	deadline uint64 // see [fastpay.Board.Deadline]

	turns uint64 // the number of turns that have ended
	turn  mark   // the start of the current turn
	timer int64  // its key in Settler.timers
	rank  uint64 // its order, until [Settler.demote] is called
	place place  // its key in Settler.queue; zero if it is not queued

	tried    bool // this validator has made an attempt
	sent     mark // when the node accepted it; zero if it has not
	aboveGap bool // see [attempt.checkGap]
	reverts  int  // of batches that held only this payment
	reads    int  // see [Settler.awaitRead]
	retry    time.Time
	backoff  time.Duration
	failure  *attempt // the failed attempt that caused the wait until retry
}

func (u *unsettled) wasSent() bool { return !u.sent.time.IsZero() }

// New returns a Settler with the budget usage that the store holds. Nothing runs until [Settler.Run].
func New(cfg Config) (s *Settler, err error) {
	s = &Settler{
		cfg: cfg, kind: kindOf(cfg.Rules.LaneKind()), metrics: newMetrics(cfg.Registerer),
		open: make(map[fastpay.ID]*unsettled), timers: make(map[int64][]*unsettled), awaited: make(map[fastpay.ID]fastpay.ID),
		uncredited: make(map[*unsettled]bool), loggedFailures: make(map[string]bool), roster: make(map[common.Hash][]int), queue: newQueue(),
	}
	s.sponsor = &sponsor{cfg: &s.cfg, metrics: s.metrics, address: crypto.PubkeyToAddress(cfg.Sponsor.PublicKey)}
	if s.submissions, err = newSubmissions(); err != nil {
		return nil, err
	}
	if s.books, err = newBooks(s); err != nil {
		return nil, err
	}
	if s.admission, err = newAdmission(s); err != nil {
		return nil, err
	}
	if s.strategy, err = s.kind.newStrategy(s); err != nil {
		return nil, err
	}
	return s, nil
}

// Admit reserves the cost and block space of a payment before a vote. It returns a retryable refusal that names the
// cause, or [ErrBalanceUnknown]. now is the chain time.
func (s *Settler) Admit(c *fastpay.Committee, p *fastpay.Promise, now uint64) error {
	return s.admission.admit(c, p, now)
}

// Restore reserves for a vote of an earlier run.
func (s *Settler) Restore(c *fastpay.Committee, tx *fastpay.Tx) { s.admission.restore(c, tx) }

// FollowBoard updates the reservations. The caller holds the Board's lock.
func (s *Settler) FollowBoard(b *fastpay.Board) { s.admission.follow(b) }

// FollowChain books the fees and gas of newly finalized blocks. Only one goroutine may call it.
func (s *Settler) FollowChain(ctx context.Context, u *tempo.Update) {
	if u.MayName(s.sponsor.address) {
		s.sponsor.stale.Store(true)
	}
	s.books.follow(ctx, u)
}

// Run settles until ctx ends.
func (s *Settler) Run(ctx context.Context) error {
	ticker := time.NewTicker(settleInterval)
	defer ticker.Stop()
	for {
		changed := s.cfg.Replica.Changed()
		pause := min(followPause, s.strategy.gatherTime())
		if s.settle(ctx, s.follow()) {
			pause = s.strategy.gatherTime()
		}
		if err := wake.Sleep(ctx, pause); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		case <-ticker.C:
			s.settle(ctx, append(s.follow(), s.due()...))
			s.watchSponsor(ctx)
		}
	}
}

// sponsorRefresh is the interval at which an idle, well-funded sponsor's balance is read, in seconds of chain time.
const sponsorRefresh = 600

// watchSponsor refreshes the balance that votes are checked against. It reads the newest block if the balance is low,
// may have changed, or is older than sponsorRefresh.
func (s *Settler) watchSponsor(ctx context.Context) {
	var at fastpay.Block
	s.cfg.Replica.Read(func(b *fastpay.Board) { at = b.Latest() })
	low := func() bool { return s.judgeSponsor(health.OK).Severity != health.OK }
	if low() || s.sponsor.stale.Load() || at.Time >= s.sponsor.at.Time+sponsorRefresh {
		if err := s.sponsor.refresh(ctx, at); err != nil && ctx.Err() == nil {
			logger.Debugw("reading the sponsor's balance failed", "error", err)
		}
	}
	s.conserving = low() && s.sponsor.balance() < s.sponsor.peak/2
}

// settle schedules payments, submits as many as the chain can take, and reports whether the node accepted any.
func (s *Settler) settle(ctx context.Context, ids []fastpay.ID) (accepted bool) {
	if s.head == (fastpay.Block{}) {
		for _, id := range ids {
			s.setTimer(s.open[id], time.Time{}) // the node has not reported a block yet
		}
		return false
	}
	if s.refreshRoster() {
		ids = slices.Collect(maps.Keys(s.open))
	}
	payments := make([]*unsettled, len(ids))
	for i, id := range ids {
		payments[i] = s.open[id]
	}
	slices.SortFunc(payments, func(a, b *unsettled) int { return cmp.Compare(a.order, b.order) })
	s.refreshDeadlines(payments)
	for _, u := range payments {
		s.schedule(u)
	}
	return s.strategy.submit(ctx)
}

// refreshDeadlines updates the urgent deadlines that payments inherit from other payments, because a block may have
// executed those since.
func (s *Settler) refreshDeadlines(payments []*unsettled) {
	inherited := func(u *unsettled) bool { return s.slack(u) <= 0 && u.deadline < u.tx.Envelope().ValidBefore }
	if !slices.ContainsFunc(payments, inherited) {
		return
	}
	s.cfg.Replica.Read(func(b *fastpay.Board) {
		for _, u := range payments {
			if inherited(u) {
				u.deadline, _ = b.Deadline(u.tx.ID())
			}
		}
	})
}
