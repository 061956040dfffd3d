package replica

import (
	"cmp"
	"container/list"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// stepLog is the compact form of a [Timeline]. It is attached to every payment on the Board, so it is kept small.
type stepLog struct {
	steps    []step
	refusals map[int]refusal // each validator's latest rejection
	stage    fastpay.Stage
	qc       tick          // when the QC formed here; 0 if it has not or the time is unknown
	next     tick          // when the first block after the QC was seen
	backlog  *list.Element // nil unless the payment is in the backlog
	position uint64        // in the wallet's history; 0 if the payment is not in a history
	height   uint32        // of the latest block when the QC formed
	votes    uint16

	certified bool // the Board holds a QC
	deep      bool // the walk for its depth at height ended without a result
	awaiting  bool // the first block after the QC has not been seen
	gossiped  bool // it has arrived by gossip and been forwarded
	unsaved   bool // it has changed since it was written to the history
	indexed   bool // its position has been written to the history
	returned  bool // it was evicted and added again
	archived  bool // it has returned without its final outcome or its QC, so the history describes it
}

// tick is a time in microseconds. It counts up from 1 at the start of this run, and down from -1 before that. 0 means
// unknown.
type tick int64

// step is the compact form of an [Event].
type step struct {
	at     tick
	height uint32
	signer int16
	kind   stepKind
}

// stepKind is the index of an [EventKind] in stepKinds.
type stepKind uint8

type refusal struct {
	fastpay.Reject
	at tick
}

// wholeMicros truncates t to the resolution of a tick, so that times are the same after a restart.
func wholeMicros(t time.Time) time.Time {
	return t.Add(-time.Duration(t.Nanosecond()) % time.Microsecond)
}

// tickOf converts a time in this run to a tick.
func (r *Replica) tickOf(t time.Time) tick {
	return tick(max(t.Sub(r.started), 0)/time.Microsecond) + 1
}

// timeOf converts a tick to a time, which is zero if the tick is unknown.
func (r *Replica) timeOf(t tick) time.Time {
	switch {
	case t == 0:
		return time.Time{}
	case t > 0:
		t--
	}
	return r.started.Add(time.Duration(t) * time.Microsecond)
}

// unloadedLog takes the place of a final payment's step log that is not in memory. It is the payment's position in the
// history, or 0 if that is unknown.
type unloadedLog uint64

// stepLogOf returns a payment's step log for modification. The caller holds mu.
func (r *Replica) stepLogOf(i fastpay.Item) *stepLog {
	t := r.readStepLog(i)
	i.SetNote(t)
	return t
}

// readStepLog is like stepLogOf, but does not keep a log that it has to load.
func (r *Replica) readStepLog(i fastpay.Item) *stepLog {
	if t, loaded := i.Note().(*stepLog); loaded {
		return t
	}
	return r.loadStepLog(i)
}

// loadStepLog builds a step log from the history. Without an entry there, the steps have no times.
func (r *Replica) loadStepLog(i fastpay.Item) *stepLog {
	t := &stepLog{stage: i.Stage(), certified: i.Proved(), votes: uint16(i.Votes())}
	if r.history != nil {
		r.history.restore(r, i, t)
	}
	t.add(step{})
	for n := range i.Votes() {
		t.add(step{kind: kindOf(EventVote), signer: int16(i.Voter(n))})
	}
	if t.certified {
		t.add(step{kind: kindOf(EventCertified)})
	}
	for _, kind := range stageEvents[t.stage] {
		t.add(step{kind: kindOf(kind)})
	}
	return t
}

// Returned reports whether a payment of a wallet's accounts was evicted and has arrived again. It is then no longer marked
// as promised. Call it within [Replica.Read].
func Returned(i fastpay.Item) bool {
	t, _ := i.Note().(*stepLog)
	return t != nil && t.returned
}

func kindOf(k EventKind) stepKind { return stepKind(slices.Index(stepKinds, k)) }

// otherSteps is the number of a payment's steps other than its votes, from its arrival until it is final.
const otherSteps = 5

// add appends a step, or returns false if it is already recorded.
func (t *stepLog) add(s step) bool {
	for _, o := range t.steps {
		if o.kind == s.kind && o.signer == s.signer {
			return false
		}
	}
	if t.steps == nil {
		t.steps = make([]step, 0, 4+otherSteps) // enough for a payment with four votes
	}
	t.steps = append(t.steps, s)
	return true
}

// timeline expands a step log into a Timeline.
func (r *Replica) timeline(t *stepLog) Timeline {
	out := Timeline{Votes: make(map[int]time.Time), QC: r.timeOf(t.qc), HeightAtQC: uint64(t.height), NextBlock: r.timeOf(t.next)}
	out.Events = slices.Grow(out.Events, len(t.steps))
	for _, s := range t.steps {
		e := Event{Kind: stepKinds[s.kind], At: r.timeOf(s.at), Height: uint64(s.height), Signer: int(s.signer)}
		out.Events = append(out.Events, e)
		switch e.Kind {
		case EventFirstSeen:
			out.FirstSeen = e.At
		case EventVote:
			out.Votes[e.Signer] = e.At
		case EventQueued:
			out.Queued = e.At
		case EventIncluded:
			out.Included = e.At
		case EventFinalized:
			out.Finalized = e.At
		}
	}
	for signer, last := range t.refusals {
		if out.Refused == nil {
			out.Refused = make(map[int]time.Time)
		}
		out.Refused[signer] = r.timeOf(last.at)
	}
	return out
}

// observe updates a payment's step log from the Board, and wakes the waiters for its new stage.
func (r *Replica) observe(i fastpay.Item, now time.Time) {
	height, at := uint32(r.board.Latest().Number), r.tickOf(now)
	var t *stepLog
	switch {
	case i.Note() != nil:
		t = r.stepLogOf(i)
	case r.history != nil && r.mayHaveEnded(i) && r.history.has(i.Tx()):
		t = r.stepLogOf(i)
		t.returned = true
	default:
		t = &stepLog{}
		i.SetNote(t)
		r.step(i, t, step{at, height, 0, kindOf(EventFirstSeen)})
	}
	if r.history != nil {
		r.history.touch(r, i, t, now)
	}
	if int(t.votes) < i.Votes() {
		r.observeVotes(i, t, step{at, height, 0, kindOf(EventVote)})
	}
	for signer, reject := range i.Rejects() {
		t.noteRefusal(signer, reject, at)
	}
	if i.Proved() && !t.certified {
		t.certified, t.qc, t.height, t.awaiting = true, at, height, true
		r.step(i, t, step{at, height, 0, kindOf(EventCertified)})
		r.awaiting = append(r.awaiting, i)
		took := time.Duration(-1)
		if first := t.steps[0].at; first > 0 {
			took = now.Sub(r.timeOf(first))
		}
		r.metrics.certified(i.ID(), took, r.depth(i, t))
	}
	if block, used := i.Landed(); used && t.qc != 0 && block.Number <= uint64(t.height) {
		t.next = 0 // its block preceded the QC
		if t.awaiting {
			t.awaiting = false
			r.observeLate(t, block.Number)
		}
	}
	stage := i.Stage()
	r.trackBacklog(i.Tx(), t, stage)
	if stage == t.stage {
		return
	}
	if stage == fastpay.StageFinalized && t.stage != fastpay.StageIncluded {
		r.metrics.stages[fastpay.StageIncluded].Inc() // its block was already final when it was first seen
	}
	t.stage = stage
	r.metrics.stages[stage].Inc()
	t.steps = slices.DeleteFunc(t.steps, func(s step) bool { return !stepKinds[s.kind].Holds(stage) })
	for _, kind := range stageEvents[stage] {
		r.step(i, t, step{at, height, 0, kindOf(kind)})
	}
	if r.waiters[i.ID()] != nil {
		r.notifyWaiters(i.ID(), stage)
	}
}

// mayHaveEnded reports whether a payment that has just arrived may have been executed or expired. The history keeps no
// other evicted payments, so a new payment needs no read of the store. One that arrives promised was just signed.
func (r *Replica) mayHaveEnded(i fastpay.Item) bool {
	_, used := i.Landed()
	return !i.Promised() && (used || r.board.Unread(i.ID()) || i.Tx().Envelope().ValidBefore <= r.board.Finalized().Time)
}

// observeVotes adds a step like vote for each of a payment's new votes.
func (r *Replica) observeVotes(i fastpay.Item, t *stepLog, vote step) {
	if i.Votes()+otherSteps > cap(t.steps) {
		expected := min(i.Committee().Len(), 4*i.Votes()) + otherSteps
		t.steps = slices.Grow(t.steps, max(expected-len(t.steps), 0))
	}
	var recorded signerSet
	for _, s := range t.steps {
		if s.kind == vote.kind {
			recorded.add(int(s.signer))
		}
	}
	for n := range i.Votes() {
		if vote.signer = int16(i.Voter(n)); recorded.add(i.Voter(n)) && r.step(i, t, vote) {
			t.votes++
			r.metrics.vote(int(vote.signer))
		}
	}
}

// noteRefusal records a rejection unless it repeats the validator's previous one.
func (t *stepLog) noteRefusal(signer int, r fastpay.Reject, at tick) {
	if last, known := t.refusals[signer]; known && last.Reject == r {
		return
	}
	if t.refusals == nil {
		t.refusals = make(map[int]refusal)
	}
	t.refusals[signer] = refusal{r, at}
}

// maxDepthSeen is the highest depth that is measured, just above the metric's last bucket.
const maxDepthSeen = fastpay.MaxDepth + 1

// depth returns the number of certified but unexecuted payments that a certified payment depends on, up to
// maxDepthSeen. t is its step log, with the height of its QC.
func (r *Replica) depth(i fastpay.Item, t *stepLog) int {
	if below, alone := i.Below(); alone || below >= maxDepthSeen {
		return min(below, maxDepthSeen)
	}
	if _, complete := r.board.Deadline(i.ID()); !complete {
		return maxDepthSeen // the walk below would trigger balance reads
	}
	if !r.followsDeep(i, t.height) {
		if order, whole := r.board.PendingClosureWithin(i.ID(), maxDepthSeen); whole {
			return max(0, len(order)-1) // order ends with the payment itself
		}
	}
	t.deep = true
	return maxDepthSeen
}

// followsDeep reports whether a payment's predecessor had the highest depth at a height. The payment's closure contains the
// predecessor's, so it needs no walk under the Board's lock.
func (r *Replica) followsDeep(i fastpay.Item, height uint32) bool {
	below, held := r.board.Item(i.Tx().Envelope().Prev)
	if !held {
		return false
	}
	t, _ := below.Note().(*stepLog)
	return t != nil && t.deep && t.height == height
}

// observeLate measures how long after its payment's block a QC formed. It skips a payment that this peer first saw
// after the block, because then the peer was late, not the quorum.
func (r *Replica) observeLate(t *stepLog, block uint64) {
	i, _ := slices.BinarySearchFunc(r.blocks, block, func(b BlockSeen, height uint64) int { return cmp.Compare(b.Block.Number, height) })
	if i == len(r.blocks) || t.steps[0].at <= 0 || r.blocks[i].Seen.Before(r.timeOf(t.steps[0].at)) {
		return
	}
	r.metrics.lead.Observe(r.blocks[i].Seen.Sub(r.timeOf(t.qc)).Seconds())
}
