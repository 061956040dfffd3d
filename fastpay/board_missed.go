package fastpay

import "slices"

// missedUse is a slot that a block has used before the Board had payments of its lane. The chain follower does not read
// the outcomes of such lanes. After skipped blocks, block is only an upper bound.
type missedUse struct{ block, seq uint64 }

// markMissed makes a lane unread until the slot's outcome is known, or the lane is read at that block or a later one.
func (b *Board) markMissed(lane *laneRecords, m missedUse) {
	if m.block > lane.readAt.Number {
		lane.missed = append(lane.missed, m)
	}
	b.raiseQuestion(lane)
}

// dropMissed removes missed slots from a lane.
func (b *Board) dropMissed(lane *laneRecords, drop func(missedUse) bool) {
	if len(lane.missed) == 0 {
		return
	}
	lane.missed = slices.DeleteFunc(lane.missed, drop)
	b.markIfRead(lane)
}

// markIfRead marks the pending payments of a lane as changed if the wait for the lane has ended.
func (b *Board) markIfRead(lane *laneRecords) {
	if lane.unread() {
		return
	}
	lane.missed = nil
	first, _ := lane.find(lane.nonce)
	for _, s := range lane.slots[first:] {
		b.markSlotChanged(lane, s.seq)
	}
}

// MissedSlots returns the slots of a lane that blocks have used with an unknown outcome since the lane was read. Its
// payments are [Board.Unread] until those blocks are final, unless the caller reads the outcomes at the [Board.Latest]
// block. It must pass them to [Board.NoteOutcome] only while that block is still the latest, because it can be replaced.
func (b *Board) MissedSlots(l Lane) (slots []uint64) {
	if lane := b.lanes[l.ID()]; lane != nil {
		for _, m := range lane.missed {
			slots = append(slots, m.seq)
		}
	}
	return slots
}

// SlotsWithoutOutcome returns a lane's slots below a nonce that have payments but no outcome. The caller must have passed
// that nonce to [Board.NoteNonce].
func (b *Board) SlotsWithoutOutcome(l Lane, nonce uint64) []uint64 {
	if lane := b.lanes[l.ID()]; lane != nil {
		return lane.withoutOutcome(nonce)
	}
	return nil
}

// withoutOutcome returns the used slots below a nonce that have payments but no outcome.
func (l *laneRecords) withoutOutcome(nonce uint64) (slots []uint64) {
	if l.holes == 0 {
		return nil
	}
	end, _ := l.find(nonce)
	for _, s := range l.slots[:end] {
		if s.use == nil && len(s.records) > 0 {
			slots = append(slots, s.seq)
		}
	}
	return slots
}
