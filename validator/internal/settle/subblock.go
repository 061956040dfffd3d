package settle

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
)

// minShare is the assumed capacity of a sub-block until one is observed: one payment, and one more to probe for room.
// Tempo's blocks have room for the sub-blocks of fifty validators with one payment each.
const minShare = 2

// subBlock is the strategy for sub-block lanes. It sends payments like direct, but limits how many wait at the node.
//
// A sub-block has a fixed share of a block's gas, and the node silently discards the excess. If a payment's dependency
// were discarded, the payment could execute without it. The number of waiting payments is therefore at most one more
// than any block was seen to take. Only the last one can then be discarded, and no payment depends on it. This relies
// on all payments having the same gas limit, and on no other sender using the node's lane.
type subBlock struct {
	*direct
	waiting map[fastpay.ID]bool // sent, but neither executed nor expired
	share   int                 // number of payments that may wait
	// emptied means that the node has reported a new block since startup, so it has executed or discarded the payments
	// that an earlier run left in the lane.
	emptied bool
	first   *fastpay.Block // the latest block at startup; nil until the node reports one
}

func newSubBlock(s *Settler) *subBlock {
	return &subBlock{direct: newDirect(s), waiting: make(map[fastpay.ID]bool), share: minShare}
}

// follow removes executed and expired payments, and raises share according to the number that a block took.
func (q *subBlock) follow(b *fastpay.Board) {
	q.direct.follow(b)
	if latest := b.Latest(); q.first != nil {
		q.emptied = q.emptied || latest.Number > q.first.Number
	} else if latest != (fastpay.Block{}) {
		q.first = &latest
	}
	taken := make(map[uint64]int) // by block
	for id := range q.waiting {
		if o, executed := b.Outcome(id); executed {
			taken[o.BlockNumber]++
			q.share = max(q.share, taken[o.BlockNumber]+1)
			delete(q.waiting, id)
		} else if b.Stage(id) == fastpay.StageExpired {
			delete(q.waiting, id)
		}
	}
}

// hasTurn reports whether the seat is the lane's home validator, because no other node accepts the payment.
func (q *subBlock) hasTurn(u *unsettled, seat Seat) bool { return u.home == seat.Index }

// submit sends one closure at a time, because each accepted payment reduces the room for the next.
func (q *subBlock) submit(ctx context.Context) (accepted bool) {
	for ctx.Err() == nil && !q.paused() {
		payments := q.take(1)
		if len(payments) == 0 {
			break
		}
		group := q.gatherAtHome(payments[0])
		accepted = q.submitGroup(ctx, payments, group) || accepted
		for _, h := range group {
			if h.err == nil {
				q.waiting[h.payment.tx.ID()] = true
			}
		}
	}
	return accepted
}

// gatherAtHome returns the part of a payment's closure that this validator's sub-block can take now.
func (q *subBlock) gatherAtHome(u *unsettled) (group []*attempt) {
	q.cfg.Replica.Read(func(b *fastpay.Board) {
		order := q.closure(b, u, func(fastpay.ID) bool { return false })
		if len(order) == 0 {
			return
		}
		seat, _ := q.cfg.Seat(u.tx.CommitteeID())
		for _, tx := range q.executable(b, q.next(fastpay.AtHome(order, seat.Committee, seat.Index), q.isInFlightID)) {
			h := q.dependent(b, tx, group[max(len(group)-1, 0):])
			h.wave = len(group) // above a refused predecessor it would take room without being counted
			group = append(group, h)
		}
	})
	return group
}

// next returns the prefix of a closure that may be sent now. Waiting payments are sent again with the new ones, in
// order, so that a payment that the node lost never arrives after one that depends on it. next returns nil if the whole
// prefix is in flight.
func (q *subBlock) next(order []*fastpay.Tx, inFlight func(fastpay.ID) bool) []*fastpay.Tx {
	if !q.emptied {
		return nil
	}
	fits, fresh, due := 0, 0, false
	for _, tx := range order {
		waits, recent := q.waiting[tx.ID()], inFlight(tx.ID())
		if !waits && len(q.waiting)+fresh >= q.share {
			break
		}
		if waits && !recent { // it is overdue, so share was too high
			q.share = minShare
		}
		if !waits {
			fresh++
		}
		due = due || !waits || !recent
		fits++
	}
	if !due {
		return nil
	}
	return order[:fits]
}
