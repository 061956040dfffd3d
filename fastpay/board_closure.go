package fastpay

import (
	"math"
	"slices"
)

// PendingClosure returns the payments that the chain must execute for a payment, in execution order and with the payment
// last (section 4.7): its pending predecessors and the pending credits that they may spend. It reports false if a part is
// unknown or not certified; then none of it may be submitted. In a vault each part needs a QC of its own, so that the caller
// can settle without the validators.
//
// A cited payment that is unknown or lacks a QC makes the closure incomplete only while the payer's balance is not known to
// suffice without it. That balance is then among the Board's [Board.Questions].
func (b *Board) PendingClosure(id ID) (order []*Tx, complete bool) {
	return b.PendingClosureWithin(id, math.MaxInt)
}

// PendingClosureWithin is like [Board.PendingClosure], but reports false if the closure has more than max payments.
func (b *Board) PendingClosureWithin(id ID, max int) (order []*Tx, complete bool) {
	return closure{board: b, max: max, alone: true}.resolve(id)
}

// PendingClosureBut is like [Board.PendingClosureWithin], but omits the payments for which known is true, with all that they
// depend on. It is for validators, which can sign a batch for a payment that has no QC of its own. Until the Board changes, a
// payment that depends on one with an incomplete closure is refused without another walk.
func (b *Board) PendingClosureBut(id ID, max int, known func(ID) bool) (order []*Tx, complete bool) {
	return closure{board: b, max: max, known: known}.resolve(id)
}

// closure is one walk that collects payments in an order in which the chain can execute them.
type closure struct {
	board *Board
	max   int
	known func(ID) bool
	alone bool // see [record.settlesAlone]
	// cover is set if balances decide which citations are needed. Otherwise all of them are.
	cover *cover

	done     visited
	order    []*Tx
	gaps     bool      // a cited payment could not be included
	tooLarge bool      // there are more than max payments
	failed   []*record // payments whose closure is incomplete, or waits for a balance
}

// resolve walks a closure by its citations alone and, if one of them cannot be included, again with balances. A payer can
// cite payments that nobody has to store, so a citation alone must never block settlement.
func (c closure) resolve(id ID) (order []*Tx, complete bool) {
	order, complete = c.of(id)
	if !complete && c.gaps && !c.tooLarge {
		known := c.known
		c = closure{board: c.board, max: c.max, alone: c.alone, cover: newCover()}
		if order, complete = c.of(id); c.cover.unread {
			order, complete = nil, false
		} else if known != nil {
			order = slices.DeleteFunc(order, func(tx *Tx) bool { return known(tx.id) })
		}
	}
	if !complete && !c.alone && !c.tooLarge {
		for _, rec := range c.failed {
			rec.blocked = c.board.revision()
		}
	}
	return order, complete
}

// of walks the closure of a payment.
func (c *closure) of(id ID) (order []*Tx, complete bool) {
	c.done = c.board.takeVisited()
	defer c.board.recycle(c.done)
	if !c.visit(id) {
		return nil, false
	}
	return c.order, true
}

// visited holds the payments that a walk has reached. The value is false if a payment's closure is incomplete.
type visited map[*record]bool

// maxRecycled bounds the size of a recycled set, because clearing a map takes as long as its largest size requires.
const maxRecycled = 256

// takeVisited returns an empty set, with the memory of an earlier walk if possible.
func (b *Board) takeVisited() visited {
	v := b.spare
	if b.spare = nil; v == nil {
		return make(visited)
	}
	return v
}

// recycle keeps the set of a finished walk for takeVisited.
func (b *Board) recycle(v visited) {
	if len(v) <= maxRecycled {
		clear(v)
		b.spare = v
	}
}

// visit adds a payment after all that it depends on, and reports false if it cannot.
func (c *closure) visit(id ID) bool {
	var short [8]*record // keeps most paths off the heap
	path, lowest, ok := c.pendingPath(short[:0], id)
	for i := len(path) - 1; i >= 0; i-- {
		rec := path[i]
		if _, seen := c.done[rec]; seen && ok {
			ok = c.done[rec] // it was already visited as a dependency of a credit
			continue
		}
		c.done[rec] = ok
		if ok = ok && c.add(rec, lowest && i == len(path)-1); !ok {
			c.done[rec] = false
			c.failed = append(c.failed, rec)
		}
	}
	return ok
}

// pendingPath fills the empty path with a payment and its pending predecessors that are not in the closure yet, the highest first.
// lowest reports whether the last of them is the first pending payment of its lane. ok is false if the path cannot be completed.
func (c *closure) pendingPath(path []*record, id ID) (_ []*record, lowest, ok bool) {
	b := c.board
	for {
		rec, held := b.records[id]
		complete, seen := c.done[rec]
		switch {
		case !held:
			return path, false, false
		case seen:
			return path, false, complete
		case rec.slotUsed(), c.known != nil && c.known(id):
			return path, false, true
		case !rec.certified, c.alone && !rec.settlesAlone(), b.outlivesEpoch(rec):
			return path, false, false
		case c.cover == nil && rec.blocked == b.revision():
			return path, false, false
		case len(c.order)+len(path) >= c.max:
			c.tooLarge = true
			return path, false, false
		}
		path = append(path, rec)
		below, pending := b.pendingBelow(rec)
		if !pending {
			return path, true, true
		}
		id = below
	}
}

// add appends a payment after the credits that it may spend. Its predecessor is in the closure or executed.
func (c *closure) add(rec *record, lowest bool) bool {
	if below, pending := c.board.pendingBelow(rec); pending && c.cover == nil && !rec.funded && c.board.records[below].funded {
		c.gaps = true // it may need a credit that its predecessor did not
		return false
	}
	if !c.addCredits(rec, c.board.citations(rec, lowest)) || c.cover != nil && !c.debit(rec) {
		return false
	}
	if len(c.order) >= c.max {
		c.tooLarge = true
		return false
	}
	c.order = append(c.order, rec.tx)
	if c.cover != nil && c.cover.unread {
		c.failed = append(c.failed, rec)
	} else if c.cover != nil {
		rec.funded = c.gaps
	}
	return true
}

// addCredits adds those of the cited payments that can still fund a payment. It reports false if one cannot be added and
// balances are not checked.
func (c *closure) addCredits(rec *record, cited []ID) bool {
	for _, id := range cited {
		switch _, state := c.board.citation(id, rec); {
		case state == citationVoid, state == citationPending && c.visit(id):
		case c.cover != nil:
			c.gaps = true
			c.cover.missing = append(c.cover.missing, id)
		case state == citationUnresolved && rec.funded:
		default:
			c.gaps = true
			return false
		}
	}
	return true
}

// citationState classifies a cited payment for settlement.
type citationState uint8

const (
	citationVoid       citationState = iota // it is executed, or no validator can have counted it
	citationUnresolved                      // the payment or its QC is not held
	citationPending                         // a certified credit that the chain may still execute
)

// citation classifies a payment whose money the payer of rec may have counted on (section 4.3).
func (b *Board) citation(id ID, rec *record) (*record, citationState) {
	q, held := b.records[id]
	if !held {
		return nil, citationUnresolved
	}
	switch {
	case !q.credits(rec), q.committee.id != rec.committee.id, q.slotUsed(), b.dead(id), b.outlivesEpoch(q):
		return q, citationVoid
	case !q.proved():
		return q, citationUnresolved
	}
	return q, citationPending
}

// credits reports whether a payment pays into the account that another one is paid from.
func (r *record) credits(other *record) bool {
	in, out := &r.tx.env, &other.tx.env
	return in.Recipient == out.Sender && in.Asset == out.Asset && !in.Payout
}

// slotUsed reports whether a block has used the payment's slot, even if the outcome has not been read yet.
func (r *record) slotUsed() bool { return r.tx.env.Seq < r.lane.nonce }

// citations returns the payments that rec cites. For the lowest pending payment of a lane it adds the citations carried
// over from executed predecessors. The balance covered those predecessors, but rec may have been certified while they
// were pending, and may need the same credits.
func (b *Board) citations(rec *record, lowest bool) []ID {
	lane, env := rec.lane, &rec.tx.env
	if !lowest || len(lane.carried) == 0 {
		return env.Parents
	}
	lane.carried = slices.DeleteFunc(lane.carried, func(d carriedCitation) bool {
		q, state := b.citation(d.cited, d.by)
		return state == citationVoid || q == nil && d.by.final // the credit may have executed and been evicted
	})
	var cited []ID
	for _, d := range lane.carried {
		if d.appliesTo(rec) {
			cited = append(cited, d.cited)
		}
	}
	return append(cited, env.Parents...)
}

// appliesTo reports whether validators may have counted the carried credit for a payment. Credits count within one
// generation.
func (d carriedCitation) appliesTo(rec *record) bool {
	by, env := &d.by.tx.env, &rec.tx.env
	return by.Seq < env.Seq && by.Restart == env.Restart && by.CommitteeID == env.CommitteeID
}

// carryCitations carries a payment's citations over to its lane, once the payment is both certified and executed. Other
// payments of a used slot are ignored: no certified payment depends on them, and a payer can create any number of them.
func (b *Board) carryCitations(rec *record) {
	if !rec.certified || rec.use() == nil {
		return
	}
	for _, id := range rec.tx.env.Parents {
		if _, state := b.citation(id, rec); state != citationVoid && !slices.Contains(rec.lane.carried, carriedCitation{id, rec}) {
			rec.lane.carried = append(rec.lane.carried, carriedCitation{id, rec})
		}
	}
}

// pendingBelow returns rec's predecessor, and reports whether that is a payment that the chain has not executed. The
// genesis, a restart and a used slot are not pending.
func (b *Board) pendingBelow(rec *record) (ID, bool) {
	env := &rec.tx.env
	if env.Seq == 0 || opensGeneration(rec.tx) {
		return ID{}, false
	}
	return env.Prev, rec.lane.use(env.Seq-1) == nil && env.Seq-1 >= rec.lane.nonce
}

// dead reports whether a payment or one of its pending predecessors has expired unexecuted. Decisions count such a
// credit as 0 (section 4.3), so no payment waits for it.
func (b *Board) dead(id ID) bool {
	for {
		rec, ok := b.records[id]
		if !ok || !rec.lane.hasExpired || rec.use() != nil {
			return false
		}
		if b.stage(rec) == StageExpired {
			return true
		}
		below, pending := b.pendingBelow(rec)
		if !pending {
			return false
		}
		id = below
	}
}

// Unfunded reports whether a payment of a closure has a parent or predecessor that failed, expired or was rejected. A
// failed parent brings no money, and a failed predecessor suggests that the payer has moved the money away. Closures
// omit such payments because settlement does not wait for them, but a payee that accepts a payment before it executes
// must check for them.
func (b *Board) Unfunded(order []*Tx) bool {
	return slices.ContainsFunc(order, func(tx *Tx) bool {
		return b.failed(tx.env.Prev) || slices.ContainsFunc(tx.env.Parents, b.failed)
	})
}

// failed reports whether a payment is known to have failed, expired or been rejected, or is certain to expire.
func (b *Board) failed(id ID) bool {
	if b.failures.Contains(id) {
		return true // even if it was stored again, without its outcome
	}
	rec, ok := b.records[id]
	return ok && (b.stage(rec).BadEnd() || b.dead(id))
}

// Ready reports whether a payment waits for no other: its predecessor has executed, and so has every parent that still
// can.
func (b *Board) Ready(id ID) bool {
	order, complete := b.PendingClosure(id)
	return complete && len(order) == 1
}

// ByNonce returns the payments of a closure that can be submitted to a chain that does not execute in order of
// submission (section 4.7). Nonces order the payments within a lane, so these are the payments that need no pending
// credit and have no predecessor that does. order is the result of [Board.PendingClosureBut], whose omitted payments
// must have been submitted already. The result keeps that order.
func (b *Board) ByNonce(order []*Tx) []*Tx {
	waiting := make(map[ID]bool)
	var out []*Tx
	for _, tx := range order {
		rec := b.records[tx.id]
		below, pending := b.pendingBelow(rec)
		if pending && waiting[below] || b.awaitsCredit(rec) {
			waiting[tx.id] = true
			continue
		}
		out = append(out, tx)
	}
	return out
}

// awaitsCredit reports whether a payment may need a credit that the chain has yet to execute.
func (b *Board) awaitsCredit(rec *record) bool {
	return slices.ContainsFunc(b.citations(rec, true), func(id ID) bool {
		_, state := b.citation(id, rec)
		return state == citationPending
	})
}

// AtHome returns the payments of a closure in sub-block lanes that a validator can submit, in the same order (section
// 4.7). These are the payments of its home lanes whose dependencies in the closure are all in the result too; its node
// executes them in order. Other payments go through other nodes, and the order of sub-blocks is not guaranteed, so a
// payment that depends on one of them must wait for its receipt.
func AtHome(order []*Tx, c *Committee, member int) []*Tx {
	pending, ours := make(map[ID]bool), make(map[ID]bool)
	var out []*Tx
	for _, tx := range order {
		pending[tx.id] = true
		if tx.CommitteeID() != c.ID() || tx.Home(c) != member {
			continue
		}
		sure := true
		for _, id := range append(tx.env.Parents[:len(tx.env.Parents):len(tx.env.Parents)], tx.env.Prev) {
			sure = sure && (ours[id] || !pending[id])
		}
		if sure {
			ours[tx.id] = true
			out = append(out, tx)
		}
	}
	return out
}

// Depth returns the length of the longest chain of dependencies before the last payment of a closure, and the chain
// time at which the first payment of the closure expires. order is a non-empty result of [Board.PendingClosure].
func Depth(order []*Tx) (depth int, expires uint64) {
	chain := make(map[ID]int, len(order)) // the length of the longest chain that ends with a payment
	expires = order[0].env.ValidBefore
	for _, tx := range order {
		depth = chain[tx.env.Prev]
		for _, id := range tx.env.Parents {
			depth = max(depth, chain[id])
		}
		chain[tx.id] = depth + 1
		expires = min(expires, tx.env.ValidBefore)
	}
	return depth, expires
}
