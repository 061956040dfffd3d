package fastpay

import (
	"slices"
	"sort"
)

// Outlook holds the facts for a diagnosis that a peer knows outside its Board.
type Outlook struct {
	// Reached reports which validators of a committee are reachable, by signer index.
	Reached func(c *Committee) []bool
	// Unfunded reports which validators cannot pay the chain's fees, by signer index. It may be nil.
	Unfunded func(c *Committee) []bool
	// Stale is set if the peer's chain node has reported no block for too long.
	Stale bool
}

// Step is one payment on the way from the traced payment to the root cause of its delay.
type Step struct {
	ID   ID
	Held bool
	Case Case // zero unless Held
	Diagnosis
}

// Trace diagnoses a payment, then the payment that it is waiting for, and so on. The last step is the root cause, and
// there is always at least one step. Payments refer to each other by hash, so there are no cycles.
func (b *Board) Trace(id ID, o Outlook) []Step {
	var steps []Step
	for {
		rec, held := b.records[id]
		if !held {
			return append(steps, Step{ID: id, Diagnosis: Diagnosis{Reason: ReasonUnknown}})
		}
		step := Step{ID: id, Held: true, Case: b.caseOf(rec, o)}
		step.Diagnosis = Diagnose(&step.Case)
		steps = append(steps, step)
		if step.On == (ID{}) || step.Reason == ReasonRival || len(steps) == maxTrace {
			return steps
		}
		id = step.On
	}
}

// maxTrace bounds a trace by the longest possible chain of unexecuted credits.
const maxTrace = MaxDepth + 1

func (b *Board) caseOf(rec *record, o Outlook) Case {
	committee := rec.committee
	c := Case{
		Committee: committee, Stage: b.Stage(rec.tx.id), ValidBefore: rec.tx.env.ValidBefore, Finalized: b.chain.finalized.Time,
		Stale: o.Stale, Voted: votedBy(rec, committee), Reached: o.Reached(committee), Refusals: make([]*Reject, committee.Len()), Home: -1,
	}
	if committee.LaneKind() == SubBlockLane {
		c.Home = rec.tx.Home(committee)
	}
	if e, known := b.StageEvidence(rec.tx.id); known {
		c.Evidence = &e
	}
	for signer, r := range rec.rejects {
		if signer < len(c.Refusals) {
			c.Refusals[signer] = &r
		}
	}
	if o.Unfunded != nil {
		c.Unfunded = o.Unfunded(committee)
	}
	d := b.deadline(rec)
	if d.first != rec {
		c.DeadlineOf = d.first.tx.id
	}
	c.Incomplete, c.Outlives = !d.complete, rec.proved() && b.outlivesEpoch(rec)
	c.Rivals = b.rivals(rec, committee)
	c.WaitsFor = b.dependencies(rec)
	return c
}

func votedBy(rec *record, c *Committee) []bool {
	out := make([]bool, c.Len())
	for _, v := range rec.votes {
		out[v.signer] = true
	}
	return out
}

// rivals returns the payments that exclude rec: a validator that voted for one cannot vote for rec (section 4.2, rule
// 4). Certified rivals come first, then those with the most weight.
func (b *Board) rivals(rec *record, c *Committee) []Rival {
	var found []*record
	for _, other := range rec.lane.at(rec.tx.env.Seq) {
		if other != rec && other.tx.env.CommitteeID == c.ID() && other.tx.env.Restart >= rec.tx.env.Restart {
			found = append(found, other)
		}
	}
	sort.Slice(found, func(i, j int) bool {
		x, y := found[i], found[j]
		switch {
		case x.certified != y.certified:
			return x.certified
		case x.weight != y.weight:
			return x.weight > y.weight
		}
		return x.tx.id.Cmp(y.tx.id) < 0
	})
	var out []Rival
	for _, other := range found {
		out = append(out, Rival{ID: other.tx.id, Stage: b.Stage(other.tx.id), Voted: votedBy(other, c), Certified: other.certified})
	}
	return out
}

// dependencies returns the payments that rec depends on and that are not known to have executed: its pending
// predecessor or else the lane's carried citations, then its parents in order.
func (b *Board) dependencies(rec *record) []Dependency {
	var out []Dependency
	lane := rec.lane
	below, pending := b.pendingBelow(rec)
	if pending {
		d := b.dependency(below)
		if d.Held {
			d.Certified = b.records[below].certified
		}
		if d.Held || !lane.unread() { // otherwise the chain may have executed it long ago
			out = append(out, d)
		}
	}
	for _, parent := range b.citations(rec, rec.certified && !pending) {
		if _, state := b.citation(parent, rec); rec.certified && (state == citationVoid || state == citationUnresolved && rec.funded) {
			continue // settlement does not wait for it: see PendingClosure
		}
		d := b.dependency(parent)
		d.Parent = true
		out = append(out, d)
	}
	return slices.DeleteFunc(out, func(d Dependency) bool { return d.Stage.Rank() >= StageIncluded.Rank() })
}

func (b *Board) dependency(id ID) Dependency {
	return Dependency{ID: id, Held: b.records[id] != nil, Stage: b.Stage(id), Certified: b.Proved(id)}
}
