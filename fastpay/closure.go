package fastpay

import (
	"math"
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// PendingClosure returns what the chain must execute for a payment: its pending
// predecessors by prev and its pending parents, each before what stands on it,
// and the payment last (section 4.7). What a block has executed is left out, and
// so are parents that can no longer execute: they fund nothing. It reports false
// if a part is unknown, or not certified: then nothing of it may be submitted. In a vault
// each part needs a QC of its own, so that the caller can settle without the members.
func (b *Board) PendingClosure(id ID) (order []*Tx, complete bool) {
	return b.PendingClosureWithin(id, math.MaxInt)
}

// PendingClosureWithin does that for who has no time for more than max payments, and
// reports false if there are.
func (b *Board) PendingClosureWithin(id ID, max int) (order []*Tx, complete bool) {
	c := closure{board: b, max: max, alone: true}
	return c.of(id)
}

// PendingClosureBut does that and leaves out the payments for which known is true, with all
// that they stand on: who hands payments over one after the other knows them. It is for
// members, who sign a list for what has no QC of its own.
func (b *Board) PendingClosureBut(id ID, max int, known func(ID) bool) (order []*Tx, complete bool) {
	c := closure{board: b, max: max, known: known}
	return c.of(id)
}

// closure collects payments in the order in which the chain can execute them.
type closure struct {
	board *Board
	max   int
	known func(ID) bool
	done  map[ID]bool
	order []*Tx
	alone bool   // see [record.settlesAlone]
	cover *cover // nil: balances are not looked at
}

func (c *closure) of(id ID) (order []*Tx, complete bool) {
	c.done = make(map[ID]bool)
	if !c.visit(id) {
		return nil, false
	}
	return c.order, true
}

// visit adds a payment behind what it stands on, and reports false if something is unknown,
// not certified, or too much.
func (c *closure) visit(id ID) bool {
	if c.done[id] {
		return true
	}
	// The lane below first, from the bottom up: it can be long.
	var run []*record
	for {
		rec, ok := c.board.records[id]
		if !ok {
			return false
		}
		if rec.use() != nil || c.known != nil && c.known(id) {
			break
		}
		if !rec.certified || c.alone && !rec.settlesAlone() || len(c.done)+len(run) >= c.max {
			return false
		}
		run = append(run, rec)
		below, pending := c.board.pendingBelow(rec)
		if !pending || c.done[below] {
			break
		}
		id = below
	}
	for i := len(run) - 1; i >= 0; i-- {
		rec := run[i]
		if c.done[rec.tx.id] {
			continue // what it stands on stands on it no more: payments name others by hash
		}
		c.done[rec.tx.id] = true
		if i == len(run)-1 && c.cover == nil && !c.debts(rec) {
			return false
		}
		for _, parent := range rec.tx.env.Parents {
			if !c.board.dead(parent) && !c.visit(parent) {
				return false
			}
		}
		if c.cover != nil && !c.pays(rec) || len(c.done) > c.max {
			return false
		}
		c.order = append(c.order, rec.tx)
	}
	return true
}

// debts adds what executed payments below the lowest pending one of a lane cite. The
// balance covered those when a block executed them. What stands on them was certified while
// they waited, and may need the money of the same credits.
func (c *closure) debts(rec *record) bool {
	lane := rec.lane
	left := lane.owed[:0]
	for _, d := range lane.owed {
		if q, held := c.board.records[d.cited]; held && q.use() != nil || !held && d.by.final || c.board.dead(d.cited) {
			continue // the balance has it by now, or never will
		}
		left = append(left, d)
	}
	lane.owed = left
	for _, d := range slices.Clone(left) {
		if d.by.tx.env.Seq < rec.tx.env.Seq && !c.visit(d.cited) {
			return false
		}
	}
	return true
}

// indebt notes what an executed payment cites, if the chain may still execute it.
func (b *Board) indebt(rec *record) {
	for _, id := range rec.tx.env.Parents {
		if q, held := b.records[id]; !held || q.use() == nil {
			rec.lane.owed = append(rec.lane.owed, debt{id, rec})
		}
	}
}

// pendingBelow returns the payment that rec names as prev, if it is one that the
// chain has not executed: not a lane's genesis, a restart, or an executed slot.
func (b *Board) pendingBelow(rec *record) (ID, bool) {
	env := &rec.tx.env
	if env.Seq == 0 || env.Restart > 0 && env.Prev == rec.lane.lane.Restart(env.Seq, env.Restart) {
		return ID{}, false
	}
	return env.Prev, rec.lane.use(env.Seq-1) == nil && env.Seq-1 >= rec.lane.nonce
}

// dead reports whether a payment has expired unexecuted, or stands on one in its
// lane that has: a decision counts it 0 (section 4.3), so nothing waits for it.
func (b *Board) dead(id ID) bool {
	for {
		rec, ok := b.records[id]
		if !ok || !rec.lane.dying || rec.use() != nil {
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

// Lack is what a peer has to ask for before it knows all that a payment stands on.
type Lack struct {
	// Lanes are those of which payments are missing, by id, with the first slot to ask for.
	Lanes map[common.Hash]uint64
	IDs   []ID // payments that others cite
	// Unread is set if the node has to say first which slots of a lane are used, or what its account holds.
	Unread bool
}

// None reports whether there is nothing to ask for.
func (l Lack) None() bool { return !l.Unread && len(l.Lanes)+len(l.IDs) == 0 }

// maxLack bounds the payments that a search for missing ones goes through.
const maxLack = 256

// Lack returns what is not known of what a payment stands on: the parts that make
// [Board.PendingClosure] or [Board.CoveredClosure] report false.
func (b *Board) Lack(id ID) Lack {
	lack := Lack{Lanes: make(map[common.Hash]uint64)}
	todo, seen := []ID{id}, make(map[ID]bool)
	if c := b.payeeClosure(id, maxLack); c.cover != nil {
		_, complete := c.of(id)
		lack.Unread = complete && c.cover.unread
		if !complete {
			todo = append(todo, c.cover.lacking...)
		}
	}
	for len(todo) > 0 && len(seen) < maxLack {
		id := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if seen[id] {
			continue
		}
		seen[id] = true
		rec, held := b.records[id]
		if !held || !rec.settlesAlone() && rec.use() == nil {
			lack.IDs = append(lack.IDs, id)
		}
		if !held || rec.use() != nil {
			continue
		}
		if below, pending := b.pendingBelow(rec); pending && b.records[below] != nil {
			todo = append(todo, below)
		} else if pending && rec.lane.unread() {
			lack.Unread = true
		} else if pending {
			lack.Lanes[rec.lane.id] = rec.lane.firstMissing(rec.lane.nonce, rec.tx.env.Seq-1)
		}
		for _, parent := range rec.tx.env.Parents {
			if !b.dead(parent) {
				todo = append(todo, parent)
			}
		}
	}
	return lack
}

// FirstMissing returns the lowest slot of a lane, from one on up to another, of which no
// payment is held; the last if there is one in each: it is not the one that somebody needs.
func (b *Board) FirstMissing(lane common.Hash, from, last uint64) uint64 {
	if l, ok := b.lanes[lane]; ok {
		return l.firstMissing(from, last)
	}
	return min(from, last)
}

func (l *laneRecords) firstMissing(from, last uint64) uint64 {
	first, _ := l.find(from)
	for _, s := range l.slots[first:] {
		if from >= last || s.seq != from || len(s.records) == 0 {
			break
		}
		from++
	}
	return min(from, last)
}

// Unfunded reports whether a payment of a closure names one that came to nothing: as its
// parent, whose money it counts on, or before it in its lane, whose payer may have moved the
// money away. The closure has left those out, since nothing waits for them; who trusts a
// payment before the chain has executed it cannot.
func (b *Board) Unfunded(order []*Tx) bool {
	return slices.ContainsFunc(order, func(tx *Tx) bool {
		return b.nothing(tx.env.Prev) || slices.ContainsFunc(tx.env.Parents, b.nothing)
	})
}

// nothing reports whether a known payment has come to nothing, or can only.
func (b *Board) nothing(id ID) bool {
	rec, ok := b.records[id]
	if !ok {
		return false
	}
	if rec.use() == nil {
		return b.dead(id)
	}
	return b.stage(rec).BadEnd()
}

// Ready reports whether a payment waits for no other: its predecessor and the
// parents that still can be are executed.
func (b *Board) Ready(id ID) bool {
	order, complete := b.PendingClosure(id)
	return complete && len(order) == 1
}

// ByNonce returns what of a closure may be handed to a chain that keeps no order of submission, in
// the same order (section 4.7): the payments that need the money of no other that is pending, and stand
// on such alone. Within a lane nonces keep the order. order is what [Board.PendingClosureBut] returned;
// what that left out because it is known was handed over before.
func (b *Board) ByNonce(order []*Tx) []*Tx {
	waiting := make(map[ID]bool)
	var out []*Tx
	for _, tx := range order {
		rec := b.records[tx.id]
		below, pending := b.pendingBelow(rec)
		if pending && waiting[below] || b.owed(rec) || slices.ContainsFunc(tx.env.Parents, b.awaited) {
			waiting[tx.id] = true
			continue
		}
		out = append(out, tx)
	}
	return out
}

// owed reports whether executed payments below cite one that the chain may still execute: see debts.
func (b *Board) owed(rec *record) bool {
	return slices.ContainsFunc(rec.lane.owed, func(d debt) bool {
		return d.by.tx.env.Seq < rec.tx.env.Seq && b.awaited(d.cited)
	})
}

// awaited reports whether the chain may still execute a payment.
func (b *Board) awaited(id ID) bool {
	rec, held := b.records[id]
	return held && rec.use() == nil && !b.dead(id)
}

// AtHome returns what a member may hand over of a closure whose lanes are sub-block
// lanes, in the same order (section 4.7): the payments of its own lanes that stand on
// nothing else in the closure than on each other. The member's node executes them in
// that order. The others go through other nodes, and which sub-block a block has
// first is nobody's promise: what stands on one of them waits for its receipt.
func AtHome(order []*Tx, c *Committee, member int) []*Tx {
	pending, ours := make(map[ID]bool), make(map[ID]bool)
	var out []*Tx
	for _, tx := range order {
		pending[tx.id] = true
		if tx.CommitteeID() != c.ID() || tx.Lane().Home(c, 0) != member {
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

// Depth returns how many payments of a closure have to execute one upon the other
// before its last one, and when the first of all of them expires, in seconds of chain
// time. order is what [Board.PendingClosure] returned, and not empty.
func Depth(order []*Tx) (depth int, expires uint64) {
	below := make(map[ID]int, len(order))
	expires = order[0].env.ValidBefore
	for _, tx := range order {
		depth = 0
		for _, id := range append([]ID{tx.env.Prev}, tx.env.Parents...) {
			if d, pending := below[id]; pending {
				depth = max(depth, d+1)
			}
		}
		below[tx.id] = depth
		expires = min(expires, tx.env.ValidBefore)
	}
	return depth, expires
}
