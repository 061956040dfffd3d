package fastpay

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// epochs holds the known committees and the times at which their epochs end. It is replaced as a whole and never
// modified.
type epochs struct {
	committees  []*Committee // by epoch, ascending
	byID        map[common.Hash]*Committee
	sponsors    map[common.Address]bool // the validators' sponsor accounts, which may not pay
	replacedAt  map[common.Hash]uint64  // start of each committee's chosen successor
	successions []*Succession           // from the network file's last committee to the newest one
}

// Committee returns the committee with the given id.
func (r *Rules) Committee(id common.Hash) (*Committee, bool) {
	c, ok := r.epochs.Load().byID[id]
	return c, ok
}

// Committees returns the committees in ascending order of epoch. Do not modify. The list grows when a successor becomes
// active, so do not cache it.
func (r *Rules) Committees() []*Committee { return r.epochs.Load().committees }

// Successions returns the successions from the network file's last committee to the newest one. Do not modify.
func (r *Rules) Successions() []*Succession { return r.epochs.Load().successions }

// CommitteeAt returns the committee that votes at chain time t: the last one that has started, or the first if none
// has.
func (r *Rules) CommitteeAt(t uint64) *Committee {
	committees := r.Committees()
	at := committees[0]
	for _, c := range committees[1:] {
		if c.Start() <= t {
			at = c
		}
	}
	return at
}

// Relieved returns the chain time at which a committee's successor becomes active, if one was chosen.
func (r *Rules) Relieved(c *Committee) (at uint64, chosen bool) {
	at, chosen = r.epochs.Load().replacedAt[c.ID()]
	return at, chosen
}

// End returns the chain time that no payment of a committee may outlive: the committee's end, or its successor's start
// if that is earlier.
func (r *Rules) End(c *Committee) uint64 {
	if at, relieved := r.Relieved(c); relieved {
		return min(at, c.End())
	}
	return c.End()
}

// Relieve records that the chosen successor of c becomes active at the given chain time; 0 means that none is chosen.
// The choice can change until that time. Relieve has no effect once the successor was added with [Rules.Succeed].
func (r *Rules) Relieve(c *Committee, at uint64) {
	r.epochsMu.Lock()
	defer r.epochsMu.Unlock()
	now := r.epochs.Load()
	if last := now.committees[len(now.committees)-1]; c != last || now.replacedAt[c.ID()] == at {
		return
	}
	next := *now
	next.replacedAt = maps.Clone(now.replacedAt)
	if at == 0 {
		delete(next.replacedAt, c.ID())
	} else {
		next.replacedAt[c.ID()] = at
	}
	r.epochs.Store(&next)
}

// Succeed adds the successor of the last committee.
func (r *Rules) Succeed(s *Succession) error {
	r.epochsMu.Lock()
	defer r.epochsMu.Unlock()
	now := r.epochs.Load()
	last, successor := now.committees[len(now.committees)-1], s.proposal.committee
	if last.ID() != s.proposal.predecessor {
		return fmt.Errorf("rules: the committee of epoch %d follows %s, but the last known committee is %s: the network file names a different successor",
			successor.Epoch(), short(s.proposal.predecessor), short(last.ID()))
	}
	next := &epochs{
		committees: append(slices.Clone(now.committees), successor),
		byID:       maps.Clone(now.byID), sponsors: maps.Clone(now.sponsors), replacedAt: maps.Clone(now.replacedAt),
		successions: append(slices.Clone(now.successions), s),
	}
	next.byID[successor.ID()] = successor
	next.replacedAt[last.ID()] = successor.Start()
	for _, seat := range s.proposal.seats {
		next.sponsors[seat.Sponsor] = true
	}
	r.epochs.Store(next)
	return nil
}

// LeastLeft returns the minimum remaining lifetime, at the time of voting, of a payment that expires at the given chain
// time. That is MinSettle, except for a payment that expires exactly when the successor starts, which needs only
// LeastSettle. Without this exception nobody could pay for MinSettle seconds before each committee change.
func (r *Rules) LeastLeft(c *Committee, expiry uint64) uint64 {
	if at, relieved := r.Relieved(c); relieved && expiry == at {
		return r.cfg.LeastSettle
	}
	return r.cfg.MinSettle
}
