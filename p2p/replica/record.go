package replica

import (
	"maps"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Record is a snapshot of one peer's data on a payment. Do not modify the values that it refers to.
type Record struct {
	Tx    *fastpay.Tx
	Stage fastpay.Stage
	// Final is set if no later block changes the stage; see [fastpay.Board.Final].
	Final bool
	// Unread is set if the chain node has not reported on the payment's slot yet, so the stage may lag behind the
	// chain.
	Unread       bool
	Certificates []*fastpay.Certificate // in signer order
	QC           *fastpay.QC            // nil if none is held
	Outcome      *tx76.Outcome          // the chain transaction that used the payment's slot; nil if none has
	Evidence     *fastpay.StageEvidence // the chain data that the stage is based on; nil if there is none yet
	Rejects      map[int]fastpay.Reject // validators' unsigned rejections, by signer index
	Timeline     Timeline
	// Deadline and DeadlineComplete are the results of [fastpay.Board.Deadline]. They are zero once the payment is executed or
	// in a terminal stage.
	Deadline         uint64
	DeadlineComplete bool
	// Overdue is set if a finalized block has reached the deadline and the payment is known not to be executed.
	Overdue bool
}

// CameToNothing reports whether the payment has failed or expired, so that it has moved no money and never will.
func (r *Record) CameToNothing() bool {
	switch r.Stage {
	case fastpay.StageExpired:
		return true
	case fastpay.StageFailed, fastpay.StageConflicted:
		return r.Final && !r.Evidence.Cause.MovedMoney()
	}
	return false
}

// partialRecord is a Record without its certificates and QC. Those take the longest to build, and do not require the Board's lock.
type partialRecord struct {
	Record
	committee    *fastpay.Committee
	certificates func() ([]*fastpay.Certificate, int) // nil if Record is complete
}

// complete returns the whole Record.
func (p partialRecord) complete() Record {
	rec := p.Record
	if p.certificates != nil {
		rec.Certificates, _ = p.certificates()
		rec.QC = fastpay.NewQC(p.committee, rec.Tx, rec.Certificates)
	}
	return rec
}

// Record returns a snapshot of a payment, or false if the payment is unknown.
func (r *Replica) Record(id fastpay.ID) (_ Record, known bool) {
	var rec partialRecord
	r.Read(func(*fastpay.Board) { rec, known = r.record(id) })
	return rec.complete(), known
}

// FinalStage returns a payment's stage if no later block can change it. It costs less than [Replica.Record].
func (r *Replica) FinalStage(id fastpay.ID) (_ fastpay.Stage, final bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if item, held := r.board.Item(id); held && !r.board.Final(id) && !r.readStepLog(item).archived {
		return fastpay.StageUnknown, false
	}
	rec, _ := r.record(id)
	return rec.Stage, rec.Final
}

// record returns a payment's record from the Board or the history. The caller holds mu.
func (r *Replica) record(id fastpay.ID) (partialRecord, bool) {
	if item, held := r.board.Item(id); held {
		if t := r.readStepLog(item); !t.archived {
			rec := recordOf(r.board, item)
			rec.Timeline = r.timeline(t)
			return rec, true
		}
	}
	if r.history == nil {
		return partialRecord{}, false
	}
	rec, known := r.history.record(r, id)
	return partialRecord{Record: rec}, known
}

// recordOf returns a payment's record without its timeline.
func recordOf(b *fastpay.Board, item fastpay.Item) partialRecord {
	id := item.ID()
	rec := Record{Tx: item.Tx(), Stage: item.Stage(), Final: b.Final(id), Unread: b.Unread(id), Rejects: maps.Clone(item.Rejects())}
	if !rec.Stage.Terminal() && !rec.Stage.Executed() {
		rec.Deadline, rec.DeadlineComplete = b.Deadline(id)
		rec.Overdue = rec.DeadlineComplete && !rec.Unread && b.Finalized().Time >= rec.Deadline
	}
	if o, used := item.Outcome(); used {
		rec.Outcome = new(o)
	}
	if e, reported := b.StageEvidence(id); reported {
		rec.Evidence = new(e)
	}
	return partialRecord{rec, item.Committee(), item.DeferCertificates()}
}

// Changes is a snapshot of the payments that changed after a version of the Board.
type Changes struct {
	Records           []Record // earliest change first
	UpTo              uint64   // the version up to which Records is complete
	More              bool     // whether there are changes after UpTo
	Latest, Finalized fastpay.Block
}

// Since returns up to max payments that changed after a version of the Board.
func (r *Replica) Since(version uint64, max int) (out Changes) {
	var records []partialRecord
	r.Read(func(b *fastpay.Board) {
		ids, upTo := b.Since(version, max)
		out = Changes{UpTo: upTo, More: upTo < b.Version(), Latest: b.Latest(), Finalized: b.Finalized()}
		records = make([]partialRecord, len(ids))
		for i, id := range ids {
			records[i], _ = r.record(id) // the Board holds every payment that it lists
		}
	})
	out.Records = slices.Grow(out.Records, len(records))
	for i := range records {
		out.Records = append(out.Records, records[i].complete())
	}
	return out
}
