package replica

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Timeline records when one peer observed each step of a payment, by its own clock. A zero time means that the step has
// not happened here or its time is unknown. Only wallets keep times across restarts.
type Timeline struct {
	FirstSeen time.Time
	Votes     map[int]time.Time // by signer index; zero if the time is unknown
	// Refused holds when each validator first sent its latest rejection, by signer index. Repeating a rejection does
	// not update it. It is not kept across restarts.
	Refused map[int]time.Time
	QC      time.Time
	// HeightAtQC is the latest height at this peer's chain node when the QC formed. The QC preceded the payment's block
	// if that block is higher.
	HeightAtQC uint64
	// NextBlock is when the first block after the QC was seen. It is zero if the payment was already in a block when
	// the QC formed.
	NextBlock time.Time
	Queued    time.Time
	Included  time.Time
	Finalized time.Time
	// Events lists the payment's steps in the order in which this peer observed them. Each occurs once, and steps that
	// a reorganization has reverted are removed.
	Events []Event
}

// Event is one step of a payment as one peer observed it.
type Event struct {
	Kind   EventKind
	At     time.Time // zero if unknown
	Height uint64    // latest height at the peer's chain node at that time; 0 if At is zero
	Signer int       // the voter's index, for EventVote
}

// EventKind is the type of an [Event].
type EventKind string

// The kinds of events. The kind for a terminal stage is the stage's name in lower case.
const (
	EventFirstSeen  EventKind = "first_seen"
	EventVote       EventKind = "vote"
	EventCertified  EventKind = "certified"
	EventQueued     EventKind = "queued"
	EventIncluded   EventKind = "included"
	EventFinalized  EventKind = "finalized"
	EventRejected   EventKind = "rejected"
	EventExpired    EventKind = "expired"
	EventFailed     EventKind = "failed"
	EventConflicted EventKind = "conflicted"
)

// stepKinds lists all kinds. A [stepKind] is an index into it, and is stored in wallets' histories.
var stepKinds = []EventKind{
	EventFirstSeen, EventVote, EventCertified, EventQueued, EventIncluded, EventFinalized,
	EventRejected, EventExpired, EventFailed, EventConflicted,
}

// stageEvents lists the events that each stage implies, other than votes and the QC.
var stageEvents = map[fastpay.Stage][]EventKind{
	fastpay.StageQueuedOnchain: {EventQueued},
	fastpay.StageIncluded:      {EventIncluded},
	fastpay.StageFinalized:     {EventIncluded, EventFinalized},
	fastpay.StageRejected:      {EventRejected},
	fastpay.StageExpired:       {EventExpired},
	fastpay.StageFailed:        {EventFailed},
	fastpay.StageConflicted:    {EventConflicted},
}

// Holds reports whether an earlier event still applies to a payment in the given stage. Blocks that are not final can
// be reverted, and rejections can be withdrawn.
func (k EventKind) Holds(stage fastpay.Stage) bool {
	switch k {
	case EventFirstSeen, EventVote, EventCertified, EventQueued:
		return true
	}
	return slices.Contains(stageEvents[stage], k)
}

// Lead returns the time from the QC to the next block. It is known only after that block was seen, and only if the QC
// formed here before the payment was in a block.
func (t Timeline) Lead() (time.Duration, bool) {
	if t.QC.IsZero() || t.NextBlock.IsZero() {
		return 0, false
	}
	return t.NextBlock.Sub(t.QC), true
}

// BlockSeen is a block with the time at which this peer first saw it.
type BlockSeen struct {
	Block fastpay.Block
	Seen  time.Time
}

// maxBlocksSeen limits the remembered blocks to an hour and a half at 5 s per block.
const maxBlocksSeen = 1024

// Timeline returns the timeline of a payment on the Board.
func (r *Replica) Timeline(id fastpay.ID) (Timeline, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	item, ok := r.board.Item(id)
	if !ok {
		return Timeline{}, false
	}
	return r.timeline(r.readStepLog(item)), true
}

// QuorumTime returns the time from the first vote for a payment until its QC, or 0 if this run has not observed both.
func (r *Replica) QuorumTime(id fastpay.ID) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	item, held := r.board.Item(id)
	if !held {
		return 0
	}
	t := r.readStepLog(item)
	first := slices.IndexFunc(t.steps, func(s step) bool { return stepKinds[s.kind] == EventVote })
	if first < 0 || t.steps[first].at <= 0 || t.qc <= 0 {
		return 0
	}
	return r.timeOf(t.qc).Sub(r.timeOf(t.steps[first].at))
}

// LastVoteTime returns how long after a payment's QC the last vote of its committee arrived. It returns the largest duration
// if that vote is missing, or the payment is unknown.
func (r *Replica) LastVoteTime(id fastpay.ID) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	item, held := r.board.Item(id)
	if !held || item.Votes() < item.Committee().Len() {
		return math.MaxInt64
	}
	t := r.readStepLog(item)
	last := t.qc
	for _, s := range t.steps {
		if stepKinds[s.kind] == EventVote {
			last = max(last, s.at)
		}
	}
	return r.timeOf(last).Sub(r.timeOf(t.qc))
}

// BlocksSeen returns the recently seen blocks in ascending order.
func (r *Replica) BlocksSeen() []BlockSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]BlockSeen(nil), r.blocks...)
}

// NewestBlocks returns up to max of the latest seen blocks, in ascending order.
func (r *Replica) NewestBlocks(max int) []BlockSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.blocks[len(r.blocks)-min(max, len(r.blocks)):])
}

// BlocksAfter returns the recently seen blocks above a height, in ascending order.
func (r *Replica) BlocksAfter(height uint64) []BlockSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	from, _ := slices.BinarySearchFunc(r.blocks, height+1, func(b BlockSeen, h uint64) int { return cmp.Compare(b.Block.Number, h) })
	return slices.Clone(r.blocks[from:])
}

// observeBlock records a new block. seen is when this process first saw it. The block's effects were read after that,
// and QCs that formed in the meantime count as later than the block.
func (r *Replica) observeBlock(b fastpay.Block, seen time.Time) {
	if n := len(r.blocks); n > 0 && r.blocks[n-1].Block.Number >= b.Number {
		return
	}
	r.blocks = append(r.blocks, BlockSeen{b, seen})
	if len(r.blocks) > maxBlocksSeen {
		r.blocks = r.blocks[1:]
	}
	at, left := r.tickOf(seen), r.awaiting[:0]
	for _, i := range r.awaiting {
		t, loaded := i.Note().(*stepLog)
		switch {
		case !loaded || !t.awaiting:
			continue
		case t.qc < at:
			t.awaiting, t.next = false, at
			r.metrics.lead.Observe(r.timeOf(at).Sub(r.timeOf(t.qc)).Seconds())
		default:
			t.height, t.deep = uint32(b.Number), false
			left = append(left, i)
		}
		for n := range t.steps {
			if s := &t.steps[n]; s.at >= at {
				s.height = uint32(b.Number)
			}
		}
		if r.history != nil {
			r.history.markChanged(i, t)
		}
	}
	clear(r.awaiting[len(left):])
	r.awaiting = left
}
