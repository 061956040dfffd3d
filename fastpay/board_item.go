package fastpay

import (
	"slices"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// Item gives access to a Board's record of one payment without copies or lookups. It is valid only while the caller has
// exclusive access to the Board.
type Item struct {
	board *Board
	rec   *record
}

// Item returns the record of a payment.
func (b *Board) Item(id ID) (Item, bool) {
	rec, ok := b.records[id]
	return Item{b, rec}, ok
}

// Changes calls visit with every payment that has changed after a version, the earliest
// change first. visit must not change the Board.
func (b *Board) Changes(version uint64, visit func(Item)) {
	b.ChangesUntil(version, func(i Item) bool { visit(i); return true })
}

// ChangesUntil is like [Board.Changes], but stops when visit returns false.
func (b *Board) ChangesUntil(version uint64, visit func(Item) bool) {
	for _, e := range b.changes.after(version) {
		if e.rec != nil && !visit(Item{b, e.rec}) {
			return
		}
	}
}

// ID returns the payment's id.
func (i Item) ID() ID { return i.rec.tx.id }

// Tx returns the payment.
func (i Item) Tx() *Tx { return i.rec.tx }

// Version returns the Board's version at the payment's last change.
func (i Item) Version() uint64 { return i.rec.version }

// Stage returns the payment's stage.
func (i Item) Stage() Stage { return i.board.stage(i.rec) }

// Proved reports whether the stored votes form a QC.
func (i Item) Proved() bool { return i.rec.proved() }

// EncodeQC returns the canonical bytes of [Board.QC] without building that value, or nil if the payment has no QC.
func (i Item) EncodeQC() []byte {
	if !i.rec.proved() {
		return nil
	}
	const usualVotes = 8 // more of them leave the stack
	votes, _ := leastQuorum(i.rec.committee, append(make([]vote, 0, usualVotes), i.rec.votes...), func(v vote) int { return int(v.signer) })
	certificates := make([]byte, 0, usualVotes*maxCertificate)
	for _, v := range votes {
		certificates = v.appendCertificate(certificates)
	}
	return append(startQC(nil, i.rec.tx, len(certificates)), certificates...)
}

// Final reports whether a finalized block has used the payment's slot.
func (i Item) Final() bool { return i.rec.final }

// Committee returns the payment's committee.
func (i Item) Committee() *Committee { return i.rec.committee }

// Promised reports whether this peer has promised the payment, even if the Ledger has since dropped the promise.
func (i Item) Promised() bool { return i.rec.pinned }

// Voted reports whether a validator's vote is stored.
func (i Item) Voted(signer int) bool { _, voted := i.rec.findVote(signer); return voted }

// Votes returns the number of stored votes.
func (i Item) Votes() int { return len(i.rec.votes) }

// Voter returns the signer index of the n-th stored vote. Indexes ascend with n.
func (i Item) Voter(n int) int { return int(i.rec.votes[n].signer) }

// Rejects returns the validators' refusals, by signer index. Do not modify.
func (i Item) Rejects() map[int]Reject { return i.rec.rejects }

// Landed returns the block that used the payment's slot, if any.
func (i Item) Landed() (at Block, used bool) {
	u := i.rec.use()
	if u == nil {
		return Block{}, false
	}
	return *u.block, true
}

// Below returns the number of pending slots before the payment in its lane. alone is false if the payment itself cites
// parents; its predecessors are not examined.
func (i Item) Below() (n int, alone bool) {
	return int(i.rec.tx.env.Seq - min(i.rec.tx.env.Seq, i.rec.lane.nonce)), len(i.rec.tx.env.Parents) == 0
}

// Outcome returns the chain's outcome for the payment's slot.
func (i Item) Outcome() (tx76.Outcome, bool) { return i.board.Outcome(i.rec.tx.id) }

// Note returns the value set by [Item.SetNote], or nil.
func (i Item) Note() any { return i.rec.note }

// SetNote attaches a value to the payment. The value is evicted with it.
func (i Item) SetNote(note any) { i.rec.note = note }

// DeferCertificates returns a function that builds the certificates of the payment's current votes, which is costly. The
// function does not use the Board. It also returns the number of leaves in the Merkle trees that it had to build; a batch
// keeps its tree until the next garbage collection.
func (i Item) DeferCertificates() func() (_ []*Certificate, leaves int) {
	votes := slices.Clone(i.rec.votes)
	return func() (_ []*Certificate, leaves int) {
		for _, v := range votes {
			leaves += v.from.treeCost()
		}
		return (&record{votes: votes}).certificates(), leaves
	}
}
