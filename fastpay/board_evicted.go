package fastpay

// Gone is a payment that a Board has evicted because of its limits, with its votes and outcome. Safe for concurrent
// use.
type Gone struct {
	rec     *record
	use     *slotUse // the slot's outcome in a finalized block, or nil
	stage   Stage
	failure *StageEvidence // set if the payment is final or has expired, unless it has settled
}

func (b *Board) evictionRecord(rec *record) Gone {
	g := Gone{rec: rec}
	if u := rec.use(); rec.final && u != nil {
		if g.use, g.stage = u, b.stageOf(rec.tx, u); !u.settled(rec.tx) {
			g.failure = new(b.evidenceOf(rec.tx, u))
		}
	} else if rec.retired {
		g.stage, g.failure = StageExpired, &StageEvidence{Cause: CauseUnused}
	}
	return g
}

// TakeGone returns the payments that the Board has evicted since the last call of TakeGone or [Board.TakeRemoved].
func (b *Board) TakeGone() []Gone {
	out := b.evicted
	b.evicted = nil
	return out
}

// TakeRemoved is like [Board.TakeGone], but returns only the ids.
func (b *Board) TakeRemoved() []ID {
	var ids []ID
	for _, g := range b.TakeGone() {
		ids = append(ids, g.rec.tx.id)
	}
	return ids
}

// Tx returns the payment.
func (g *Gone) Tx() *Tx { return g.rec.tx }

// Final reports whether a finalized block had used the payment's slot. Other evicted payments have expired, or cost nothing
// to create.
func (g *Gone) Final() bool { return g.use != nil }

// Stage returns the stage of a final payment, and the chain facts behind it. It returns EXPIRED for a promised or
// certified payment that has expired, and otherwise "".
func (g *Gone) Stage() (Stage, StageEvidence) {
	switch {
	case g.failure != nil:
		return g.stage, *g.failure
	case g.use != nil:
		return g.stage, g.use.evidence(CauseSettled)
	}
	return g.stage, StageEvidence{}
}

// Note returns the value that was attached with [Item.SetNote].
func (g *Gone) Note() any { return g.rec.note }

// AppendLog appends the payment, its votes and its outcome to log, so that [Board.Restore] can load them into an empty
// Board.
func (g *Gone) AppendLog(log []byte) []byte {
	rec := g.rec
	log = appendTx(log, rec.tx)
	var certificate [maxCertificate]byte
	for _, v := range rec.votes {
		log = appendEntry(log, entryCertificate, rec.committee.id[:], rec.tx.id[:], v.appendCertificate(certificate[:0]))
	}
	if g.use != nil {
		log = appendUse(log, rec.lane, rec.committee, rec.tx.env.Seq, g.use)
	}
	return log
}
