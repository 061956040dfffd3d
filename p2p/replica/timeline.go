package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// Timeline is when one peer learned each thing of a payment, on that peer's clock. Zero times have
// not happened here, or are not known: a wallet alone keeps those of an earlier run itself.
type Timeline struct {
	FirstSeen time.Time
	Votes     map[int]time.Time // by signer index; those of an earlier run are zero
	// Refused is since when each member has given its last refusal, by signer index: the
	// same one again is no news. None is kept from an earlier run.
	Refused map[int]time.Time
	QC      time.Time
	// HeightAtQC is the height this peer's node had shown when the QC formed: the QC was there before
	// the payment's block if that is a higher one.
	HeightAtQC uint64
	// NextBlock is when the next height was seen, which is always later; zero if the payment was in a
	// block by then.
	NextBlock time.Time
	Queued    time.Time
	Included  time.Time
	Finalized time.Time
	// Events are the steps of the payment's way in the order in which this peer
	// learned of them: each once, and none that a reorganisation took back.
	Events []Event
}

// Event is one step of a payment's way, as one peer learned of it.
type Event struct {
	Kind   EventKind
	At     time.Time // zero: not known
	Height uint64    // that the peer's node had shown by then; 0 if At is zero
	Signer int       // whose vote it is, of EventVote
}

// EventKind is what a step is.
type EventKind string

// The kinds of steps. Where a payment ends, its kind is that of the stage.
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

// stepKinds are all of them; a [stepKind] is a place here.
var stepKinds = []EventKind{
	EventFirstSeen, EventVote, EventCertified, EventQueued, EventIncluded, EventFinalized,
	EventRejected, EventExpired, EventFailed, EventConflicted,
}

// entered are the steps that a stage stands for, beside those that evidence does.
var stageEvents = map[fastpay.Stage][]EventKind{
	fastpay.StageQueuedOnchain: {EventQueued},
	fastpay.StageIncluded:      {EventIncluded},
	fastpay.StageFinalized:     {EventIncluded, EventFinalized},
	fastpay.StageRejected:      {EventRejected},
	fastpay.StageExpired:       {EventExpired},
	fastpay.StageFailed:        {EventFailed},
	fastpay.StageConflicted:    {EventConflicted},
}

// Holds reports whether a step that was taken is still one of a payment in a stage:
// blocks that are not final can be taken back, and refusals withdrawn.
func (k EventKind) Holds(stage fastpay.Stage) bool {
	switch k {
	case EventFirstSeen, EventVote, EventCertified, EventQueued:
		return true
	}
	return slices.Contains(stageEvents[stage], k)
}

// Lead is the time from the QC to the next height. It is known only after that
// height was seen, and only if the QC formed here before a block had the payment.
func (t Timeline) Lead() (time.Duration, bool) {
	if t.QC.IsZero() || t.NextBlock.IsZero() {
		return 0, false
	}
	return t.NextBlock.Sub(t.QC), true
}

// BlockSeen is a height with the moment this peer first saw it.
type BlockSeen struct {
	Block fastpay.Block
	Seen  time.Time
}

// maxBlocksSeen bounds the memory of heights: an hour and a half at 5 s.
const maxBlocksSeen = 1024

// Timeline returns what is known of a payment's way.
func (r *Replica) Timeline(id fastpay.ID) (Timeline, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	item, ok := r.board.Item(id)
	if !ok {
		return Timeline{}, false
	}
	return r.timeline(r.stepLogOf(item)), true
}

// BlocksSeen returns the last heights seen, ascending.
func (r *Replica) BlocksSeen() []BlockSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]BlockSeen(nil), r.blocks...)
}

// NewestBlocks returns the last heights seen, ascending, so many at most.
func (r *Replica) NewestBlocks(max int) []BlockSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.blocks[len(r.blocks)-min(max, len(r.blocks)):])
}

// BlocksAfter returns the last heights seen above one, ascending.
func (r *Replica) BlocksAfter(height uint64) []BlockSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	from, _ := slices.BinarySearchFunc(r.blocks, height+1, func(b BlockSeen, h uint64) int { return cmp.Compare(b.Block.Number, h) })
	return slices.Clone(r.blocks[from:])
}

// observeBlock notes a new height. seen is when this process first saw it: what the block did was read
// after that, and QCs that formed meanwhile came after it.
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
		t := i.Note().(*stepLog)
		switch {
		case !t.awaiting:
			continue
		case t.qc < at:
			t.awaiting, t.next = false, at
			r.metrics.lead.Observe(r.timeOf(at).Sub(r.timeOf(t.qc)).Seconds())
		default:
			t.height = b.Number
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
