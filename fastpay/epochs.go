package fastpay

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// offices say which committees there are, and until when the payments of each may live. They are replaced
// as a whole and never changed.
type epochs struct {
	committees  []*Committee // by epoch, ascending
	byID        map[common.Hash]*Committee
	sponsors    map[common.Address]bool // accounts of the members' sponsors, which may not pay
	replacedAt  map[common.Hash]uint64  // when a successor takes over, if that is before the committee's end
	successions []*Succession           // those that led here from the last committee of the network file
}

// Committee returns the committee of an id.
func (r *Rules) Committee(id common.Hash) (*Committee, bool) {
	c, ok := r.epochs.Load().byID[id]
	return c, ok
}

// Committees returns the committees by epoch, ascending. Do not modify. There are more once a successor has
// taken office: ask again rather than keep them.
func (r *Rules) Committees() []*Committee { return r.epochs.Load().committees }

// Successions returns those that led from the last committee of the network file to the newest one. Do not modify.
func (r *Rules) Successions() []*Succession { return r.epochs.Load().successions }

// CommitteeAt returns the committee that votes at chain time t: the last one
// that has started, or the first one before any has.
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

// Relieved is when the successor of a committee takes office, if one was chosen.
func (r *Rules) Relieved(c *Committee) (at uint64, chosen bool) {
	at, chosen = r.epochs.Load().replacedAt[c.ID()]
	return at, chosen
}

// End is the chain time that no payment of a committee outlives: its end, or the beginning of its successor's
// office if that comes first.
func (r *Rules) End(c *Committee) uint64 {
	if at, relieved := r.Relieved(c); relieved {
		return min(at, c.End())
	}
	return c.End()
}

// Relieve notes that a successor was chosen which takes office at a chain time; 0: none is. What is chosen can
// change until then, and nothing changes it once the successor is in office.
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

// Succeed adds the committee that has followed the last one.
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

// LeastLeft is the least time to go of a payment of a committee that lives until a chain time, when it is signed.
// One that ends with the office of its committee, since a successor takes over, needs no more than the chain
// does: else nobody could pay for MinSettle before each change.
func (r *Rules) LeastLeft(c *Committee, expiry uint64) uint64 {
	if at, relieved := r.Relieved(c); relieved && expiry == at {
		return r.cfg.LeastSettle
	}
	return r.cfg.MinSettle
}
