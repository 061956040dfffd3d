package fastpay

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/lru"
)

// BoardLimits bounds the evidence on a Board that anybody can create for free. A promised or certified payment is never
// evicted before it is final or has expired.
type BoardLimits struct {
	// Open limits the payments that are neither certified nor promised by this peer. The oldest is evicted first.
	Open int
	// PerSlot limits such payments for one slot. More than one is an equivocation by the payer, and two suffice to
	// prove it.
	PerSlot int
	// Settled limits the final payments that are kept to answer queries. As many expired ones are kept, up to 4,096.
	Settled int
	// StrayVotes limits, for each validator, the votes for payments that have not arrived yet.
	StrayVotes int
	// PayerEvidence limits the proofs of equivocation by payers, which cost nothing to create.
	PayerEvidence int
	// MemberEvidence limits the proofs of equivocation by each validator. One is enough, and evidence against payers or
	// other validators never displaces it.
	MemberEvidence int
}

// DefaultBoardLimits returns limits that suit a small committee. A payment takes about 1.2 KB with four votes, and 40
// bytes for each further vote.
func DefaultBoardLimits() BoardLimits {
	return BoardLimits{
		Open: 65_536, PerSlot: 8, Settled: 65_536, StrayVotes: 8 * MaxBatch,
		PayerEvidence: 1_024, MemberEvidence: 4,
	}
}

// Board stores the verified evidence of one peer: payments, votes, QCs, heads and chain outcomes. Every role derives
// QCs and stages from it. It is not safe for concurrent use. The cost of a call does not depend on the Board's size,
// unless the method says so.
type Board struct {
	rules  *Rules
	limits BoardLimits

	records  map[ID]*record
	lanes    map[common.Hash]*laneRecords
	accounts map[common.Address]*accountRecords
	digests  [Buckets]common.Hash // of payments that are not final, by the first byte of the lane id

	strays   map[strayKey][]vote
	strayLog map[signerKey]*strayLog

	changes  versionIndex          // all records, by last change
	buckets  [Buckets]versionIndex // records that are not final, by arrival
	version  uint64
	indexed  uint64     // the version up to which the accounts list the changes
	open     recordList // evictable, the oldest first
	kept     recordList // promised or certified, and not final
	settled  recordList // final, the oldest first
	retired  recordList // promised or certified, and expired; the oldest first
	remnants RemnantStore
	failures lru.BasicLRU[ID, struct{}] // evicted payments that had failed or expired
	unread   uint64                     // the argument of RetainFrom, or 0

	heads    map[common.Hash][]*Head // by committee, ascending by signer
	evidence map[common.Hash]*Evidence
	payers   []*Evidence       // proofs against payers, the oldest first
	members  map[signerKey]int // proofs against each validator

	evicted     []Gone      // since the last TakeGone
	ownEvidence []*Evidence // since the last TakeProven
	displaced   []*Evidence // since the last TakeDisplaced

	chain   chainRecords
	paths   pathCache
	walks   laneWalks
	spare   visited // see takeVisited
	dropped Dropped

	logging bool
	log     []byte // since the last TakeLog
}

// Dropped counts the items that a Board has refused or evicted because of its limits.
type Dropped struct {
	Payments uint64 // payments without a QC
	Votes    uint64 // stray votes
	Settled  uint64 // final payments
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
		remnants: remnantMap{},
		failures: lru.NewBasicLRU[ID, struct{}](maxFailures),
		retired:  recordList{kind: byAge},
		open:     recordList{kind: byAge},
		kept:     recordList{kind: byAge},
		settled:  recordList{kind: byAge},
		heads:    make(map[common.Hash][]*Head),
		evidence: make(map[common.Hash]*Evidence),
		members:  make(map[signerKey]int),
		chain:    newChainRecords(),
		paths:    pathCache{awaited: make(map[ID]struct{})},
	}
}

// Rules returns the rules of the Board's network.
func (b *Board) Rules() *Rules { return b.rules }

// AddTx stores a payment. It returns [ErrKnown] if the payment is already stored, and [ErrBusy] if the limits leave no
// room.
func (b *Board) AddTx(tx *Tx) error {
	_, err := b.addTx(tx, false)
	return err
}

// addTx stores a payment. It never refuses one that is certified by its own QC or by a successor's.
func (b *Board) addTx(tx *Tx, certified bool) (*record, error) {
	if rec, ok := b.records[tx.id]; ok {
		return rec, ErrKnown
	}
	inherits := b.precedesCertified(tx)
	if !certified && !inherits && !b.makeRoom(tx) {
		b.dropped.Payments++
		return nil, ErrBusy
	}
	committee, _ := b.rules.Committee(tx.env.CommitteeID) // a verified payment has a known committee
	lane := b.lane(tx)                                    // after makeRoom, which can drop the lane
	rec := &record{tx: tx, committee: committee, lane: lane, payer: b.account(tx.env.Sender), payee: b.account(tx.env.Recipient)}
	b.records[tx.id] = rec
	slot := lane.ensureSlot(tx.env.Seq)
	used := slot.use
	if len(slot.records) > 0 {
		rec.contested, slot.records[0].contested = true, true
	}
	slot.records = append(slot.records, rec)
	rec.payee.received.push(rec)
	b.toggleDigest(rec)
	b.open.push(rec)
	b.markChanged(rec)
	rec.arrival = rec.version
	b.buckets[tx.lane[0]].push(rec.arrival, rec)
	b.paths.arrived(tx.id)
	if b.logging {
		b.log = appendTx(b.log, tx)
	}

	b.convictPayer(rec)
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

// ageList returns the byAge list that a record belongs in.
func (b *Board) ageList(rec *record) *recordList {
	switch {
	case rec.final:
		return &b.settled
	case rec.retired:
		return &b.retired
	case rec.protected():
		return &b.kept
	default:
		return &b.open
	}
}

// protect applies a change that may protect a record, and moves the record to the right list.
func (b *Board) protect(rec *record, change func()) {
	before := b.ageList(rec)
	change()
	if after := b.ageList(rec); after != before {
		before.remove(rec)
		after.push(rec)
	}
}

func (b *Board) remove(rec *record) {
	tx := rec.tx
	b.evicted = append(b.evicted, b.evictionRecord(rec))
	delete(b.records, tx.id)
	b.indexAccounts() // an account is dropped when it lists no payment
	b.changes.remove(rec.version)
	for _, a := range rec.accounts() {
		if a.changes.remove(rec.version); a.changes.len == 0 {
			delete(b.accounts, a.owner)
		}
	}
	if rec.final {
		rec.payee.receivedFinal.remove(rec)
	} else {
		b.unlistOpen(rec)
	}
	lane := rec.lane
	i, _ := lane.find(tx.env.Seq)
	slot := &lane.slots[i]
	slot.records = slices.DeleteFunc(slot.records, func(other *record) bool { return other == rec })
	if len(slot.records) == 0 && tx.env.Seq < lane.nonce {
		if slot.use == nil {
			lane.holes--
		} else if tx.env.Seq+1 < lane.nonce {
			slot.use = nil // no payment refers to this outcome any more
		}
	}
	lane.dropIfEmpty(tx.env.Seq)
	b.ageList(rec).remove(rec)
	b.forgetLane(lane)
}

// unlistOpen removes a record from the indexes of payments that are not final.
func (b *Board) unlistOpen(rec *record) {
	rec.payee.received.remove(rec)
	b.buckets[rec.tx.lane[0]].remove(rec.arrival)
	b.toggleDigest(rec)
	b.removeExpiring(rec)
}

// forgetLane drops a lane if it has no payments, and no outcome that waits for finality.
func (b *Board) forgetLane(lane *laneRecords) {
	for _, slot := range lane.slots {
		if len(slot.records) > 0 || slot.use != nil && slot.use.block.Number > b.chain.finalized.Number {
			return
		}
	}
	if b.lanes[lane.id] == lane {
		delete(b.lanes, lane.id)
	}
	delete(b.chain.toQuery, lane)
}

func (b *Board) lane(tx *Tx) *laneRecords {
	lane, ok := b.lanes[tx.lane]
	if !ok {
		lane = &laneRecords{lane: tx.Lane(), id: tx.lane, since: b.chain.finalized.Number, skipped: b.chain.skipped}
		b.lanes[tx.lane] = lane
		unmatched := b.chain.unmatched[tx.lane]
		delete(b.chain.unmatched, tx.lane)
		for _, o := range unmatched {
			b.NoteOutcome(o)
		}
	}
	return lane
}

// Pin protects a payment that this peer has promised from eviction, and stores it if necessary.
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

// MarkQueued records that this peer has submitted the payment to its chain node.
func (b *Board) MarkQueued(id ID) {
	if rec, ok := b.records[id]; ok && !rec.queued {
		rec.queued = true
		b.markChanged(rec)
	}
}

// NoteReject records a refusal that a validator sent over an authenticated stream. A refusal is not evidence: a payment
// becomes REJECTED only if permanent refusals leave no quorum.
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

// Rejects returns the validators' refusals of a payment, by signer index. Do not modify.
func (b *Board) Rejects(id ID) map[int]Reject {
	if rec, ok := b.records[id]; ok {
		return rec.rejects
	}
	return nil
}

// Version returns the number of the last change. It increases with every change.
func (b *Board) Version() uint64 { return b.version }

// LaneFrom returns up to max payments of a lane from slot seq on, ordered by slot.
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

// Live calls visit for every payment whose slot no finalized block has used, until visit returns false. Promised and
// certified payments come first, and each group starts with its oldest.
func (b *Board) Live(visit func(Item) bool) {
	more := true
	for _, list := range []*recordList{&b.kept, &b.retired, &b.open} {
		list.each(func(rec *record) bool {
			more = more && visit(Item{b, rec})
			return more
		})
	}
}

// Buckets is the number of digests that anti-entropy compares (section 3).
const Buckets = 256

// Digests returns a checksum for each bucket, where a payment's bucket is the first byte of its lane id. It covers the
// payments that are not final, and whether they have a QC. Peers with equal digests have the same payments, unless a
// payer has crafted payments that cancel out.
func (b *Board) Digests() [Buckets]common.Hash { return b.digests }

// toggleDigest adds a payment in its current state to its bucket's digest, or removes it.
func (b *Board) toggleDigest(rec *record) {
	d := &b.digests[rec.tx.lane[0]]
	for i, x := range rec.tx.id {
		d[i] ^= x
	}
	if rec.proved() {
		b.toggleProof(rec)
	}
}

// toggleProof does the same for only the payment's QC.
func (b *Board) toggleProof(rec *record) {
	d := &b.digests[rec.tx.lane[0]]
	for i, x := range rec.tx.id[16:] {
		d[i] ^= x
	}
}

// Full reports whether another final payment would evict one.
func (b *Board) Full() bool { return b.settled.len >= b.limits.Settled }

// Len returns the number of stored payments.
func (b *Board) Len() int { return len(b.records) }

// Dropped returns the counts of refused and evicted items.
func (b *Board) Dropped() Dropped { return b.dropped }
