package replica

import (
	"maps"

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

// Record returns a snapshot of a payment, or false if the payment is unknown.
func (r *Replica) Record(id fastpay.ID) (Record, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.record(id)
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

// record implements Record. The caller holds mu.
func (r *Replica) record(id fastpay.ID) (Record, bool) {
	if item, held := r.board.Item(id); held {
		if t := r.readStepLog(item); !t.archived {
			rec, _ := recordOf(r.board, id)
			rec.Timeline = r.timeline(t)
			return rec, true
		}
	}
	if r.history == nil {
		return Record{}, false
	}
	return r.history.record(r, id)
}

// recordOf returns a payment's record without its timeline.
func recordOf(b *fastpay.Board, id fastpay.ID) (Record, bool) {
	tx, ok := b.Tx(id)
	if !ok {
		return Record{}, false
	}
	rec := Record{
		Tx: tx, Stage: b.Stage(id), Final: b.Final(id), Unread: b.Unread(id),
		Certificates: b.Certificates(id), Rejects: maps.Clone(b.Rejects(id)),
	}
	rec.QC, _ = b.QC(id)
	if !rec.Stage.Terminal() && !rec.Stage.Executed() {
		rec.Deadline, rec.DeadlineComplete = b.Deadline(id)
		rec.Overdue = rec.DeadlineComplete && !rec.Unread && b.Finalized().Time >= rec.Deadline
	}
	if o, used := b.Outcome(id); used {
		rec.Outcome = &o
	}
	if e, reported := b.StageEvidence(id); reported {
		rec.Evidence = &e
	}
	return rec, true
}

// Changes is a snapshot of the payments that changed after a version of the Board.
type Changes struct {
	Records           []Record // earliest change first
	UpTo              uint64   // the version up to which Records is complete
	More              bool     // whether there are changes after UpTo
	Latest, Finalized fastpay.Block
}

// Since returns up to max payments that changed after a version of the Board.
func (r *Replica) Since(version uint64, max int) Changes {
	r.mu.Lock()
	defer r.mu.Unlock()
	ids, upTo := r.board.Since(version, max)
	out := Changes{UpTo: upTo, More: upTo < r.board.Version(), Latest: r.board.Latest(), Finalized: r.board.Finalized()}
	for _, id := range ids {
		rec, _ := r.record(id) // the Board holds every payment that it lists
		out.Records = append(out.Records, rec)
	}
	return out
}
