package fastpay

// Gone is a payment that the limits made a Board forget, with what it held of it. Safe for concurrent
// use.
type Gone struct {
	rec      *record
	use      *slotUse // what a finalized block made of the slot; nil if none has used it
	stage    Stage
	evidence StageEvidence // if there is a use
}

// farewell is what is left of a record that is about to be forgotten.
func (b *Board) evictionRecord(rec *record) Gone {
	g := Gone{rec: rec}
	if u := rec.use(); rec.final && u != nil {
		g.use, g.stage, g.evidence = u, b.stageOf(rec.tx, u), b.evidenceOf(rec.tx, u)
	}
	return g
}

// TakeGone returns the payments that the limits made the Board forget since the last call of it or of
// [Board.TakeRemoved].
func (b *Board) TakeGone() []Gone {
	out := b.evicted
	b.evicted = nil
	return out
}

// TakeRemoved returns the ids of what [Board.TakeGone] does.
func (b *Board) TakeRemoved() []ID {
	var ids []ID
	for _, g := range b.TakeGone() {
		ids = append(ids, g.rec.tx.id)
	}
	return ids
}

// Tx is the payment.
func (g *Gone) Tx() *Tx { return g.rec.tx }

// Final reports whether a finalized block had used the payment's slot. Of others there may be any
// number, which cost nobody anything.
func (g *Gone) Final() bool { return g.use != nil }

// Stage is how far a final payment came, and the evidence what of the chain that rests on.
func (g *Gone) Stage() (Stage, StageEvidence) { return g.stage, g.evidence }

// Note is what the Board's owner had noted with the payment.
func (g *Gone) Note() any { return g.rec.note }

// AppendLog appends the payment, each vote for it and what the chain made of it, so that
// [Board.Restore] brings them back to a Board that holds nothing else.
func (g *Gone) AppendLog(log []byte) []byte {
	rec := g.rec
	log = appendEntry(log, entryTx, rec.tx.Encode())
	for _, v := range rec.votes {
		log = appendBallot(log, v.from.certificate(int(v.index)))
	}
	if g.use != nil {
		log = appendUse(log, rec.lane, rec.committee, rec.tx.env.Seq, g.use)
	}
	return log
}
