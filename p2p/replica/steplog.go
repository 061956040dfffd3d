package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// trail is what a [Timeline] is made of, noted with each payment: as small as it can be,
// since there is one for each payment that is held.
type stepLog struct {
	steps    []step
	refusals map[int]refusal // the last one of each member
	stage    fastpay.Stage
	qc       tick // when the QC formed here; 0 if that is not known, or has not happened
	next     tick // when the height first moved after that
	height   uint64
	votes    int
	position uint64 // in a wallet's list; 0: it is of others, or this is no wallet

	certified bool // a QC is held
	awaiting  bool // the next height after the QC was not seen
	gossiped  bool // gossip brought it, so that it was forwarded
	unsaved   bool // it has changed since the past has it
	archived  bool // the past has its end, which the Board had let go of and does not know again
}

// tick is a moment in microseconds, counted from 1 at the beginning of this run and down from -1 before
// it; 0 is one that is not known.
type tick int64

// step is an [Event].
type step struct {
	at     tick
	height uint32
	signer int16
	kind   stepKind
}

// stepKind is the place of an [EventKind] in stepKinds.
type stepKind uint8

type refusal struct {
	fastpay.Reject
	at tick
}

// wholeMicros is a moment without what a tick cannot tell, so that times are the same after a restart.
func wholeMicros(t time.Time) time.Time {
	return t.Add(-time.Duration(t.Nanosecond()) % time.Microsecond)
}

// since is a moment of this run as a tick.
func (r *Replica) tickOf(t time.Time) tick {
	return tick(max(t.Sub(r.started), 0)/time.Microsecond) + 1
}

// moment is the time of a tick, zero if it is not known.
func (r *Replica) timeOf(t tick) time.Time {
	switch {
	case t == 0:
		return time.Time{}
	case t > 0:
		t--
	}
	return r.started.Add(time.Duration(t) * time.Microsecond)
}

// earlier is the trail of all payments that an earlier run has finished, until it is asked
// for.
var unloaded = new(stepLog)

// trailOf returns a payment's trail: what an earlier run saw as the past has it, and without times if
// that has nothing. The caller holds mu.
func (r *Replica) stepLogOf(i fastpay.Item) *stepLog {
	t, _ := i.Note().(*stepLog)
	if t != nil && t != unloaded {
		return t
	}
	t = &stepLog{stage: i.Stage(), certified: i.Proved(), votes: i.Votes()}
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
	i.SetNote(t)
	return t
}

func kindOf(k EventKind) stepKind { return stepKind(slices.Index(stepKinds, k)) }

// add adds a step, and reports false if it was taken before.
func (t *stepLog) add(s step) bool {
	for _, o := range t.steps {
		if o.kind == s.kind && o.signer == s.signer {
			return false
		}
	}
	if t.steps == nil {
		t.steps = make([]step, 0, 10) // with the votes of four members
	}
	t.steps = append(t.steps, s)
	return true
}

// timeline is a trail with its times.
func (r *Replica) timeline(t *stepLog) Timeline {
	out := Timeline{Votes: make(map[int]time.Time), QC: r.timeOf(t.qc), HeightAtQC: t.height, NextBlock: r.timeOf(t.next)}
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

// observe brings a payment's trail up to date with the Board, and wakes who waits for what
// it has come to.
func (r *Replica) observe(i fastpay.Item, now time.Time) {
	height, at := r.board.Latest().Number, r.tickOf(now)
	t, _ := i.Note().(*stepLog)
	if t == nil && r.history != nil && r.history.has(i.Tx()) {
		t = unloaded // the Board had let go of it
	}
	if t == nil {
		t = &stepLog{}
		i.SetNote(t)
		r.step(i, t, step{at, uint32(height), 0, kindOf(EventFirstSeen)})
	} else if t == unloaded {
		t = r.stepLogOf(i)
	}
	if r.history != nil {
		r.history.touch(r, i, t, now)
	}
	for n := 0; t.votes < i.Votes() && n < i.Votes(); n++ {
		if signer := i.Voter(n); r.step(i, t, step{at, uint32(height), int16(signer), kindOf(EventVote)}) {
			t.votes++
			r.metrics.vote(signer)
		}
	}
	for signer, reject := range i.Rejects() {
		t.noteRefusal(signer, reject, at)
	}
	if i.Proved() && !t.certified {
		t.certified, t.qc, t.height, t.awaiting = true, at, height, true
		r.step(i, t, step{at, uint32(height), 0, kindOf(EventCertified)})
		r.awaiting = append(r.awaiting, i)
		took := time.Duration(-1)
		if first := t.steps[0].at; first > 0 {
			took = now.Sub(r.timeOf(first))
		}
		r.metrics.certified(i.ID(), took, r.depth(i))
	}
	if block, used := i.Landed(); used && t.qc != 0 && block.Number <= t.height {
		t.next = 0 // its block was there before the QC
		if t.awaiting {
			t.awaiting = false
			r.observeLate(t, block.Number)
		}
	}
	stage := i.Stage()
	r.trackBacklog(i.Tx(), stage, now)
	if stage == t.stage {
		return
	}
	if stage == fastpay.StageFinalized && t.stage != fastpay.StageIncluded {
		r.metrics.stages[fastpay.StageIncluded].Inc() // its block was final when it showed
	}
	t.stage = stage
	r.metrics.stages[stage].Inc()
	t.steps = slices.DeleteFunc(t.steps, func(s step) bool { return !stepKinds[s.kind].Holds(stage) })
	for _, kind := range stageEvents[stage] {
		r.step(i, t, step{at, uint32(height), 0, kindOf(kind)})
	}
	if r.waiters[i.ID()] != nil {
		r.notifyWaiters(i.ID(), stage)
	}
}

// noteRefusal notes a refusal that is another one than the member's last: the same one again
// is no news.
func (t *stepLog) noteRefusal(signer int, r fastpay.Reject, at tick) {
	if last, known := t.refusals[signer]; known && last.Reject == r {
		return
	}
	if t.refusals == nil {
		t.refusals = make(map[int]refusal)
	}
	t.refusals[signer] = refusal{r, at}
}

// maxDepthSeen bounds the payments that are counted below a new QC's: the metric's last bound.
const maxDepthSeen = fastpay.MaxDepth + 1

// depth is on how many certified payments without a block a certified one stands, up to
// maxDepthSeen.
func (r *Replica) depth(i fastpay.Item) int {
	if below, alone := i.Below(); alone {
		return min(below, maxDepthSeen)
	}
	if _, complete := r.board.Deadline(i.ID()); !complete {
		return maxDepthSeen // the walk below would have balances read
	}
	order, whole := r.board.PendingClosureWithin(i.ID(), maxDepthSeen)
	if !whole {
		return maxDepthSeen
	}
	return max(0, len(order)-1) // the payment is the last
}

// observeLate measures by how much a QC came after its payment's block. It says
// nothing of a payment that this peer came to know only after that block: it was
// behind, not the quorum.
func (r *Replica) observeLate(t *stepLog, block uint64) {
	i, _ := slices.BinarySearchFunc(r.blocks, block, func(b BlockSeen, height uint64) int { return cmp.Compare(b.Block.Number, height) })
	if i == len(r.blocks) || t.steps[0].at <= 0 || r.blocks[i].Seen.Before(r.timeOf(t.steps[0].at)) {
		return
	}
	r.metrics.lead.Observe(r.blocks[i].Seen.Sub(r.timeOf(t.qc)).Seconds())
}
