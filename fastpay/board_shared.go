package fastpay

// Shared reports whether the honest validators can settle a payment without this peer. A QC alone does not show that,
// because a dishonest validator may have sent the deciding vote to this peer only. A payment is shared if all validators
// have voted, so that the honest votes form a quorum, or after [Board.NoteShared]. So are its predecessors.
func (b *Board) Shared(id ID) bool {
	rec, ok := b.records[id]
	return ok && rec.shared
}

// NoteShared records that an honest validator holds a payment's QC.
func (b *Board) NoteShared(id ID) { b.share(b.records[id]) }

func (b *Board) share(rec *record) {
	for ; rec != nil && !rec.shared && !rec.slotUsed(); rec = rec.lane.predecessor(rec) {
		rec.shared = true
		b.markChanged(rec)
	}
}
