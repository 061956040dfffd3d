package fastpay

import (
	"errors"
	"fmt"
)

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
	first    *record // the payment that expires at that time
	inLane   *record // the first to expire among the payment and its predecessors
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

// deadline computes the deadlines of a payment and of all payments that it depends on.
func (b *Board) deadline(rec *record) *deadline {
	now := b.revision()
	if rec.slotUsed() {
		return &deadline{time: rec.tx.env.ValidBefore, first: rec, inLane: rec, complete: true}
	}
	// A lane can be long, so it is walked without recursion. Anybody can chain payments without a QC, and validators vote
	// for at most MaxDepth of them.
	var path []*record
	for r := rec; r != nil && !r.deadline.current(now); {
		path = append(path, r)
		below, pending := b.pendingBelow(r)
		if !pending || !r.certified && len(path) > MaxDepth {
			break
		}
		r = b.records[below]
	}
	for i := len(path) - 1; i >= 0; i-- {
		r := path[i]
		d := &deadline{time: r.tx.env.ValidBefore, first: r, inLane: r, complete: r.certified, at: now}
		r.deadline = d
		id, pending := b.pendingBelow(r)
		if below := b.records[id]; pending && below != nil && below.deadline.current(now) {
			d.include(below.deadline)
			if first := below.deadline.inLane; first.tx.env.ValidBefore < r.tx.env.ValidBefore {
				d.inLane = first
			}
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

// expiredBy returns the payment whose expiry has ended an unexecuted payment, or nil. That is the payment itself or, in a
// vault, one of its predecessors: validators certify nothing else for that slot until this payment has expired too. With
// ordinary accounts the payer can still use the slot, after which the payment executes.
func (b *Board) expiredBy(rec *record) *record {
	lane := rec.lane
	if lane.expired(rec.tx) {
		return rec
	}
	if !lane.hasExpired || !rec.certified || !rec.committee.traits.slotsReserved {
		return nil
	}
	if first := b.deadline(rec).inLane; lane.expired(first.tx) {
		return first
	}
	return nil
}

// markSuccessorsChanged marks the certified successors of an expired payment as changed: their deadline has passed.
func (b *Board) markSuccessorsChanged(rec *record) {
	first, _ := rec.lane.find(rec.tx.env.Seq + 1)
	for _, slot := range rec.lane.slots[first:] {
		for _, next := range slot.records {
			if next.certified && !rec.lane.expired(next.tx) {
				b.markChanged(next)
			}
		}
	}
}

// outlivesEpoch reports whether a payment is valid beyond the end of its committee's epoch.
func (b *Board) outlivesEpoch(rec *record) bool {
	return rec.tx.env.ValidBefore > b.rules.End(rec.committee)
}

// ErrOutlivesEpoch means that a QC's payment is valid beyond the end of its committee's epoch. No honest validator votes for
// such a payment, and a vault never executes it.
var ErrOutlivesEpoch = errors.New("outlives the committee")

// checkEpoch returns an error that wraps [WrongCommittee] and [ErrOutlivesEpoch] if a QC outlives its committee's epoch.
func (r *Rules) checkEpoch(qc *QC) error {
	if expiry, end := qc.tx.env.ValidBefore, r.End(qc.committee); expiry > end {
		return fmt.Errorf("%w: valid_before %d %w, which ends at %d", WrongCommittee, expiry, ErrOutlivesEpoch, end)
	}
	return nil
}

// Caveat names a fact that a verifier cannot learn from a QC and a network file.
type Caveat string

const (
	// CaveatClosure means that the payment has a predecessor or cites credits, which may be pending and expire sooner.
	CaveatClosure Caveat = "closure"
	// CaveatCommitteeChange means that the QC's committee is the last known one, so a successor may have been chosen.
	CaveatCommitteeChange Caveat = "committee_change"
)

// Text explains a caveat to the holder of the QC.
func (c Caveat) Text() string {
	if c == CaveatClosure {
		return "The payment may depend on earlier payments that this file does not contain. If one of them is still pending and " +
			"expires sooner, so does this payment, and settling it requires their QCs too."
	}
	return "The network file names no successor of this committee. If one has been chosen since and starts before valid_before, " +
		"the QC is worthless: use a current network file."
}

// QCDeadline is like [Board.Deadline] for a verifier that holds only a QC. It also returns the caveats that apply.
func (r *Rules) QCDeadline(qc *QC) (deadline uint64, unknown []Caveat) {
	env := &qc.tx.env
	if len(env.Parents) > 0 || env.Seq > 0 && !opensGeneration(qc.tx) {
		unknown = append(unknown, CaveatClosure)
	}
	if committees := r.Committees(); committees[len(committees)-1].id == qc.committee.id {
		unknown = append(unknown, CaveatCommitteeChange)
	}
	return min(env.ValidBefore, r.End(qc.committee)), unknown
}
