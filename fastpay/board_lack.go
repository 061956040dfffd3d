package fastpay

import "github.com/ethereum/go-ethereum/common"

// Lack lists the evidence that a peer must fetch before it knows all dependencies of a payment.
type Lack struct {
	// Lanes maps the id of each lane with missing payments to the first slot to fetch.
	Lanes map[common.Hash]uint64
	// Gaps describes those of the lanes whose highest missing payment has a known id. One request can fetch many ids, but
	// only one lane.
	Gaps map[common.Hash]Gap
	IDs  []ID // payments that are missing, or whose QC is
	// Unread is set if a lane's nonce or balance must first be read from the chain node.
	Unread bool
}

// Gap is a range of slots in which a lane lacks payments.
type Gap struct {
	Last  ID // the payment of the highest slot, which names its predecessor
	Slots uint64
}

// None reports whether nothing is missing.
func (l Lack) None() bool { return !l.Unread && len(l.Lanes)+len(l.IDs) == 0 }

// addBelow adds a payment's predecessors, starting at a slot.
func (l *Lack) addBelow(rec *record, from uint64) {
	lane := rec.lane
	l.Lanes[lane.id] = from
	for below := lane.predecessor(rec); below != nil && below.tx.env.Seq > from; below = lane.predecessor(rec) {
		rec = below
	}
	if env := &rec.tx.env; env.Seq > from && !opensGeneration(rec.tx) {
		l.Gaps[lane.id] = Gap{env.Prev, env.Seq - from}
	} else {
		delete(l.Gaps, lane.id)
	}
}

// maxLack bounds the payments that Lack visits.
const maxLack = 256

// Lack returns the missing dependencies of a payment: the parts that make [Board.PendingClosure] or
// [Board.CoveredClosure] report false, and the executed payments whose debits a payer's finalized balance does not show.
func (b *Board) Lack(id ID) Lack {
	lack := Lack{Lanes: make(map[common.Hash]uint64)}
	if b.reuseWalk(id, maxLack) != nil && !b.lacksDebit(b.records[id].lane) {
		return lack
	}
	lack.Gaps = make(map[common.Hash]Gap)
	todo, seen := []ID{id}, make(map[ID]bool)
	unread := false
	if c := b.payeeClosure(id, maxLack); c.cover != nil {
		_, complete := c.of(id)
		unread = complete && c.cover.unread
		if !complete || unread {
			todo = append(todo, c.cover.missing...)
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
		if !held || !rec.settlesAlone() && !rec.slotUsed() {
			lack.IDs = append(lack.IDs, id)
		}
		if !held || rec.slotUsed() {
			continue
		}
		below, pending := b.pendingBelow(rec)
		switch {
		case pending && b.records[below] != nil:
			todo = append(todo, below)
		case pending && rec.lane.unread():
			lack.Unread = true
		case b.lacksDebit(rec.lane):
			lack.addBelow(rec, rec.lane.holding.Nonce) // below all pending payments
		case pending:
			lack.addBelow(rec, rec.lane.firstMissing(rec.lane.nonce, rec.tx.env.Seq-1))
		}
		for _, cited := range b.citations(rec, !pending) {
			q, state := b.citation(cited, rec)
			if state == citationUnresolved && !rec.funded && q != nil && q.settlesAlone() {
				lack.IDs = append(lack.IDs, cited) // a credit needs its own QC
			}
			if state == citationPending || state == citationUnresolved && !rec.funded {
				todo = append(todo, cited)
			}
		}
	}
	lack.Unread = lack.Unread || unread && lack.None() // payments are fetched while the balances are read
	return lack
}

// FirstMissing returns the lowest slot of a lane between from and last for which no payment is stored. If every slot
// has one, it returns last, because the stored payment there is not the one that is needed.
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
