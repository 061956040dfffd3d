package settle

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// poolMargin is the remaining lifetime below which nodes refuse a transaction, rounded up.
	poolMargin = 4 * time.Second
	// rosterLife is how long the list of available validators is cached.
	rosterLife = 100 * time.Millisecond
	// maxProgress is the number of entries in [Settler.progress].
	maxProgress = 4
	// minProgressGas is the least gas of the network's payments with which a block extends turns.
	minProgressGas = vaultlist.BlockGas / 8
)

// mark is a moment in both measures of a turn: time and block height.
type mark struct {
	time   time.Time
	height uint64
}

// before reports whether m is earlier than other in both measures.
func (m mark) before(other mark) bool { return m.time.Before(other.time) && m.height < other.height }

// latest returns the later value of each measure.
func (m mark) latest(other mark) mark {
	if m.time.Before(other.time) {
		m.time = other.time
	}
	return mark{m.time, max(m.height, other.height)}
}

// progress records that payments were executed or submitted while a backlog was waiting.
type progress struct {
	front uint64 // the [unsettled.order] that they have reached
	at    mark
}

// urgency returns the remaining lifetime at which every validator submits a payment, if there is no backlog.
func (c *Config) urgency() time.Duration {
	return max(time.Duration(c.Rules.MinSettle())*time.Second/2, 2*c.BlockTime+poolMargin)
}

// turnLength returns the length of a turn, which is also the time before a submission is repeated.
func (s *Settler) turnLength() time.Duration { return 2 * s.cfg.BlockTime }

func (s *Settler) mark() mark { return mark{s.cfg.Now(), s.head.Number} }

// after returns the mark that lies a number of turns after m.
func (s *Settler) after(m mark, turns uint64) mark {
	return mark{m.time.Add(time.Duration(turns) * s.turnLength()), m.height + 2*turns}
}

// elapsedTurns counts the turns that have ended since m by the clock alone.
func (s *Settler) elapsedTurns(m mark) uint64 {
	return uint64(max(s.cfg.Now().Sub(m.time), 0) / s.turnLength())
}

// timeLeft returns the time until a payment's deadline.
func (s *Settler) timeLeft(u *unsettled) time.Duration {
	seconds := min(max(u.deadline, s.head.Time)-s.head.Time, s.cfg.Rules.MaxLife())
	return time.Duration(seconds)*time.Second - s.cfg.Now().Sub(s.headSeen)
}

// slack returns the time until a payment is urgent: so close to its deadline that every validator submits it.
func (s *Settler) slack(u *unsettled) time.Duration {
	return s.timeLeft(u) - s.cfg.urgency() - s.load.wait
}

// noteProgress records that the newest block has executed the payments with the given orders, which took the given gas.
// Call it before updating the load.
//
// A validator must not keep its turns by settling a few old payments in each block. A block therefore extends no turn
// if it executes little, and its oldest quarter does not count.
func (s *Settler) noteProgress(executed []uint64, gas uint64) {
	s.lastBlock = s.mark()
	if s.load.gas > vaultlist.DefaultMaxGas && gas >= minProgressGas {
		slices.Sort(executed)
		s.extendTurns(executed[len(executed)/4])
	}
}

// extendTurns extends the current turn of the payments that were certified after the one with the given order.
func (s *Settler) extendTurns(front uint64) {
	s.progress = append(s.progress[max(len(s.progress)+1-maxProgress, 0):], progress{front, s.mark()})
}

// advanceTurn brings a payment's turn up to date. While older payments of a backlog make progress, the validator whose
// turn it is presumably has not reached this one, so it keeps the turn.
func (s *Settler) advanceTurn(u *unsettled) {
	for _, p := range s.progress {
		if p.front < u.order && !p.at.before(u.turn) {
			u.turn = u.turn.latest(s.after(p.at, 1))
		}
	}
	turns := s.strategy.turnsSince(u.turn)
	u.turns, u.turn = u.turns+turns, s.after(u.turn, turns)
}

// isTurn reports whether this validator should submit a payment now.
func (s *Settler) isTurn(u *unsettled) bool {
	s.advanceTurn(u)
	seat, seated := s.cfg.Seat(u.tx.CommitteeID())
	return seated && s.strategy.hasTurn(u, seat)
}

// hasRotatingTurn reports whether it is a seat's turn. Turns start at the lane's home validator and rotate through the
// available validators. Every validator submits an urgent payment.
func (s *Settler) hasRotatingTurn(u *unsettled, seat Seat) bool {
	if s.slack(u) <= 0 {
		return true
	}
	available := s.available(seat)
	if s.conserving && u.turns == 0 && len(available) > 1 {
		return false
	}
	first, _ := slices.BinarySearch(available, u.home)
	return available[(uint64(first)+u.turns)%uint64(len(available))] == seat.Index
}

// available returns the signer indexes of the validators that take turns, in ascending order.
func (s *Settler) available(own Seat) []int {
	members, known := s.roster[own.Committee.ID()]
	if !known {
		members = s.readRoster(own.Committee.ID(), own.Index)
		s.roster[own.Committee.ID()] = members
	}
	return members
}

// readRoster returns the connected validators that have not announced that they cannot settle. If there are none, it
// returns only this validator.
func (s *Settler) readRoster(committee common.Hash, self int) (members []int) {
	for _, m := range s.cfg.Members(committee) {
		if m.Reached() && !slices.Contains(m.Lacks, p2p.LackFees) {
			members = append(members, m.Index)
		}
	}
	if len(members) == 0 {
		return []int{self}
	}
	return members
}

// refreshRoster updates the available validators, and reports whether they have changed.
func (s *Settler) refreshRoster() (changed bool) {
	now := s.cfg.Now()
	if len(s.open) == 0 || now.Sub(s.rosterRead) < rosterLife {
		return false
	}
	s.rosterRead = now
	for committee, before := range s.roster {
		seat, _ := s.cfg.Seat(committee)
		s.roster[committee] = s.readRoster(committee, seat.Index)
		changed = changed || !slices.Equal(before, s.roster[committee])
	}
	return changed
}
