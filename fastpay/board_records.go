package fastpay

import (
	"slices"
	"sort"

	"github.com/ethereum/go-ethereum/common"
)

// record is all that is known of one payment.
type record struct {
	tx        *Tx
	committee *Committee
	lane      *laneRecords
	votes     []vote // ascending by signer
	weight    uint64
	rejects   map[int]Reject
	promise   *Promise // this peer's own; nil if it has made none

	certified bool // a QC is held, or one of a descendant in its generation
	pinned    bool // promised by this peer
	queued    bool // handed to this peer's node
	final     bool // a finalized block has used its slot
	awaited   bool // a standing depends on what becomes of it
	funded    bool // the payer's balance was shown to cover it without its unresolved citations

	deadline *deadline // cached; nil until it was needed, and once final
	blocked  revision  // at which its closure was last found incomplete

	note    any    // the owner's
	version uint64 // of the last change
	links   [linkKinds]link
	path    *pathState // nil until it was needed, and once final
	citers  citers
}

// protected reports whether the payment must be kept until it is final.
func (r *record) protected() bool { return r.pinned || r.certified }

// proved reports whether the votes held are a quorum's.
func (r *record) proved() bool { return r.weight >= r.committee.Quorum() }

// vote is one member's vote for a payment, and where it came from.
type vote struct {
	signer int32
	index  int32 // in the ballot
	from   ballot
}

func newVote(signer, index int, from ballot) vote { return vote{int32(signer), int32(index), from} }

// ballot is what votes come in: a [Batch], an [Excerpt] or a [Certificate].
type ballot interface {
	// certificate returns the portable vote at a place.
	certificate(index int) *Certificate
}

func (b *Batch) certificate(index int) *Certificate   { return b.Certificate(index) }
func (x *Excerpt) certificate(index int) *Certificate { return x.Certificate(index) }
func (c *Certificate) certificate(int) *Certificate   { return c }

// vote returns a member's vote.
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

// The lists that a record stands in. Each is of one kind, so that a record needs one pair
// of links for each kind and no element of its own.
const (
	byChange = iota // all payments, by their last change
	byAge           // open, kept or settled ones, the oldest first
	byPayer         // those of one payer
	byPayee         // those of one payee
	byExpiry        // undecided ones, by valid_before
	linkKinds
)

type link struct{ prev, next *record }

// recordList is a list of records by one of their links.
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

// each calls visit with every record, the oldest first, until it wants no more.
func (l *recordList) each(visit func(*record) bool) {
	for r := l.first; r != nil; {
		next := r.links[l.kind].next
		if !visit(r) {
			return
		}
		r = next
	}
}

// accountRecords are the payments of one account.
type accountRecords struct {
	sent recordList // byPayer
	// received are those that are not final yet, past the others; both byPayee.
	received, receivedFinal recordList
}

// account returns the records of an account, and creates them if necessary.
func (b *Board) account(owner common.Address) *accountRecords {
	a := b.accounts[owner]
	if a == nil {
		a = &accountRecords{sent: recordList{kind: byPayer}, received: recordList{kind: byPayee}, receivedFinal: recordList{kind: byPayee}}
		b.accounts[owner] = a
	}
	return a
}

func (a *accountRecords) len() int { return a.sent.len + a.received.len + a.receivedFinal.len }

// laneRecords is what is known of one lane.
type laneRecords struct {
	lane       Lane
	id         common.Hash
	slots      []slot // ascending; each has payments or an outcome
	nonce      uint64 // as last read or seen
	readAt     Block  // the block at which nonce was last read; zero if never, or too early
	missed     uint64 // the newest block that has used the lane for something that is not known
	since      uint64 // the block that was final when the first payment came: what later ones use is noted
	holes      int    // slots below nonce with payments whose outcome is not known
	hasExpired bool   // a payment has expired unexecuted, as far as readAt tells
	carried    []carriedCitation
	view       laneView

	holding       *holding // nil until the node has reported it
	holdingWanted bool     // a closure needs a newer one
}

// debt is a payment that an executed one of a lane cites: what stands on that one may need
// its money, which the balance did not have when the members decided.
type carriedCitation struct {
	cited ID
	by    *record
}

// slot is one place of a lane.
type slot struct {
	seq     uint64
	records []*record
	use     *slotUse // nil until a block has used it
}

// find returns the place of a slot among the lane's, or where it would be.
func (l *laneRecords) find(seq uint64) (int, bool) {
	n := len(l.slots)
	if n == 0 || seq > l.slots[n-1].seq {
		return n, false
	}
	if i := seq - l.slots[0].seq; seq >= l.slots[0].seq && i < uint64(n) && l.slots[i].seq == seq {
		return int(i), true // as it is where no slot is left out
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

// use returns what the chain made of a slot, nil if nothing is known.
func (l *laneRecords) use(seq uint64) *slotUse {
	if i, ok := l.find(seq); ok {
		return l.slots[i].use
	}
	return nil
}

// open returns a slot to change, which it adds if needed.
func (l *laneRecords) ensureSlot(seq uint64) *slot {
	i, ok := l.find(seq)
	if !ok {
		l.slots = slices.Insert(l.slots, i, slot{seq: seq})
	}
	return &l.slots[i]
}

// tidy drops a slot that holds nothing.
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

// predecessor returns the known payment that rec names as prev, if it stands in
// the slot below, in the same generation and committee.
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
