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

// laneWalk is a finished walk over a closure that lies within one lane and has no citations. The walk for the lane's next
// payment would begin with the same steps, so it continues this one.
type laneWalk struct {
	summary ClosureSummary
	cover   *cover
}

// laneWalks holds the last walk of each lane, for one state of the chain.
type laneWalks struct {
	byLane map[*laneRecords]laneWalk
	chain  uint64 // see [revision]
	end    uint64 // of the epoch, which a succession can shorten
}

// SummarizeClosure examines the closure of a payment, which is incomplete if it has more than max payments. Between two
// updates of the chain, consecutive payments of a lane that cite nothing take constant time each.
func (b *Board) SummarizeClosure(id ID, max int) ClosureSummary {
	rec := b.records[id]
	if rec == nil {
		return ClosureSummary{}
	}
	if chain, end := b.revision().chain, b.rules.End(rec.committee); b.walks.chain != chain || b.walks.end != end {
		b.walks = laneWalks{make(map[*laneRecords]laneWalk), chain, end}
	}
	last, found := b.walks.byLane[rec.lane]
	delete(b.walks.byLane, rec.lane)
	if found && last.extend(b, rec, max) {
		b.walks.byLane[rec.lane] = last
		return last.summary
	}

	c := b.payeeClosure(id, max)
	order, complete, unread := c.forPayee(id)
	if len(order) == 0 {
		return ClosureSummary{Complete: complete}
	}
	s := ClosureSummary{Order: order, Complete: true, Unread: unread}
	s.Depth, s.Expires = Depth(order)
	s.addRisks(b, order)
	if c.withinLane(rec.lane, order) {
		b.walks.byLane[rec.lane] = laneWalk{s, c.cover}
	}
	return s
}

// extend adds the lane's next payment to the walk. If it reports false, the walk must be discarded.
func (w *laneWalk) extend(b *Board, rec *record, max int) bool {
	s, n := &w.summary, len(w.summary.Order)
	below, pending := b.pendingBelow(rec)
	if !pending || below != s.Order[n-1].id {
		return false
	}
	c := closure{board: b, max: max, alone: true, cover: w.cover, order: s.Order, done: map[ID]bool{below: true}}
	if !c.visit(rec.tx.id) || len(c.order) != n+1 || !c.withinLane(rec.lane, c.order[n:]) {
		return false
	}
	s.Order, s.Depth, s.Expires = c.order, n, min(s.Expires, rec.tx.env.ValidBefore)
	s.addRisks(b, []*Tx{s.Order[0], rec.tx}) // the failed predecessor of the first may have arrived since
	return true
}

// withinLane reports whether the steps that added some payments have relied only on a lane and its payer's balance.
func (c *closure) withinLane(lane *laneRecords, added []*Tx) bool {
	if len(lane.carried) > 0 || c.cover != nil && (c.cover.unread || c.cover.flow(lane.lane).searched > 0) {
		return false
	}
	return !slices.ContainsFunc(added, func(tx *Tx) bool { return tx.lane != lane.id || len(tx.env.Parents) > 0 })
}

func (s *ClosureSummary) addRisks(b *Board, payments []*Tx) {
	s.Unfunded = s.Unfunded || b.Unfunded(payments)
	s.MayExit = s.MayExit || b.MayExit(payments)
	s.Unread = s.Unread || slices.ContainsFunc(payments, func(tx *Tx) bool { return b.Unread(tx.id) })
}
