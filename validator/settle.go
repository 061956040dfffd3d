package validator

import (
	"context"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p/health"
)

const (
	// settleInterval is how often payments are looked at that were not handed over yet, or
	// not executed in time.
	settleInterval = time.Second
	// maxSettlePause is the longest pause after payments were handed over, for others to
	// come together; it is a tenth of a block at most.
	maxSettlePause = 100 * time.Millisecond
)

// settler puts certified payments on the chain (section 4.7). Its goroutine owns
// everything here.
type settler struct {
	v       *Validator
	cursor  uint64
	height  uint64 // of the newest block
	open    map[fastpay.ID]*unsettled
	later   map[int64][]fastpay.ID // by the second in which they are looked at again
	payers  *payers                // nil in a vault
	sponsor *sponsor
	told    map[string]bool // troubles that were logged and last, by result

	subBlock *subBlock // nil unless the network's lanes are sub-block lanes
	lister   *lister   // nil unless its money is in a vault
}

// unsettled is a certified payment that is not final yet.
type unsettled struct {
	tx        *fastpay.Tx
	since     time.Time // certified, as this process saw it
	height    uint64    // of the newest block then
	lastSent  time.Time // zero if never
	sentAt    uint64    // the height then
	raise     int       // of the list that it was last sent in
	sponsored bool      // counted against its payer's hour
	limited   bool      // its payer's hour is used up, which was logged
}

func newSettler(v *Validator) (s *settler, err error) {
	s = &settler{
		v: v, open: make(map[fastpay.ID]*unsettled), later: make(map[int64][]fastpay.ID),
		sponsor: v.sponsor, told: make(map[string]bool),
	}
	switch v.cfg.laneKind() {
	case fastpay.VaultLane:
		s.lister = &lister{settler: s, chain: v.cfg.Chain.(vaultChain)}
		s.lister.payees, err = newPayees(s.lister.chain)
		return s, err
	case fastpay.SubBlockLane:
		s.subBlock = newSubBlock()
	}
	s.payers, err = newPayers(v.cfg.Settlement.PerPayer)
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
			s.settle(ctx, s.due())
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
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// sponsorLook is how often the sponsor's account is read while it holds enough and there is nothing
// to pay for, in seconds of chain time.
const sponsorLook = 600

// watchSponsor notices at the next block that an account which is nearly empty was given money, and
// that another one has become so, also while there is nothing to pay for.
func (s *settler) watchSponsor(ctx context.Context) {
	at := s.v.latest()
	if s.v.judgeSponsor(health.OK).Severity == health.OK && at.Time < s.sponsor.at.Time+sponsorLook {
		return
	}
	if err := s.sponsor.look(ctx, at); err != nil && ctx.Err() == nil {
		logger.Debugw("the sponsor's account was not read", "error", err)
	}
}

// follow brings the list of unsettled payments up to date and returns the ones
// that are new on it.
func (s *settler) follow() []fastpay.ID {
	var fresh []fastpay.ID
	now := s.v.cfg.Now()
	s.v.replica.Read(func(b *fastpay.Board) {
		if s.subBlock != nil {
			s.subBlock.follow(b)
		}
		b.Changes(s.cursor, func(i fastpay.Item) {
			switch stage := i.Stage(); stage {
			case fastpay.StageCertified, fastpay.StageQueuedOnchain, fastpay.StageIncluded:
				if _, known := s.open[i.ID()]; !known {
					s.open[i.ID()] = &unsettled{tx: i.Tx(), since: now, height: b.Latest().Number}
					fresh = append(fresh, i.ID())
				}
			case fastpay.StageUnknown, fastpay.StageAccepted:
				// Certified by what stands on it, if it is on the list.
			default:
				delete(s.open, i.ID())
				s.v.submissions.end(i.ID(), stage)
			}
		})
		s.cursor = b.Version()
	})
	return fresh
}

// due takes the payments that it is time to look at again.
func (s *settler) due() []fastpay.ID {
	var due []fastpay.ID
	now := s.v.cfg.Now().Unix()
	for at, ids := range s.later {
		if at <= now {
			due = append(due, ids...)
			delete(s.later, at)
		}
	}
	return due
}

// settle hands payments with everything they stand on to the node, if it is this
// member's turn, and reports whether there were any.
func (s *settler) settle(ctx context.Context, ids []fastpay.ID) (handed bool) {
	now, latest := s.v.cfg.Now(), s.v.latest()
	s.height = latest.Number
	ours := ids[:0]
	for _, id := range ids {
		u := s.open[id]
		if u == nil {
			continue
		}
		if next := s.turn(u, now); latest == (fastpay.Block{}) || next.After(now) {
			s.lookAgain(id, next) // or the node has shown nothing yet
			continue
		}
		if !u.sponsored && !s.payers.allows(u.tx.Sender(), now) {
			s.note(&handover{u: u, start: now, result: "payer_limit", err: errPayerLimit})
			s.lookAgain(id, now.Add(s.patience())) // until then no other member takes it either
			continue
		}
		ours = append(ours, id)
	}
	if s.lister != nil {
		handed = s.lister.handOver(ctx, ours, latest)
	} else {
		handed = s.handOverGroups(ctx, ours, latest)
	}
	for _, id := range ours {
		s.lookAgain(id, s.turn(s.open[id], s.v.cfg.Now()))
	}
	return handed
}

// handOverGroups hands over payments that are transactions of their own.
func (s *settler) handOverGroups(ctx context.Context, ids []fastpay.ID, at fastpay.Block) (handed bool) {
	most := maxHandover
	if s.subBlock != nil {
		most = 1 // what goes next depends on what went
	}
	for some := range slices.Chunk(ids, most) {
		if ctx.Err() != nil {
			break
		}
		handed = s.handOver(ctx, s.gather(some), at) || handed
	}
	return handed
}

// track returns what is noted of a payment that another one stands on, which may be all that certifies it.
func (s *settler) track(tx *fastpay.Tx, at fastpay.Block) *unsettled {
	u := s.open[tx.ID()]
	if u == nil {
		u = &unsettled{tx: tx, since: s.v.cfg.Now(), height: at.Number}
		s.open[tx.ID()] = u
		s.lookAgain(tx.ID(), u.since) // follow finds it on the list
	}
	return u
}

// lookAgain has a payment looked at once more, in a second at the earliest.
func (s *settler) lookAgain(id fastpay.ID, at time.Time) {
	second := max(at.Unix(), s.v.cfg.Now().Add(settleInterval).Unix())
	s.later[second] = append(s.later[second], id)
}

// turn is when this member hands a payment over next, or now if it is to: the turn moves on
// every two block times without inclusion.
func (s *settler) turn(u *unsettled, now time.Time) time.Time {
	if s.lately(u.tx.ID()) {
		return after(now, u.lastSent.Add(s.patience()))
	}
	seat := s.v.engine.seats.of(u.tx.CommitteeID())
	if seat == nil {
		return now.Add(time.Hour) // another committee's members do
	}
	lane, n := u.tx.Lane(), uint64(seat.committee.Len())
	attempt := uint64(0)
	if s.subBlock == nil {
		attempt = s.turnsSince(u.since, u.height)
	} else {
		n = 1 // only one member's node can take it
	}
	for next := attempt; next < attempt+n; next++ {
		if lane.Home(seat.committee, next) == seat.index {
			if next == attempt {
				return now
			}
			return after(now, u.since.Add(time.Duration(next)*s.patience()))
		}
	}
	return now.Add(time.Hour)
}

// after is a time that was planned, or a moment from now if it has passed and a block is waited for.
func after(now, planned time.Time) time.Time {
	if planned.After(now) {
		return planned
	}
	return now.Add(settleInterval)
}

// turnsSince counts the turns that have ended since a time, when the chain had a height. In a vault a turn also takes two
// blocks: the chain executes a payment's own transaction once, but charges for every list, so a chain that is late must
// not be sent more of them.
func (s *settler) turnsSince(t time.Time, height uint64) uint64 {
	turns := uint64(max(s.v.cfg.Now().Sub(t), 0) / s.patience())
	if s.lister == nil {
		return turns
	}
	return min(turns, (max(s.height, height)-height)/2)
}

// patience is how long a submission is given before it is made again.
func (s *settler) patience() time.Duration { return 2 * s.v.cfg.Settlement.BlockTime }

// lately tells whether a payment was handed over and is given time.
func (s *settler) lately(id fastpay.ID) bool {
	u := s.open[id]
	return u != nil && !u.lastSent.IsZero() && s.turnsSince(u.lastSent, u.sentAt) == 0
}

// tell logs what keeps payments from the chain once while it lasts: they are tried
// again every second.
func (s *settler) tell(u *unsettled, result string, err error) {
	switch {
	case result == "payer_limit":
		if !u.limited {
			u.limited = true
			logger.Warnw("payment is not sponsored here", "tx", u.tx.ID(), "error", err)
		}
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
