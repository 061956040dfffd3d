package fastpay

import (
	"slices"
	"sort"

	"github.com/ethereum/go-ethereum/common"
)

// BoardLimits bound what a Board holds of things that anybody can make for
// free. What is promised or certified is never evicted before it is final.
type BoardLimits struct {
	// Open is the number of payments held without a QC and without a promise of
	// this peer. The oldest goes first.
	Open int
	// PerSlot is the number of such payments for one slot: more are a payer's
	// equivocation, of which two are proof.
	PerSlot int
	// Settled is the number of finished payments kept for questions about them.
	Settled int
	// StrayVotes is the number of votes held per member for payments that have
	// not arrived yet.
	StrayVotes int
	// PayerEvidence is the number of payers' convictions held, which cost their
	// makers nothing.
	PayerEvidence int
	// MemberEvidence is the number of convictions held of each member, of which one
	// is enough: neither payers nor other members take their place.
	MemberEvidence int
}

// DefaultBoardLimits are those of a small committee. A payment takes about 1.2 KB with the
// votes of four members, and 40 bytes for each further one.
func DefaultBoardLimits() BoardLimits {
	return BoardLimits{
		Open: 65_536, PerSlot: 8, Settled: 65_536, StrayVotes: 8 * MaxBatch,
		PayerEvidence: 1_024, MemberEvidence: 4,
	}
}

// Board is the verified evidence that one peer holds: payments, votes, QCs,
// heads and what the chain did. Every role derives QCs and stages from it, in
// this one place. It is not safe for concurrent use: it has one owner. What a call
// costs does not grow with what the Board holds, except where a method says so.
type Board struct {
	rules  *Rules
	limits BoardLimits

	records  map[ID]*record
	lanes    map[common.Hash]*laneRecords
	accounts map[common.Address]*accountRecords
	digests  [Buckets]common.Hash // by the first byte of the lane id, of payments that are not final

	strays   map[strayKey][]vote
	strayLog map[signerKey]*strayLog

	changes recordList // all, by last change
	version uint64
	open    recordList // evictable, the oldest first
	kept    recordList // promised or certified, and not final
	settled recordList // final, the oldest first

	heads    map[signerKey]*Head
	evidence map[common.Hash]*Evidence
	payers   int               // convictions of payers in evidence
	members  map[signerKey]int // convictions of members

	evicted     []Gone      // since TakeGone
	ownEvidence []*Evidence // since TakeProven

	chain   chainRecords
	paths   pathCache
	dropped Dropped

	logging bool
	log     []byte // since TakeLog
}

// Dropped counts what the limits made a Board refuse or evict since it was made.
type Dropped struct {
	Payments uint64 // evicted or refused without a QC
	Votes    uint64 // stray votes
	Settled  uint64 // finished payments
}

// NewBoard returns an empty Board.
func NewBoard(rules *Rules, limits BoardLimits) *Board {
	return &Board{
		rules: rules, limits: limits,
		records:  make(map[ID]*record),
		lanes:    make(map[common.Hash]*laneRecords),
		accounts: make(map[common.Address]*accountRecords),
		strays:   make(map[strayKey][]vote),
		strayLog: make(map[signerKey]*strayLog),
		changes:  recordList{kind: byChange},
		open:     recordList{kind: byAge},
		kept:     recordList{kind: byAge},
		settled:  recordList{kind: byAge},
		heads:    make(map[signerKey]*Head),
		evidence: make(map[common.Hash]*Evidence),
		members:  make(map[signerKey]int),
		chain:    newChainRecords(),
		paths:    pathCache{awaited: make(map[ID]struct{})},
	}
}

// Rules are the rules of the Board's network.
func (b *Board) Rules() *Rules { return b.rules }

// AddTx stores a payment. It returns [ErrKnown] if it is held, [ErrBusy] if the
// limits leave no room.
func (b *Board) AddTx(tx *Tx) error {
	_, err := b.addTx(tx, false)
	return err
}

// addTx stores a payment. One that is certified, by its own QC or by a successor's, is never refused.
func (b *Board) addTx(tx *Tx, certified bool) (*record, error) {
	if rec, ok := b.records[tx.id]; ok {
		return rec, ErrKnown
	}
	inherits := b.precedesCertified(tx)
	if !certified && !inherits && !b.makeRoom(tx) {
		b.dropped.Payments++
		return nil, ErrBusy
	}
	committee, _ := b.rules.Committee(tx.env.CommitteeID) // a payment of another is not taken
	lane := b.lane(tx)                                    // only now: making room can forget a lane
	rec := &record{tx: tx, committee: committee, lane: lane}
	b.records[tx.id] = rec
	slot := lane.ensureSlot(tx.env.Seq)
	others, used := slot.records, slot.use
	slot.records = append(slot.records, rec)
	b.account(tx.env.Sender).sent.push(rec)
	b.account(tx.env.Recipient).received.push(rec)
	b.toggleDigest(rec)
	b.open.push(rec)
	b.markChanged(rec)
	b.paths.arrived(tx.id)
	if b.logging {
		b.log = appendEntry(b.log, entryTx, tx.Encode())
	}

	for _, other := range others {
		if e, err := NewPayerEvidence(other.tx, tx); err == nil {
			b.addOwnEvidence(e)
		}
	}
	if strays, ok := b.strays[strayKey{tx.env.CommitteeID, tx.id}]; ok {
		delete(b.strays, strayKey{tx.env.CommitteeID, tx.id})
		for _, v := range strays {
			b.addVote(rec, v)
		}
	}
	if inherits {
		b.certify(rec)
	}
	b.reconcile(rec, used)
	return rec, nil
}

// makeRoom evicts the oldest unprotected payment if the Board is full. It
// reports false if there is no room in the payment's slot.
func (b *Board) makeRoom(tx *Tx) bool {
	open := 0
	if lane, ok := b.lanes[tx.lane]; ok {
		for _, rec := range lane.at(tx.env.Seq) {
			if !rec.protected() {
				open++
			}
		}
	}
	if open >= b.limits.PerSlot {
		return false
	}
	for b.open.len > 0 && b.open.len >= b.limits.Open {
		b.remove(b.open.first)
		b.dropped.Payments++
	}
	return true
}

// age is the list of a record by age.
func (b *Board) ageList(rec *record) *recordList {
	switch {
	case rec.final:
		return &b.settled
	case rec.protected():
		return &b.kept
	default:
		return &b.open
	}
}

// protect makes a change after which a record may be protected.
func (b *Board) protect(rec *record, change func()) {
	before := b.ageList(rec)
	change()
	if after := b.ageList(rec); after != before {
		before.remove(rec)
		after.push(rec)
	}
}

// remove forgets a payment.
func (b *Board) remove(rec *record) {
	tx := rec.tx
	b.evicted = append(b.evicted, b.evictionRecord(rec))
	delete(b.records, tx.id)
	payer, payee := b.accounts[tx.env.Sender], b.accounts[tx.env.Recipient]
	payer.sent.remove(rec)
	if rec.final {
		payee.receivedFinal.remove(rec)
	} else {
		payee.received.remove(rec)
		b.toggleDigest(rec)
		b.removeExpiring(rec)
	}
	for account, recs := range map[common.Address]*accountRecords{tx.env.Sender: payer, tx.env.Recipient: payee} {
		if recs.len() == 0 {
			delete(b.accounts, account)
		}
	}
	lane := rec.lane
	i, _ := lane.find(tx.env.Seq)
	slot := &lane.slots[i]
	slot.records = slices.DeleteFunc(slot.records, func(other *record) bool { return other == rec })
	if len(slot.records) == 0 && tx.env.Seq < lane.nonce {
		if slot.use == nil {
			lane.holes--
		} else if tx.env.Seq+1 < lane.nonce {
			slot.use = nil // nobody asks about it any more
		}
	}
	lane.dropIfEmpty(tx.env.Seq)
	b.changes.remove(rec)
	b.ageList(rec).remove(rec)
	b.forgetLane(lane)
}

// forgetLane drops a lane without payments.
func (b *Board) forgetLane(lane *laneRecords) {
	for _, slot := range lane.slots {
		if len(slot.records) > 0 {
			return
		}
	}
	delete(b.lanes, lane.id)
	delete(b.chain.toQuery, lane)
}

func (b *Board) lane(tx *Tx) *laneRecords {
	lane, ok := b.lanes[tx.lane]
	if !ok {
		lane = &laneRecords{lane: tx.Lane(), id: tx.lane, since: b.chain.finalized.Number}
		b.lanes[tx.lane] = lane
		unmatched := b.chain.unmatched[tx.lane]
		delete(b.chain.unmatched, tx.lane)
		for _, o := range unmatched {
			b.NoteOutcome(o)
		}
	}
	return lane
}

// bump gives a record the newest version.
func (b *Board) markChanged(rec *record) {
	b.version++
	if rec.version != 0 {
		if b.changes.last == rec {
			rec.version = b.version
			return
		}
		b.changes.remove(rec)
	}
	rec.version = b.version
	b.changes.push(rec)
}

// Pin protects a payment that this peer has promised, and stores it if needed.
func (b *Board) Pin(tx *Tx) {
	rec, _ := b.addTx(tx, true)
	b.pin(rec)
}

func (b *Board) pin(rec *record) {
	if !rec.pinned {
		b.protect(rec, func() { rec.pinned = true })
		b.noteProtected(rec)
	}
}

// MarkQueued notes that this peer handed the payment to its node.
func (b *Board) MarkQueued(id ID) {
	if rec, ok := b.records[id]; ok && !rec.queued {
		rec.queued = true
		b.markChanged(rec)
	}
}

// NoteReject notes what a member answered over an authenticated stream. It is a
// claim, not evidence: only refusals for good by so many members that no quorum
// is left make a payment REJECTED.
func (b *Board) NoteReject(id ID, signer int, r Reject) {
	rec, ok := b.records[id]
	if !ok {
		return
	}
	if rec.rejects == nil {
		rec.rejects = make(map[int]Reject)
	}
	if rec.rejects[signer] != r {
		rec.rejects[signer] = r
		b.markChanged(rec)
	}
}

// Tx returns a payment.
func (b *Board) Tx(id ID) (*Tx, bool) {
	rec, ok := b.records[id]
	if !ok {
		return nil, false
	}
	return rec.tx, true
}

// Rejects returns the members' refusals of a payment, by signer. Do not modify.
func (b *Board) Rejects(id ID) map[int]Reject {
	if rec, ok := b.records[id]; ok {
		return rec.rejects
	}
	return nil
}

// Version is the number of the last change. It rises with each.
func (b *Board) Version() uint64 { return b.version }

// Since returns up to max payments that changed after a version, the earliest
// change first, and the version up to which the answer is complete. It costs as much as
// there are such changes.
func (b *Board) Since(version uint64, max int) (ids []ID, upTo uint64) {
	rec, n := b.changedAfter(version)
	if n == 0 {
		return nil, b.version
	}
	upTo, ids = version, make([]ID, 0, min(n, max))
	for ; rec != nil; rec = rec.links[byChange].next {
		if len(ids) == max {
			return ids, upTo
		}
		ids, upTo = append(ids, rec.tx.id), rec.version
	}
	return ids, b.version
}

// changedAfter returns the first record that changed after a version, and the number of such records.
func (b *Board) changedAfter(version uint64) (first *record, n int) {
	for rec := b.changes.last; rec != nil && rec.version > version; rec = rec.links[byChange].prev {
		first, n = rec, n+1
	}
	return first, n
}

// LaneFrom returns the payments of a lane at slots from seq on, by slot.
func (b *Board) LaneFrom(laneID common.Hash, seq uint64, max int) []ID {
	lane, ok := b.lanes[laneID]
	if !ok {
		return nil
	}
	var ids []ID
	first, _ := lane.find(seq)
	for _, slot := range lane.slots[first:] {
		for _, rec := range slot.records {
			if len(ids) == max {
				return ids
			}
			ids = append(ids, rec.tx.id)
		}
	}
	return ids
}

// Account returns the newest payments from or to an account, the latest change
// first. It costs as much as the account has payments.
func (b *Board) Account(account common.Address, max int) []ID {
	a := b.accounts[account]
	if a == nil {
		return nil
	}
	recs := make([]*record, 0, a.len())
	for _, list := range []*recordList{&a.sent, &a.received, &a.receivedFinal} {
		list.each(func(rec *record) bool { recs = append(recs, rec); return true })
	}
	sort.Slice(recs, func(i, j int) bool { return recs[i].version > recs[j].version })
	recs = recs[:min(len(recs), max)]
	ids := make([]ID, len(recs))
	for i, rec := range recs {
		ids[i] = rec.tx.id
	}
	return ids
}

// Newest returns up to max payments, the latest change first.
func (b *Board) Newest(max int) []ID {
	var ids []ID
	for rec := b.changes.last; rec != nil && len(ids) < max; rec = rec.links[byChange].prev {
		ids = append(ids, rec.tx.id)
	}
	return ids
}

// Live calls visit with every payment that no finalized block has decided, the oldest
// first, until it wants no more.
func (b *Board) Live(visit func(Item) bool) {
	more := true
	for _, list := range []*recordList{&b.kept, &b.open} {
		list.each(func(rec *record) bool {
			more = more && visit(Item{b, rec})
			return more
		})
	}
}

// Buckets is the number of digests that anti-entropy compares (section 3).
const Buckets = 256

// Digests returns, per first byte of the lane id, a sum of the payments there that no
// finalized block has decided, and of their QCs. Two peers whose digests agree hold the
// same ones, unless payers have gone out of their way to hide their own payments.
func (b *Board) Digests() [Buckets]common.Hash { return b.digests }

// toggleDigest adds a payment to its bucket's digest as it stands, or takes it out.
func (b *Board) toggleDigest(rec *record) {
	d := &b.digests[rec.tx.lane[0]]
	for i, x := range rec.tx.id {
		d[i] ^= x
	}
	if rec.proved() {
		b.toggleProof(rec)
	}
}

// toggleProof does the same for the QC alone.
func (b *Board) toggleProof(rec *record) {
	d := &b.digests[rec.tx.lane[0]]
	for i, x := range rec.tx.id[16:] {
		d[i] ^= x
	}
}

// Bucket returns the payments whose lane id starts with a byte and that no finalized block
// has decided, by id. It costs as much as there are undecided payments.
func (b *Board) Bucket(bucket byte) []ID {
	var ids []ID
	b.Live(func(i Item) bool {
		if i.rec.tx.lane[0] == bucket {
			ids = append(ids, i.rec.tx.id)
		}
		return true
	})
	slices.SortFunc(ids, ID.Cmp)
	return ids
}

// Full reports whether a further finished payment takes the place of another one.
func (b *Board) Full() bool { return b.settled.len >= b.limits.Settled }

// Len is the number of payments held.
func (b *Board) Len() int { return len(b.records) }

// Dropped returns what the limits cost.
func (b *Board) Dropped() Dropped { return b.dropped }
