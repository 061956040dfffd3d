package fastpay

import "github.com/allegro-p2p/allegro/tempo/tx76"

// Item is what a Board holds of one payment, for its owner to look at while it holds the
// Board: nothing is copied or searched for.
type Item struct {
	board *Board
	rec   *record
}

// Item returns what is held of a payment.
func (b *Board) Item(id ID) (Item, bool) {
	rec, ok := b.records[id]
	return Item{b, rec}, ok
}

// Changes calls visit with every payment that has changed after a version, the earliest
// change first. visit must not change the Board.
func (b *Board) Changes(version uint64, visit func(Item)) {
	b.ChangesUntil(version, func(i Item) bool { visit(i); return true })
}

// ChangesUntil does that until visit wants no more.
func (b *Board) ChangesUntil(version uint64, visit func(Item) bool) {
	rec, _ := b.changedAfter(version)
	for rec != nil && visit(Item{b, rec}) {
		rec = rec.links[byChange].next
	}
}

// ID is the payment's.
func (i Item) ID() ID { return i.rec.tx.id }

// Tx is the payment.
func (i Item) Tx() *Tx { return i.rec.tx }

// Version is that of the payment's last change.
func (i Item) Version() uint64 { return i.rec.version }

// Stage is how far it has come.
func (i Item) Stage() Stage { return i.board.stage(i.rec) }

// Proved reports whether a QC is held, or the votes that make one.
func (i Item) Proved() bool { return i.rec.proved() }

// Final reports whether a finalized block has used the payment's slot.
func (i Item) Final() bool { return i.rec.final }

// Committee is the one that the payment is for.
func (i Item) Committee() *Committee { return i.rec.committee }

// Promised reports whether this peer has promised the payment, also if no rule asks for it
// any more.
func (i Item) Promised() bool { return i.rec.pinned }

// Voted reports whether a member's vote is held.
func (i Item) Voted(signer int) bool { _, voted := i.rec.findVote(signer); return voted }

// Votes is the number of members whose votes are held.
func (i Item) Votes() int { return len(i.rec.votes) }

// Voter returns the signer index of the n-th of them, ascending.
func (i Item) Voter(n int) int { return int(i.rec.votes[n].signer) }

// Rejects are the members' refusals, by signer. Do not modify.
func (i Item) Rejects() map[int]Reject { return i.rec.rejects }

// Landed returns the block that has used the payment's slot, and how.
func (i Item) Landed() (at Block, used bool) {
	u := i.rec.use()
	if u == nil {
		return Block{}, false
	}
	return *u.block, true
}

// Below returns how many payments of its lane wait for a block below the payment. alone is
// false if it also waits for others, as far as is seen without looking at those below.
func (i Item) Below() (n int, alone bool) {
	return int(i.rec.tx.env.Seq - min(i.rec.tx.env.Seq, i.rec.lane.nonce)), len(i.rec.tx.env.Parents) == 0
}

// Outcome returns what the chain made of the payment's slot.
func (i Item) Outcome() (tx76.Outcome, bool) { return i.board.Outcome(i.rec.tx.id) }

// Note is what the Board's owner has noted with the payment, nil at first. It goes with it.
func (i Item) Note() any { return i.rec.note }

// SetNote notes something with the payment.
func (i Item) SetNote(note any) { i.rec.note = note }
