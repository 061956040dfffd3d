package fastpay

import (
	"slices"
	"sort"

	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// ChainView is one update from a peer's chain node.
type ChainView struct {
	Latest    Block
	Finalized Block
	Outcomes  []tx76.Outcome // of the new blocks, in order
	// Reverted is the number of the first block that a reorg has removed, or 0. Outcomes replace the outcomes from that
	// block on.
	Reverted uint64
	// Senders are the accounts for which Outcomes is complete, or nil for all accounts. If it is set, the cost of the update is
	// linear in the number of lanes.
	Senders *tx76.Accounts
}

// chainRecords holds a Board's chain state, other than the state of individual lanes.
type chainRecords struct {
	latest    Block
	finalized Block
	// since is the block that was finalized at this run's first chain update. The Board receives the outcomes of all
	// later blocks. Until that update, following is false and finalized comes from an earlier run.
	since     uint64
	following bool
	// recent are the slots used by blocks that are not final yet, ordered by block.
	recent []recentUse
	// unmatched are outcomes in non-final blocks for lanes without stored payments. They are kept for a payment that
	// arrives after its block.
	unmatched map[common.Hash][]tx76.Outcome
	// skipped is the latest block of the last update that did not cover all senders, or nil.
	skipped *Block
	// toQuery are the lanes that may have to be read from the node: see [Board.Questions].
	toQuery map[*laneRecords]struct{}
	raised  uint64 // see [Board.QuestionsRaised]
	// expiring are the payments that are neither final nor expired, by valid_before.
	expiring map[uint64]*recordList
	block    *Block // of the most recently recorded slotUse
	// updates counts the changes to the chain state.
	updates uint64
}

func newChainRecords() chainRecords {
	return chainRecords{unmatched: make(map[common.Hash][]tx76.Outcome), toQuery: make(map[*laneRecords]struct{}), expiring: make(map[uint64]*recordList)}
}

// recentUse is a slot that a non-final block has used.
type recentUse struct {
	block uint64
	lane  *laneRecords
	seq   uint64
}

// ApplyChain applies an update from the chain node. The finalized height never decreases.
func (b *Board) ApplyChain(v ChainView) {
	before := b.version
	if v.Reverted > 0 {
		b.revert(v.Reverted)
	}
	b.chain.updates++
	b.chain.latest = v.Latest
	if !b.chain.following {
		b.chain.following, b.chain.since = true, v.Finalized.Number
	}
	if v.Finalized.Number >= b.chain.finalized.Number {
		b.chain.finalized = v.Finalized
	}
	b.markSkipped(&v)
	for i := range v.Outcomes {
		b.NoteOutcome(v.Outcomes[i])
	}
	b.finalize()
	b.evictFinished(before)
	b.queryExpired()
}

// unread reports whether the lane's state has yet to be read from the node.
func (l *laneRecords) unread() bool {
	return l.readAt == (Block{}) || len(l.missed) > 0 || l.skipped != nil
}

// revert drops the outcomes of the blocks from number on.
func (b *Board) revert(number uint64) {
	b.dropUnmatched(func(block uint64) bool { return block >= number })
	for _, lane := range b.lanes {
		b.dropMissed(lane, func(m missedUse) bool { return m.block >= number })
	}
	recent := b.chain.recent
	for len(recent) > 0 && recent[len(recent)-1].block >= number {
		l := recent[len(recent)-1]
		recent = recent[:len(recent)-1]
		l.lane.ensureSlot(l.seq).use = nil
		l.lane.nonce = l.lane.knownNonce()
		l.lane.holding = nil
		l.lane.countHoles()
		if l.lane.unread() { // there was no reason to read it while all its payments had outcomes
			b.raiseQuestion(l.lane)
		}
		b.markSlotChanged(l.lane, l.seq)
		l.lane.dropIfEmpty(l.seq)
		b.forgetLane(l.lane)
	}
	b.chain.recent = recent
}

func (b *Board) dropUnmatched(drop func(block uint64) bool) {
	for id, outcomes := range b.chain.unmatched {
		left := slices.DeleteFunc(outcomes, func(o tx76.Outcome) bool { return drop(o.BlockNumber) })
		if len(left) == 0 {
			delete(b.chain.unmatched, id)
		} else {
			b.chain.unmatched[id] = left
		}
	}
}

// knownNonce returns the lowest nonce that agrees with the lane's outcomes. The slots below a reverted outcome need not be used:
// the same reorg may have removed transactions that the Board had missed.
func (l *laneRecords) knownNonce() uint64 {
	for _, s := range slices.Backward(l.slots) {
		if s.use != nil {
			return max(s.seq+1, l.finalNonce)
		}
	}
	return l.finalNonce
}

// countHoles recounts the lane's holes, which is necessary only after a reorg.
func (l *laneRecords) countHoles() {
	l.holes = 0
	for _, s := range l.slots {
		if s.seq < l.nonce && s.use == nil && len(s.records) > 0 {
			l.holes++
		}
	}
}

// NoteOutcome stores the chain's outcome for one slot. It is kept while the Board has payments of its lane, or while
// its block is not final. A partial outcome was read before the Board had payments of the lane; if it has some now, the
// lane is queried again: see [Board.MissedSlots].
func (b *Board) NoteOutcome(o tx76.Outcome) {
	l, ok := b.rules.LaneOf(o.Sender, o.NonceKey)
	if !ok {
		return
	}
	id := l.ID()
	lane := b.lanes[id]
	if lane == nil {
		if o.BlockNumber > b.chain.finalized.Number {
			b.chain.unmatched[id] = append(b.chain.unmatched[id], o)
		}
		return
	}
	if lane.use(o.Nonce) != nil {
		return
	}
	if o.Partial {
		b.markMissed(lane, missedUse{block: o.BlockNumber, seq: o.Nonce})
		return
	}
	b.recordUse(lane, o.Nonce, b.newUse(&o, lane.at(o.Nonce)))
	b.dropMissed(lane, func(m missedUse) bool { return m.seq == o.Nonce })
}

func (b *Board) recordUse(lane *laneRecords, seq uint64, u *slotUse) {
	b.chain.updates++
	b.raiseNonce(lane, seq+1)
	slot := lane.ensureSlot(seq)
	if len(slot.records) > 0 {
		lane.holes--
	}
	slot.use = u
	lane.applyDebits()
	b.markSlotChanged(lane, seq)
	for _, rec := range slot.records {
		b.carryCitations(rec)
	}
	if u.block.Number <= b.chain.finalized.Number {
		b.finalizeSlot(lane, seq)
	} else {
		b.addRecent(recentUse{u.block.Number, lane, seq})
	}
}

// addRecent keeps recent uses sorted by block. They nearly always arrive in that order.
func (b *Board) addRecent(l recentUse) {
	recent := append(b.chain.recent, l)
	for i := len(recent) - 1; i > 0 && recent[i-1].block > l.block; i-- {
		recent[i], recent[i-1] = recent[i-1], recent[i]
	}
	b.chain.recent = recent
}

func (b *Board) raiseNonce(lane *laneRecords, nonce uint64) {
	if nonce <= lane.nonce {
		return
	}
	first, _ := lane.find(lane.nonce)
	for _, s := range lane.slots[first:] {
		if s.seq >= nonce {
			break
		}
		if s.use == nil && len(s.records) > 0 {
			lane.holes++
		}
	}
	lane.nonce = nonce
	if lane.holes > 0 {
		b.raiseQuestion(lane)
	}
}

func (b *Board) markSlotChanged(lane *laneRecords, k uint64) {
	for _, rec := range lane.at(k) {
		b.markChanged(rec)
	}
}

// finalize marks the payments whose slots a finalized block has used.
func (b *Board) finalize() {
	recent, n := b.chain.recent, 0
	for n < len(recent) && recent[n].block <= b.chain.finalized.Number {
		n++
	}
	for _, l := range recent[:n] {
		b.finalizeSlot(l.lane, l.seq)
	}
	b.chain.recent = append(recent[:0], recent[n:]...)
	b.dropUnmatched(func(block uint64) bool { return block <= b.chain.finalized.Number })
}

// finalizeSlot marks the payments of a slot as final. It drops the outcome of the previous slot if that has no
// payments.
func (b *Board) finalizeSlot(lane *laneRecords, seq uint64) {
	lane.finalNonce = max(lane.finalNonce, seq+1)
	for _, rec := range lane.at(seq) {
		b.finalizeRecord(rec)
	}
	if i, ok := lane.find(seq); ok && i > 0 {
		if below := &lane.slots[i-1]; len(below.records) == 0 {
			below.use = nil
			lane.dropIfEmpty(below.seq)
		}
	}
	b.forgetLane(lane)
}

func (b *Board) finalizeRecord(rec *record) {
	if rec.final {
		return
	}
	b.unlistOpen(rec)
	rec.payee.receivedFinal.push(rec)
	b.protect(rec, func() { rec.final = true })
	rec.deadline = nil
	if rec.path != nil {
		b.paths.finalized = append(b.paths.finalized, rec)
	}
	if u := rec.use(); b.logging && u != nil {
		b.log = appendUse(b.log, rec.lane, rec.committee, rec.tx.env.Seq, u)
	}
	b.markChanged(rec)
}

// reconcile updates the lane's chain state for a newly stored payment. used is the outcome of its slot, if known.
func (b *Board) reconcile(rec *record, used *slotUse) {
	lane, expiry := rec.lane, rec.tx.env.ValidBefore
	lane.hasExpired = lane.hasExpired || lane.expired(rec.tx)
	if rec.certified && lane.expired(rec.tx) {
		b.markSuccessorsChanged(rec)
	}
	switch {
	case used != nil:
		lane.applyDebits()
		if used.block.Number <= b.chain.finalized.Number {
			b.finalizeRecord(rec)
			return
		}
	case rec.tx.env.Seq < lane.nonce && len(lane.at(rec.tx.env.Seq)) == 1:
		lane.holes++
	}
	if used == nil && (lane.unread() || lane.holes > 0) {
		b.raiseQuestion(lane)
	}
	if expiry <= b.chain.finalized.Time {
		b.raiseQuestion(lane)
		return
	}
	due := b.chain.expiring[expiry]
	if due == nil {
		due = &recordList{kind: byExpiry}
		b.chain.expiring[expiry] = due
	}
	due.push(rec)
}

func (b *Board) removeExpiring(rec *record) {
	expiry := rec.tx.env.ValidBefore
	due := b.chain.expiring[expiry]
	if due == nil || due.first != rec && rec.links[byExpiry].prev == nil {
		return // it has already expired
	}
	if due.remove(rec); due.len == 0 {
		delete(b.chain.expiring, expiry)
	}
}

// queryExpired schedules a query for each lane with a payment whose valid_before has passed.
func (b *Board) queryExpired() {
	for expiry, due := range b.chain.expiring {
		if expiry > b.chain.finalized.Time {
			continue
		}
		due.each(func(rec *record) bool {
			due.remove(rec)
			b.raiseQuestion(rec.lane)
			return true
		})
		delete(b.chain.expiring, expiry)
	}
}

// LaneQuestion is a lane whose nonce must be read from the chain before the stages of its payments are certain.
type LaneQuestion struct {
	Lane     Lane
	NonceKey uint256.Int
	// Balance is set if a closure waits for the payer's balance: see [Board.NoteHolding].
	Balance bool
	// Urgent is set if a promised or certified payment waits for the answer.
	Urgent bool
	// Skipped, unless it is zero, is a block after the finalized one at which the nonce must also be read: see
	// [Board.NoteSkippedNonce].
	Skipped Block
}

// raiseQuestion records a new reason to read a lane from the node.
func (b *Board) raiseQuestion(lane *laneRecords) {
	b.chain.toQuery[lane] = struct{}{}
	b.chain.raised++
}

// QuestionsRaised returns a number that grows whenever there is a new reason to read a lane. A caller that reads the
// [Board.Questions] only then does not repeat those that the node cannot answer.
func (b *Board) QuestionsRaised() uint64 { return b.chain.raised }

// Questions returns up to max lanes to read from the chain node: lanes that were never read, or that have payments
// which expired since the last read. Lanes with promised or certified payments come first, then those that were read
// longest ago.
//
// Answer with [Board.NoteNonce], then with [Board.NoteOutcome] for the missing slots and the [Board.MissedSlots], and
// with [Board.NoteHolding] if Balance is set. The cost is linear in the number of such lanes.
func (b *Board) Questions(max int) []LaneQuestion {
	type question struct {
		lane *laneRecords
		rec  *record
	}
	var open []question
	if !b.chain.following {
		return nil // the outcomes of blocks between the answer and the first update would be lost
	}
	for lane := range b.chain.toQuery {
		if rec := b.unresolved(lane); rec != nil {
			open = append(open, question{lane, rec})
		} else if b.chain.finalized != (Block{}) {
			delete(b.chain.toQuery, lane)
		}
	}
	sort.Slice(open, func(i, j int) bool {
		x, y := &open[i], &open[j]
		switch {
		case x.rec.protected() != y.rec.protected():
			return x.rec.protected()
		case x.lane.readAt.Number != y.lane.readAt.Number:
			return x.lane.readAt.Number < y.lane.readAt.Number
		}
		return x.lane.id.Cmp(y.lane.id) < 0
	})
	out := make([]LaneQuestion, min(len(open), max))
	for i := range out {
		lane, rec := open[i].lane, open[i].rec
		out[i] = LaneQuestion{Lane: lane.lane, NonceKey: lane.lane.NonceKey(rec.committee), Balance: lane.holdingWanted, Urgent: rec.protected()}
		if lane.skipped != nil && lane.skipped.Number > b.chain.finalized.Number {
			out[i].Skipped = *lane.skipped
		}
	}
	return out
}

// Holds reports whether the Board has payments of the lane with the given owner and nonce key.
func (b *Board) Holds(l tx76.Lane) bool {
	lane, ours := b.rules.LaneOf(l.Owner, l.NonceKey)
	return ours && b.lanes[lane.ID()] != nil
}

// Asks reports whether a payment's lane has an open question. The payment's outcome may be unknown until it is
// answered.
func (b *Board) Asks(id ID) bool {
	rec := b.records[id]
	return rec != nil && b.unresolved(rec.lane) != nil
}

// unresolved returns a payment of the lane whose outcome must be read from the node, or nil. It prefers promised or
// certified payments, then the lowest slot.
func (b *Board) unresolved(lane *laneRecords) *record {
	first, _ := lane.find(lane.nonce)
	if lane.holes > 0 {
		first = 0
	}
	var found *record
	for _, slot := range lane.slots[first:] {
		if slot.use != nil {
			continue
		}
		for _, rec := range slot.records {
			overdue := b.chain.finalized.Time >= rec.tx.env.ValidBefore && lane.readAt.Time < rec.tx.env.ValidBefore
			if !((lane.unread() || lane.holdingWanted) && b.chain.finalized != (Block{}) || overdue || slot.seq < lane.nonce) {
				continue
			}
			if rec.protected() {
				return rec
			}
			if found == nil {
				found = rec
			}
		}
	}
	return found
}

// NoteNonce stores a lane's nonce as read at a finalized block, and returns the lower slots that have payments but no
// outcome yet. The lane is queried again if later blocks may have used it unnoticed.
func (b *Board) NoteNonce(l Lane, nonce uint64, at Block) (missing []uint64) {
	lane := b.lanes[l.ID()]
	if lane == nil {
		return nil
	}
	b.chain.updates++
	b.raiseNonce(lane, nonce)
	lane.finalNonce = max(lane.finalNonce, nonce)
	before := lane.readAt
	if b.chain.following && at.Number >= max(lane.readAt.Number, lane.since, b.chain.since) {
		lane.readAt = at
		b.dropMissed(lane, func(m missedUse) bool { return m.block <= at.Number })
		b.clearSkipped(lane, at)
	}
	missing = lane.withoutOutcome(nonce)
	// The read changes the payments of a lane that was never read before, and payments that have expired since the last
	// read.
	first, _ := lane.find(lane.nonce)
	lane.hasExpired = false
	var lowest *record // the lowest certified payment that has just expired
	for _, s := range lane.slots[first:] {
		for _, rec := range s.records {
			lane.hasExpired = lane.hasExpired || lane.expired(rec.tx)
			if before == (Block{}) || before.Time < rec.tx.env.ValidBefore && rec.tx.env.ValidBefore <= lane.readAt.Time {
				b.markChanged(rec)
				if lowest == nil && rec.certified && lane.expired(rec.tx) {
					lowest = rec
				}
			}
		}
	}
	if lowest != nil {
		b.markSuccessorsChanged(lowest)
	}
	if lane.hasExpired {
		b.retireExpired(lane)
	}
	return missing
}

// Latest returns the newest known block.
func (b *Board) Latest() Block { return b.chain.latest }

// Finalized returns the newest known finalized block.
func (b *Board) Finalized() Block { return b.chain.finalized }

// Outcome returns the chain's outcome for a payment's slot.
func (b *Board) Outcome(id ID) (tx76.Outcome, bool) {
	rec, ok := b.records[id]
	if !ok {
		return tx76.Outcome{}, false
	}
	u := rec.use()
	if u == nil {
		return tx76.Outcome{}, false
	}
	return u.outcome(rec.lane, rec.committee, rec.tx.env.Seq), true
}

// Final reports whether no later block can change the payment's stage: a finalized block has used its slot, or it has
// expired with the slot unused.
func (b *Board) Final(id ID) bool {
	rec, ok := b.records[id]
	if !ok {
		return false
	}
	if u := rec.use(); u != nil {
		return u.block.Number <= b.chain.finalized.Number
	}
	return rec.lane.expired(rec.tx)
}

// Unread reports whether the state of the payment's slot has yet to be read from the node: its lane was never read, or
// the slot is used and the outcome is unknown.
func (b *Board) Unread(id ID) bool {
	rec, ok := b.records[id]
	if !ok {
		return false
	}
	return rec.use() == nil && (rec.lane.unread() || rec.tx.env.Seq < rec.lane.nonce)
}

// Stage derives a payment's stage from the evidence (section 6).
func (b *Board) Stage(id ID) Stage {
	rec, ok := b.records[id]
	if !ok {
		return StageUnknown
	}
	return b.stage(rec)
}

func (b *Board) stage(rec *record) Stage {
	if u := rec.use(); u != nil {
		return b.stageOf(rec.tx, u)
	}
	switch {
	case b.expiredBy(rec) != nil:
		return StageExpired
	case rec.proved() && b.outlivesEpoch(rec):
		return StageRejected // no honest validator has voted for it
	case rec.proved() && rec.queued:
		return StageQueuedOnchain
	case rec.proved():
		return StageCertified
	case b.refused(rec):
		return StageRejected
	case len(rec.votes) > 0:
		return StageAccepted
	}
	return StageUnknown
}

// stageOf returns the stage of a payment whose slot is used.
func (b *Board) stageOf(tx *Tx, u *slotUse) Stage {
	switch b.evidenceOf(tx, u).Cause {
	case CauseSettled:
		if u.block.Number <= b.chain.finalized.Number {
			return StageFinalized
		}
		return StageIncluded
	case CauseBeforeParent, CauseReverted, CauseOutOfGas:
		return StageFailed
	case CauseUnused:
		return StageExpired
	}
	return StageConflicted
}

// Settles reports whether an outcome is the payment's full effect: status 1, with exactly its Transfer and
// TransferWithMemo events (section 4.7).
func Settles(tx *Tx, o *tx76.Outcome) bool {
	if !o.Success || len(o.Transfers) != 1 || o.Plain != 1 {
		return false
	}
	t := tx.Lane().memoTransfer(o)
	return t != nil && t.Memo == tx.id && t.To == tx.env.Recipient && t.Amount.Eq(&tx.env.Amount)
}

// refused reports whether permanent refusals leave no quorum.
func (b *Board) refused(rec *record) bool {
	if len(rec.rejects) == 0 {
		return false
	}
	c := rec.committee
	left, unread := c.Total(), b.chain.following && b.Unread(rec.tx.id)
	for signer, r := range rec.rejects {
		// A validator that has evicted an executed payment reports its slot as used. The payer must not pay again, even if it
		// has evicted the payment and its promise too.
		mayBeExecuted := (rec.pinned || unread) && r.Code == NonceSeqTooLow
		if _, voted := rec.findVote(signer); !voted && !r.Retryable && !mayBeExecuted && signer < c.Len() {
			left -= c.Weight(signer)
		}
	}
	return left < c.Quorum()
}

// generationOf returns the generation of the payment at an executed position, if that payment is stored.
func (b *Board) generationOf(position, lane common.Hash, seq uint64) (uint64, bool) {
	rec, ok := b.records[position]
	if !ok || rec.tx.lane != lane || rec.tx.env.Seq != seq {
		return 0, false
	}
	return rec.tx.env.Restart, true
}
