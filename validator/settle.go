package validator

import (
	"cmp"
	"container/list"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/health"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// settleInterval is how often payments are looked at that were not handed over yet, or
	// not executed in time.
	settleInterval = time.Second
	// maxSettlePause is the longest pause after payments were handed over, for others to
	// come together; it is a tenth of a block at most.
	maxSettlePause = 100 * time.Millisecond
)

// settler puts certified payments on the chain (section 4.7). A payment waits on a timer until it is this member's turn
// (turns.go), then in a queue (queue.go) until it is submitted as a transaction of its own (handover.go) or in a batch
// (lists.go). Its goroutine owns everything here.
type settler struct {
	v       *Validator
	sponsor *sponsor
	told    map[string]bool // troubles that were logged and last, by result

	cursor   uint64        // the version of the Board that has been applied
	head     fastpay.Block // the newest block at that version
	headSeen time.Time
	load     load

	open           map[fastpay.ID]*unsettled
	count          uint64                 // of the payments that were ever open
	later          map[int64][]fastpay.ID // timers, by second
	urgent, normal list.List              // of *unsettled
	resumeAt       time.Time              // nothing is submitted before
	probing        bool                   // the node accepted nothing of the last group

	roster     map[common.Hash][]int // the available members, by committee
	rosterRead time.Time
	// sparing is set while the sponsor is low and has lost half of its balance. This member then leaves a payment's first
	// turn unused: with an empty sponsor it could not vote, and one busy lane would stop a small committee.
	sparing   bool
	progress  []progress // of the newest blocks
	lastBlock mark       // the last block that executed a payment

	outflows map[common.Hash]*outflow // by lane, since the newest block

	subBlock *subBlock // nil unless the network's lanes are sub-block lanes
	lister   *lister   // nil unless its money is in a vault
}

// unsettled is a certified payment that no block has executed.
type unsettled struct {
	tx       *fastpay.Tx
	order    uint64 // in which this process saw the payments certified
	home     int    // the signer index of its lane's home
	deadline uint64 // see [fastpay.Board.Deadline]

	attempt uint64 // the number of turns that have ended
	turn    mark   // the start of the current turn
	timer   int64  // its key in settler.later
	queue   *list.List
	place   *list.Element

	tried    bool // this member has made an attempt
	sent     mark // when the node accepted it; zero if it has not
	aboveGap bool // see [handover.checkGap]
	reverts  int  // of batches that held only this payment
	retry    time.Time
	backoff  time.Duration
	obstacle *handover // the failed attempt that retry waits after
}

func newSettler(v *Validator) (s *settler, err error) {
	s = &settler{
		v: v, open: make(map[fastpay.ID]*unsettled), later: make(map[int64][]fastpay.ID),
		sponsor: v.sponsor, told: make(map[string]bool), roster: make(map[common.Hash][]int),
		outflows: make(map[common.Hash]*outflow),
	}
	switch v.cfg.Rules.LaneKind() {
	case fastpay.VaultLane:
		s.lister, err = newLister(s)
	case fastpay.SubBlockLane:
		s.subBlock = newSubBlock()
	}
	return s, err
}

// run settles until ctx ends.
func (s *settler) run(ctx context.Context) error {
	ticker := time.NewTicker(settleInterval)
	defer ticker.Stop()
	for {
		changed := s.v.replica.Changed()
		handed := s.settle(ctx, s.follow())
		if handed {
			if err := s.pause(ctx); err != nil {
				return err
			}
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

// pause lets payments gather.
func (s *settler) pause(ctx context.Context) error {
	wait := s.v.cfg.Settlement.BlockTime / 10
	if s.lister == nil { // a list is worth waiting for: the longer it is, the less each payment costs
		wait = min(wait, maxSettlePause)
	}
	return wake.Sleep(ctx, wait)
}

// sponsorLook is how often the sponsor's account is read while it holds enough and there is nothing
// to pay for, in seconds of chain time.
const sponsorLook = 600

// watchSponsor keeps the balance current that votes are checked against. It reads the account at the newest block if a log
// may have named it or if it is low.
func (s *settler) watchSponsor(ctx context.Context) {
	at := s.v.latest()
	low := s.v.judgeSponsor(health.OK).Severity != health.OK
	s.sparing = low && s.sponsor.balance() < s.sponsor.peak/2
	if !low && !s.sponsor.stale.Load() && at.Time < s.sponsor.at.Time+sponsorLook {
		return
	}
	if err := s.sponsor.look(ctx, at); err != nil && ctx.Err() == nil {
		logger.Debugw("the sponsor's account was not read", "error", err)
	}
}

// follow applies the Board's changes and returns the payments that are newly open.
func (s *settler) follow() (fresh []fastpay.ID) {
	s.v.replica.Read(func(b *fastpay.Board) {
		if s.subBlock != nil {
			s.subBlock.follow(b)
		}
		if latest := b.Latest(); latest != s.head {
			s.head, s.headSeen = latest, s.v.cfg.Now()
			clear(s.outflows)
		}
		var certified []*fastpay.Tx
		oldest := uint64(math.MaxUint64)
		b.Changes(s.cursor, func(i fastpay.Item) {
			switch stage, u := i.Stage(), s.open[i.ID()]; stage {
			case fastpay.StageCertified, fastpay.StageQueuedOnchain:
				if u == nil {
					certified = append(certified, i.Tx())
				}
			case fastpay.StageUnknown, fastpay.StageAccepted:
				// If it is open, a payment above it certifies it.
			default:
				if u != nil {
					s.dequeue(u)
					delete(s.open, i.ID())
					if stage.Executed() {
						oldest = min(oldest, u.order)
					}
				}
				if stage.Terminal() {
					s.v.submissions.end(i.ID(), stage)
				}
			}
		})
		s.cursor = b.Version()
		slices.SortStableFunc(certified, func(a, b *fastpay.Tx) int { return cmp.Compare(a.Seq(), b.Seq()) })
		for _, tx := range certified {
			s.track(b, tx)
			fresh = append(fresh, tx.ID())
		}
		if oldest != math.MaxUint64 {
			s.noteProgress(oldest)
		}
		s.v.admission.follow(b)
		s.load = s.v.admission.status().load
	})
	return fresh
}

// noteProgress records that the newest block has executed payments, before the load is updated.
func (s *settler) noteProgress(oldest uint64) {
	s.lastBlock = s.mark()
	if s.load.gas > vaultlist.DefaultMaxGas {
		s.progress = append(s.progress[max(len(s.progress)+1-maxProgress, 0):], progress{oldest, s.lastBlock})
	}
}

// track returns the open payment, which it adds if necessary. A payment in a closure may have no QC of its own.
func (s *settler) track(b *fastpay.Board, tx *fastpay.Tx) *unsettled {
	u := s.open[tx.ID()]
	if u == nil {
		s.count++
		c, _ := b.Rules().Committee(tx.CommitteeID()) // the Board holds no payments of unknown committees
		u = &unsettled{tx: tx, order: s.count, home: tx.Lane().Home(c, 0), turn: s.mark()}
		u.deadline, _ = b.Deadline(tx.ID())
		s.open[tx.ID()] = u
		s.lookAgain(u, u.turn.time)
	}
	return u
}

// settle schedules payments, submits the queue as far as the chain takes it, and reports whether the node accepted anything.
func (s *settler) settle(ctx context.Context, ids []fastpay.ID) (handed bool) {
	if s.head == (fastpay.Block{}) {
		for _, id := range ids {
			s.lookAgain(s.open[id], time.Time{}) // the node has shown no block yet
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
	if s.lister != nil {
		return s.lister.submit(ctx)
	}
	return s.submitDirect(ctx)
}

// refreshDeadlines updates the deadlines that make payments urgent and come from other payments, which a block may have
// executed since.
func (s *settler) refreshDeadlines(payments []*unsettled) {
	inherited := func(u *unsettled) bool { return s.slack(u) <= 0 && u.deadline < u.tx.Envelope().ValidBefore }
	if !slices.ContainsFunc(payments, inherited) {
		return
	}
	s.v.replica.Read(func(b *fastpay.Board) {
		for _, u := range payments {
			if inherited(u) {
				u.deadline, _ = b.Deadline(u.tx.ID())
			}
		}
	})
}

// tell logs what keeps payments from the chain once while it lasts: they are tried
// again every second.
func (s *settler) tell(u *unsettled, result string, err error) {
	switch {
	case result == "next_block":
		// It is short, and ends by itself.
	case err != nil:
		if !s.told[result] {
			s.told[result] = true
			logger.Warnw("payments are not handed to the node, they are tried again", "tx", u.tx.ID(), "error", err)
		}
	case len(s.told) > 0:
		clear(s.told)
		logger.Infow("payments are handed to the node again")
	}
}
