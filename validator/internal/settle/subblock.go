package settle

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
)

// leastShare is how many payments are taken to fit into a sub-block before one is
// seen: one, and one to learn from. Tempo's blocks have room for the sub-blocks of
// fifty validators with one payment each.
const minShare = 2

// subBlock is what this member has in the sub-block lane of its node. The settler's
// goroutine owns it.
//
// A sub-block has a fixed share of a block's gas, and the node throws away what is
// over it without a word. A payment that is handed over while what it stands on is
// thrown away would execute alone. So never more wait than one above the most that a
// block was seen to take: then only the last of them can be thrown away, and nothing
// is behind it. All payments have the same gas limit. This holds while nobody else
// hands transactions to the node's lane.
type subBlock struct {
	*direct
	waiting map[fastpay.ID]bool // handed over, not executed or expired so far
	share   int                 // how many may wait
	// emptied says that the node has shown a block since this run began: it has taken, or
	// thrown away, what an earlier run had left in the lane.
	emptied bool
	first   *fastpay.Block // the latest when this run began; nil until the node shows one
}

func newSubBlock(s *Settler) *subBlock {
	return &subBlock{direct: newDirect(s), waiting: make(map[fastpay.ID]bool), share: minShare}
}

// follow takes off what the chain has executed, and learns from how much that was.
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

// gatherAtHome returns the part of a payment's closure that belongs to this validator's node and fits into its sub-block.
func (q *subBlock) gatherAtHome(u *unsettled) (group []*attempt) {
	q.cfg.Replica.Read(func(b *fastpay.Board) {
		order := q.closure(b, u, func(fastpay.ID) bool { return false })
		if len(order) == 0 {
			return
		}
		seat, _ := q.cfg.Seat(u.tx.CommitteeID())
		for _, tx := range q.executable(b, q.next(fastpay.AtHome(order, seat.Committee, seat.Index), q.isInFlightID)) {
			group = append(group, q.dependent(b, tx, group[max(len(group)-1, 0):]))
		}
	})
	return group
}

// next returns how much of a closure may be handed over now, from its start. All of it
// goes again with what is new, in order: what the node has lost or thrown away must not
// come behind what stands on it. lately tells what was handed over lately; nothing is
// returned while that is all.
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
		if waits && !recent { // it should be executed by now: less fits than was thought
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
