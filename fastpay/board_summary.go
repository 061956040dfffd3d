package fastpay

import "slices"

// ClosureSummary holds the facts about a payment's closure that a payee needs to accept it before a block.
type ClosureSummary struct {
	// Order and Complete are the results of [Board.CoveredClosure]. Do not modify Order. If it is empty, the remaining
	// fields are zero.
	Order    []*Tx
	Complete bool

	Depth    int    // see [Depth]
	Expires  uint64 // see [Depth]
	Unfunded bool   // see [Board.Unfunded]
	MayExit  bool   // see [Board.MayExit]
	// Unread is set if a balance or a lane has yet to be read from the chain node. A payment in an unread lane looks
	// certified, although it may have failed long ago and been gossiped again.
	Unread bool
}

// laneWalk is a finished walk over a closure that lies within one lane, has no citations and shows no risk. The walk for
// any other payment of that chain would take the same steps, so it is a part of this one or continues it.
type laneWalk struct {
	order []*Tx
	cover *cover
}

// laneWalks holds the last walk of each lane, for one state of the chain.
type laneWalks struct {
	byLane map[*laneRecords]laneWalk
	chain  uint64 // see [revision]
	end    uint64 // of the epoch, which a succession can shorten
}

// SummarizeClosure examines the closure of a payment, which is incomplete if it has more than max payments. Between two
// updates of the chain, the payments of a lane that cite nothing take constant time each.
func (b *Board) SummarizeClosure(id ID, max int) ClosureSummary {
	if order := b.reuseWalk(id, max); order != nil {
		return ClosureSummary{Order: order, Complete: true, Depth: len(order) - 1, Expires: b.deadline(b.records[id]).time}
	}
	c := b.payeeClosure(id, max)
	order, complete, unread := c.forPayee(id)
	if len(order) == 0 {
		return ClosureSummary{Complete: complete}
	}
	s := b.risks(order)
	s.Order, s.Complete, s.Unread = slices.Clip(order), true, s.Unread || unread
	s.Depth, s.Expires = Depth(order)
	if lane := b.records[id].lane; !s.risky() && c.withinLane(lane, order) {
		b.walks.byLane[lane] = laneWalk{order, c.cover}
	}
	return s
}

// reuseWalk returns a payment's closure if it follows from the last walk of its lane and shows no risk, and otherwise nil.
func (b *Board) reuseWalk(id ID, max int) []*Tx {
	rec := b.records[id]
	if rec == nil {
		return nil
	}
	if chain, end := b.revision().chain, b.rules.End(rec.committee); b.walks.chain != chain || b.walks.end != end {
		b.walks = laneWalks{make(map[*laneRecords]laneWalk), chain, end}
	}
	w, found := b.walks.byLane[rec.lane]
	if !found || rec.tx.env.Restart != w.order[0].env.Restart || rec.tx.env.Seq < w.order[0].env.Seq {
		return nil
	}
	known, index := len(w.order), rec.tx.env.Seq-w.order[0].env.Seq
	top := w.order[known-1].id
	c := closure{board: b, max: max, alone: true, cover: w.cover, order: w.order, done: b.takeVisited()}
	defer b.recycle(c.done)
	c.done[b.records[top]] = true
	delete(b.walks.byLane, rec.lane) // a walk that fails has changed the cover
	if index >= uint64(known) && !(c.visit(id) && uint64(len(c.order)) == index+1 && c.order[known].env.Prev == top) {
		return nil
	}
	// The first payment is checked again, because a failed predecessor may have arrived since.
	if added := c.order[known:]; !c.withinLane(rec.lane, added) || b.risks(added).risky() || b.risks(c.order[:1]).risky() {
		return nil
	}
	b.walks.byLane[rec.lane] = laneWalk{c.order, c.cover}
	if c.order[index] != rec.tx || int(index) >= max {
		return nil
	}
	return slices.Clip(c.order[:index+1])
}

// withinLane reports whether the steps that added some payments have relied only on a lane and its payer's balance.
func (c *closure) withinLane(lane *laneRecords, added []*Tx) bool {
	if len(lane.carried) > 0 || c.cover != nil && (c.cover.unread || c.cover.flow(lane.lane).searched > 0) {
		return false
	}
	return !slices.ContainsFunc(added, func(tx *Tx) bool { return tx.lane != lane.id || len(tx.env.Parents) > 0 })
}

// risks returns a summary with only the risks of some payments.
func (b *Board) risks(payments []*Tx) ClosureSummary {
	return ClosureSummary{
		Unfunded: b.Unfunded(payments), MayExit: b.MayExit(payments),
		Unread: slices.ContainsFunc(payments, func(tx *Tx) bool { return b.Unread(tx.id) }),
	}
}

func (s ClosureSummary) risky() bool { return s.Unfunded || s.MayExit || s.Unread }
