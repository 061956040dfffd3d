package validator

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// poolMargin is the remaining lifetime below which nodes refuse a transaction, rounded up.
	poolMargin = 4 * time.Second
	// rosterLife is how long the list of available members is used before it is computed again.
	rosterLife = 100 * time.Millisecond
	// maxProgress is the number of blocks whose progress is remembered.
	maxProgress = 4
)

// mark is a moment on both clocks that turns are measured by.
type mark struct {
	time   time.Time
	height uint64
}

// progress records that a block executed payments while a backlog was waiting.
type progress struct {
	oldest uint64 // the lowest [unsettled.order] among them
	at     mark
}

// urgency is the remaining lifetime at which every validator submits a payment, if there is no backlog.
func (c *Config) urgency() time.Duration {
	return max(time.Duration(c.Rules.MinSettle())*time.Second/2, 2*c.Settlement.BlockTime+poolMargin)
}

// patience is the length of a turn, and how long a submission is given before it is made again.
func (s *settler) patience() time.Duration { return 2 * s.v.cfg.Settlement.BlockTime }

func (s *settler) mark() mark { return mark{s.v.cfg.Now(), s.head.Number} }

// after returns the mark that lies a number of turns after m.
func (s *settler) after(m mark, turns uint64) mark {
	return mark{m.time.Add(time.Duration(turns) * s.patience()), m.height + 2*turns}
}

// turnsSince counts the turns that have ended since m. In a vault a turn also takes two blocks: the chain executes a
// payment's own transaction once, but charges for every batch, so a chain that is late must not be sent more of them.
func (s *settler) turnsSince(m mark) uint64 {
	turns := uint64(max(s.v.cfg.Now().Sub(m.time), 0) / s.patience())
	if s.lister == nil {
		return turns
	}
	return min(turns, (max(s.head.Number, m.height)-m.height)/2)
}

// timeLeft returns the time until a payment's deadline.
func (s *settler) timeLeft(u *unsettled) time.Duration {
	seconds := min(max(u.deadline, s.head.Time)-s.head.Time, s.v.cfg.Rules.MaxLife())
	return time.Duration(seconds)*time.Second - s.v.cfg.Now().Sub(s.headSeen)
}

// slack returns the time until a payment is urgent: so close to its deadline that every validator submits it.
func (s *settler) slack(u *unsettled) time.Duration {
	return s.timeLeft(u) - s.v.cfg.urgency() - s.load.wait
}

// advanceTurn brings a payment's turn up to date. While blocks work through older payments, the member whose turn it is
// is presumed to be waiting for space, and keeps the turn.
func (s *settler) advanceTurn(u *unsettled) {
	for _, p := range s.progress {
		if p.oldest < u.order && p.at.height >= u.turn.height {
			u.turn = s.after(p.at, 1)
		}
	}
	turns := s.turnsSince(u.turn)
	u.attempt, u.turn = u.attempt+turns, s.after(u.turn, turns)
}

// isTurn reports whether this member is to submit a payment now. Turns start at the lane's home and go round the members
// that are available.
func (s *settler) isTurn(u *unsettled) bool {
	seat := s.v.engine.seats.of(u.tx.CommitteeID())
	switch s.advanceTurn(u); {
	case seat == nil:
		return false
	case s.subBlock != nil:
		return u.home == seat.index // only the home's node can take it
	case s.slack(u) <= 0:
		return true
	}
	available := s.available(seat.seat)
	if s.sparing && u.attempt == 0 && len(available) > 1 {
		return false
	}
	first, _ := slices.BinarySearch(available, u.home)
	return available[(uint64(first)+u.attempt)%uint64(len(available))] == seat.index
}

// available returns the signer indexes of the members that take turns, in ascending order.
func (s *settler) available(own seat) []int {
	members, known := s.roster[own.committee.ID()]
	if !known {
		members = s.readRoster(own.committee.ID(), own.index)
		s.roster[own.committee.ID()] = members
	}
	return members
}

// readRoster returns the members that are connected and have not said that they cannot settle, or this member alone if
// there are none.
func (s *settler) readRoster(committee common.Hash, self int) (members []int) {
	for _, m := range s.v.node.Members(committee) {
		if m.Reached() && !slices.Contains(m.Lacks, p2p.LackFees) {
			members = append(members, m.Index)
		}
	}
	if len(members) == 0 {
		return []int{self}
	}
	return members
}

// refreshRoster updates the available members, and reports whether they have changed.
func (s *settler) refreshRoster() (changed bool) {
	now := s.v.cfg.Now()
	if len(s.open) == 0 || now.Sub(s.rosterRead) < rosterLife {
		return false
	}
	s.rosterRead = now
	for committee, before := range s.roster {
		s.roster[committee] = s.readRoster(committee, s.v.engine.seats.of(committee).index)
		changed = changed || !slices.Equal(before, s.roster[committee])
	}
	return changed
}
