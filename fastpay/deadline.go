package fastpay

// Deadline returns the chain time before which a block must execute a payment: the earliest valid_before in its pending
// closure, and never later than the end of its committee's epoch. If complete is false, a part of the closure is unknown or
// not certified, and the true deadline may be earlier. An unknown payment has the deadline 0.
//
// Results are cached until the chain view changes, so the deadlines of all payments together cost one walk per block.
func (b *Board) Deadline(id ID) (deadline uint64, complete bool) {
	rec, held := b.records[id]
	if !held {
		return 0, false
	}
	d := b.deadline(rec)
	return min(d.time, b.rules.End(rec.committee)), d.complete && !b.outlivesEpoch(rec)
}

// deadline is the earliest expiry in a payment's pending closure, as computed at one revision of the Board.
type deadline struct {
	time     uint64
	first    *record // the payment that expires then
	complete bool
	at       revision
}

// revision identifies a state of the Board. The zero value identifies none.
type revision struct{ chain, evidence uint64 }

func (b *Board) revision() revision { return revision{b.chain.updates + 1, b.version} }

// current reports whether a cached deadline is still valid. Further evidence cannot add to a complete closure.
func (d *deadline) current(now revision) bool {
	return d != nil && (d.at == now || d.complete && d.at.chain == now.chain)
}

// include extends the closure by another one.
func (d *deadline) include(other *deadline) {
	if other.time < d.time {
		d.time, d.first = other.time, other.first
	}
	d.complete = d.complete && other.complete
}

// deadline computes the deadlines of a payment and of all that it depends on.
func (b *Board) deadline(rec *record) *deadline {
	now := b.revision()
	if rec.slotUsed() {
		return &deadline{time: rec.tx.env.ValidBefore, first: rec, complete: true}
	}
	// A lane can be long, so it is walked without recursion.
	var path []*record
	for r := rec; r != nil && !r.deadline.current(now); {
		path = append(path, r)
		below, pending := b.pendingBelow(r)
		if !pending {
			break
		}
		r = b.records[below]
	}
	for i := len(path) - 1; i >= 0; i-- {
		r := path[i]
		d := &deadline{time: r.tx.env.ValidBefore, first: r, complete: r.certified, at: now}
		r.deadline = d
		id, pending := b.pendingBelow(r)
		if below := b.records[id]; pending && below != nil {
			d.include(below.deadline)
		} else if pending {
			d.complete = false
		}
		for _, id := range b.citations(r, !pending) {
			switch credit, state := b.citation(id, r); state {
			case citationPending:
				d.include(b.deadline(credit))
			case citationUnresolved:
				d.complete = d.complete && r.funded
			}
		}
	}
	return rec.deadline
}

// outlivesEpoch reports whether a payment is valid beyond the end of its committee's epoch. No honest validator votes for
// such a payment, and a vault never executes it.
func (b *Board) outlivesEpoch(rec *record) bool {
	return b.rules.checkEpoch(rec.tx, rec.committee) != nil
}

// checkEpoch refuses a payment that is valid beyond the end of its committee's epoch.
func (r *Rules) checkEpoch(tx *Tx, c *Committee) error {
	if end := r.End(c); tx.env.ValidBefore > end {
		return refuse(WrongCommittee, "valid_before %d outlives the committee, which ends at %d", tx.env.ValidBefore, end)
	}
	return nil
}
