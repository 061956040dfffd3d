package fastpay

import (
	"slices"
	"sort"

	"github.com/ethereum/go-ethereum/common"
)

// record holds everything that is known about one payment.
type record struct {
	tx        *Tx
	committee *Committee
	lane      *laneRecords
	payer     *accountRecords
	payee     *accountRecords
	votes     []vote // ascending by signer
	weight    uint64
	rejects   map[int]Reject
	promise   *Promise // this peer's own, or nil

	certified bool // it has a QC, or a descendant in its generation has one
	shared    bool // see [Board.Shared]
	pinned    bool // promised by this peer
	queued    bool // submitted to this peer's chain node
	final     bool // a finalized block has used its slot
	retired   bool // it has expired and may be evicted
	awaited   bool // a cached path state waits for its QC or promise
	contested bool // its slot has had another payment
	uncited   bool // neither it nor an earlier payment of its generation cites a credit; false if that is unknown
	funded    bool // the payer's balance was shown to cover it although its closure has unresolved citations

	deadline *deadline // cached; nil until it was needed, and once final
	blocked  revision  // the revision at which its closure was last found incomplete

	note    any    // see Item.SetNote
	version uint64 // of the last change
	indexed uint64 // the version at which its accounts list it, or 0
	arrival uint64 // its first version
	links   [linkKinds]link
	path    *pathState // cached; nil until it was needed, and once final
	citers  *citers    // cached like path
}

// protected reports whether the payment must be kept until it is final.
func (r *record) protected() bool { return r.pinned || r.certified }

// proved reports whether the stored votes form a quorum.
func (r *record) proved() bool { return r.weight >= r.committee.Quorum() }

// contenders returns the payments of the record's slot, or nil if it has always been the only one.
func (r *record) contenders() []*record {
	if !r.contested {
		return nil
	}
	return r.lane.at(r.tx.env.Seq)
}

// vote is one validator's vote for a payment, with the message that carried it.
type vote struct {
	signer int32
	index  int32 // in the ballot
	from   ballot
}

func newVote(signer, index int, from ballot) vote { return vote{int32(signer), int32(index), from} }

// ballot is a message that carries votes: a [Batch], an [Excerpt] or a [Certificate].
type ballot interface {
	certificate(index int) *Certificate
	// treeCost returns the number of leaves of the Merkle tree that the next certificate requires, or 0 if none has to be built.
	treeCost() int
}

func (b *Batch) certificate(index int) *Certificate   { return b.Certificate(index) }
func (x *Excerpt) certificate(index int) *Certificate { return x.Certificate(index) }
func (c *Certificate) certificate(int) *Certificate   { return c }

func (b *Batch) treeCost() int     { return b.tree.unlessCached(len(b.ids)) }
func (x *Excerpt) treeCost() int   { return x.tree.unlessCached(len(x.ids) + len(x.proof)) }
func (*Certificate) treeCost() int { return 0 }

// appendCertificate appends the encoding of the vote's certificate, without allocating one.
func (v vote) appendCertificate(dst []byte) []byte {
	var path [maxLevels]common.Hash
	var body certificateBody
	switch from := v.from.(type) {
	case *Batch:
		body = from.body(int(v.index), path[:0])
	case *Excerpt:
		body = from.body(int(v.index), path[:0])
	case *Certificate:
		body = from.body
	}
	return body.appendTo(dst)
}

func (r *record) vote(signer int) (vote, bool) {
	i, held := r.findVote(signer)
	if !held {
		return vote{}, false
	}
	return r.votes[i], true
}

func (r *record) findVote(signer int) (int, bool) {
	return slices.BinarySearchFunc(r.votes, signer, func(v vote, signer int) int { return int(v.signer) - signer })
}

// The kinds of lists that a record is in. A record has one pair of links for each kind, so the lists allocate nothing.
const (
	byAge    = iota // open, kept, retired or settled ones, the oldest first
	byPayee         // payments of one payee
	byExpiry        // payments that are not final, by valid_before
	linkKinds
)

type link struct{ prev, next *record }

// recordList is an intrusive doubly linked list of records.
type recordList struct {
	kind        int
	first, last *record
	len         int
}

func (l *recordList) push(r *record) {
	r.links[l.kind] = link{prev: l.last}
	if l.last == nil {
		l.first = r
	} else {
		l.last.links[l.kind].next = r
	}
	l.last = r
	l.len++
}

func (l *recordList) remove(r *record) {
	at := r.links[l.kind]
	if at.prev == nil {
		l.first = at.next
	} else {
		at.prev.links[l.kind].next = at.next
	}
	if at.next == nil {
		l.last = at.prev
	} else {
		at.next.links[l.kind].prev = at.prev
	}
	r.links[l.kind] = link{}
	l.len--
}

// each calls visit for every record, the oldest first, until visit returns false.
func (l *recordList) each(visit func(*record) bool) {
	for r := l.first; r != nil; {
		next := r.links[l.kind].next
		if !visit(r) {
			return
		}
		r = next
	}
}

// accountRecords holds the payments of one account.
type accountRecords struct {
	owner   common.Address
	changes versionIndex // payments from and to the account
	// Incoming payments move from received to receivedFinal when they become final. Both lists are byPayee.
	received, receivedFinal recordList
}

// account returns the records of an account, and creates them if necessary.
func (b *Board) account(owner common.Address) *accountRecords {
	a := b.accounts[owner]
	if a == nil {
		a = &accountRecords{owner: owner, received: recordList{kind: byPayee}, receivedFinal: recordList{kind: byPayee}}
		b.accounts[owner] = a
	}
	return a
}

// laneRecords holds everything that is known about one lane.
type laneRecords struct {
	lane       Lane
	id         common.Hash
	slots      []slot      // ascending; each has payments or an outcome
	nonce      uint64      // as last read or seen
	finalNonce uint64      // a lower bound for the nonce at the finalized block
	readAt     Block       // the block at which nonce was last read; zero if it was never read, or only too early
	since      uint64      // the finalized block when the first payment arrived; later outcomes are recorded
	holes      int         // slots below nonce with payments whose outcome is not known
	hasExpired bool        // a payment had expired unexecuted by readAt
	missed     []missedUse // after readAt
	skipped    *Block      // the newest block that may have used the lane unnoticed, or nil
	carried    []carriedCitation
	view       laneView
	remnant    *Remnant // nil until it was needed

	promisedFrom uint64 // no lower slot has a promise

	holding       *holding // nil until the node has reported it
	holdingWanted bool     // a closure needs a newer one
}

// carriedCitation is a credit that an executed payment cites. Later payments of the lane may need its money, which was
// not in the balance when the validators voted.
type carriedCitation struct {
	cited ID
	by    *record
}

type slot struct {
	seq     uint64
	records []*record
	use     *slotUse // nil until a block has used it
}

// find returns the index of a slot in l.slots, or the index at which to insert it.
func (l *laneRecords) find(seq uint64) (int, bool) {
	n := len(l.slots)
	if n == 0 || seq > l.slots[n-1].seq {
		return n, false
	}
	if i := n - 1 - int(min(l.slots[n-1].seq-seq, uint64(n-1))); l.slots[i].seq == seq {
		return i, true // the common case: there are no gaps
	}
	i := sort.Search(n, func(i int) bool { return l.slots[i].seq >= seq })
	return i, l.slots[i].seq == seq
}

// at returns the payments of a slot.
func (l *laneRecords) at(seq uint64) []*record {
	if i, ok := l.find(seq); ok {
		return l.slots[i].records
	}
	return nil
}

// use returns the outcome of a slot, or nil if none is known.
func (l *laneRecords) use(seq uint64) *slotUse {
	if seq >= l.nonce {
		return nil // an outcome raises the nonce
	}
	if i, ok := l.find(seq); ok {
		return l.slots[i].use
	}
	return nil
}

func (l *laneRecords) ensureSlot(seq uint64) *slot {
	i, ok := l.find(seq)
	if !ok {
		l.slots = slices.Insert(l.slots, i, slot{seq: seq})
	}
	return &l.slots[i]
}

func (l *laneRecords) dropIfEmpty(seq uint64) {
	i, ok := l.find(seq)
	if !ok || len(l.slots[i].records) > 0 || l.slots[i].use != nil {
		return
	}
	if i == 0 {
		l.slots[0] = slot{}
		l.slots = l.slots[1:]
		return
	}
	l.slots = slices.Delete(l.slots, i, i+1)
}

// predecessor returns the stored payment that rec names as prev, if it is in the previous slot and has the same
// generation and committee.
func (l *laneRecords) predecessor(rec *record) *record {
	if rec.tx.env.Seq == 0 {
		return nil
	}
	for _, p := range l.at(rec.tx.env.Seq - 1) {
		if p.tx.id == rec.tx.env.Prev {
			if p.tx.env.Restart != rec.tx.env.Restart || p.committee != rec.committee {
				return nil
			}
			return p
		}
	}
	return nil
}
