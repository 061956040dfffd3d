package fastpay

import (
	"maps"
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

type strayKey struct {
	committee common.Hash
	id        ID
}

type signerKey struct {
	committee common.Hash
	signer    int
}

// strayLog records the arrival order of one validator's stray votes: votes for payments that are not stored.
type strayLog struct {
	ids  []ID
	from int // earlier entries were evicted
}

// push adds an id, and returns the oldest one if there are more than limit.
func (l *strayLog) push(id ID, limit int) (oldest ID, full bool) {
	if full = len(l.ids)-l.from >= limit; full {
		oldest = l.ids[l.from]
		l.from++
	}
	if l.from > len(l.ids)/2 && l.from > 64 {
		l.ids = append(l.ids[:0], l.ids[l.from:]...)
		l.from = 0
	}
	l.ids = append(l.ids, id)
	return oldest, full
}

// AddBatch stores a validator's votes, including those for unknown payments. It returns [ErrKnown] if none is new.
func (b *Board) AddBatch(batch *Batch) error {
	return b.addBallot(batch, batch.committee, batch.signer, batch.ids)
}

// AddExcerpt stores the votes in an excerpt of a batch. It returns [ErrKnown] if none is new.
func (b *Board) AddExcerpt(x *Excerpt) error { return b.addBallot(x, x.committee, x.signer, x.ids) }

// AddCertificate stores a portable vote. It returns [ErrKnown] if that validator's vote is already stored.
func (b *Board) AddCertificate(c *Certificate) error {
	return b.addBallot(c, c.committee, c.Signer(), []ID{c.id})
}

func (b *Board) addBallot(from ballot, committee *Committee, signer int, ids []ID) error {
	// Few of the records are in the CPU's cache. In a loop of their own, the lookups wait for memory at the same time.
	// Storing a vote neither adds nor evicts a record, so the results remain valid.
	const usualVotes = 256 // more of them leave the stack
	records := make([]*record, 0, usualVotes)
	for _, id := range ids {
		records = append(records, b.records[id])
	}
	fresh := false
	for i, rec := range records {
		if v := newVote(signer, i, from); rec == nil {
			fresh = b.storeStray(strayKey{committee.id, ids[i]}, v) || fresh
		} else {
			fresh = b.storeVote(rec, committee, v) || fresh
		}
	}
	if !fresh {
		return ErrKnown
	}
	b.logBallot(from)
	return nil
}

// storeVote stores a vote with its payment, and reports whether it is new. A vote in a full batch replaces the same vote in
// another form, because proofs of equivocation need batches.
func (b *Board) storeVote(rec *record, committee *Committee, v vote) bool {
	if rec.committee != committee && rec.tx.env.CommitteeID != committee.id {
		return false // a vote of another committee does not count
	}
	if had, voted := rec.vote(int(v.signer)); voted && !v.better(had) {
		return false
	}
	b.addVote(rec, v)
	return true
}

// better reports whether v proves more than the stored vote of the same validator.
func (v vote) better(held vote) bool {
	_, batch := v.from.(*Batch)
	_, had := held.from.(*Batch)
	return batch && !had
}

func (b *Board) storeStray(key strayKey, v vote) bool {
	strays := b.strays[key]
	if i := slices.IndexFunc(strays, func(s vote) bool { return s.signer == v.signer }); i >= 0 {
		if !v.better(strays[i]) {
			return false
		}
		strays[i] = v
		return true
	}
	from := signerKey{key.committee, int(v.signer)}
	log := b.strayLog[from]
	if log == nil {
		log = &strayLog{}
		b.strayLog[from] = log
	}
	if id, full := log.push(key.id, b.limits.StrayVotes); full {
		oldest := strayKey{key.committee, id}
		strays := b.strays[oldest]
		if i := slices.IndexFunc(strays, func(s vote) bool { return s.signer == v.signer }); i >= 0 {
			if strays = slices.Delete(strays, i, i+1); len(strays) == 0 {
				delete(b.strays, oldest)
			} else {
				b.strays[oldest] = strays
			}
			b.dropped.Votes++
		}
	}
	b.strays[key] = append(b.strays[key], v)
	return true
}

// addVote counts a vote for a known payment of the vote's committee.
func (b *Board) addVote(rec *record, v vote) {
	proved := rec.proved()
	if i, held := rec.findVote(int(v.signer)); held {
		rec.votes[i] = v
	} else {
		if n := len(rec.votes); n == cap(rec.votes) {
			// Usually all validators vote, but a few dishonest ones must not reserve room for a large committee.
			rec.votes = slices.Grow(rec.votes, min(rec.committee.Len()-n, 4*max(n, 1)))
		}
		rec.votes = slices.Insert(rec.votes, i, v)
		rec.weight += rec.committee.Weight(int(v.signer))
	}
	b.markChanged(rec)
	if len(rec.votes) == 1 {
		b.convictPayer(rec) // there may have been no room without a vote
	}
	if batch, ok := v.from.(*Batch); ok {
		for _, other := range rec.contenders() {
			if other == rec {
				continue
			}
			ov, _ := other.vote(int(v.signer))
			if of, ok := ov.from.(*Batch); ok {
				if e, err := NewValidatorEvidence(rec.tx, batch, other.tx, of); err == nil {
					b.addOwnEvidence(e)
				}
			}
		}
	}
	if !proved && rec.proved() {
		if !rec.final {
			b.toggleProof(rec)
		}
		b.paths.resolved(rec)
		b.certify(rec)
	}
	if rec.weight == rec.committee.Total() {
		b.share(rec)
	}
}

// AddQC stores a QC with its payment and votes. It returns [ErrKnown] if the payment already has a QC, because no rule
// distinguishes between QCs of one payment.
func (b *Board) AddQC(qc *QC) error {
	known := b.Proved(qc.tx.id)
	rec, _ := b.addTx(qc.tx, true)
	for _, c := range qc.certificates {
		if _, held := rec.vote(c.Signer()); !held {
			b.addVote(rec, newVote(c.Signer(), 0, c))
			b.logBallot(c)
		}
	}
	if known {
		return ErrKnown
	}
	return nil
}

// certify marks a payment and its known ancestors in the same generation as certified: at least one honest validator
// checked them before voting for the descendant (section 4.1).
func (b *Board) certify(rec *record) {
	for rec != nil && !rec.certified {
		b.protect(rec, func() { rec.certified = true })
		b.noteProtected(rec)
		b.carryCitations(rec)
		rec = rec.lane.predecessor(rec)
	}
}

// precedesCertified reports whether a certified payment names tx as its predecessor.
func (b *Board) precedesCertified(tx *Tx) bool {
	lane := b.lanes[tx.lane]
	return lane != nil && slices.ContainsFunc(lane.at(tx.env.Seq+1), func(next *record) bool {
		env := &next.tx.env
		return next.certified && env.Prev == tx.id && env.Restart == tx.env.Restart && env.CommitteeID == tx.env.CommitteeID
	})
}

// Proved reports whether the stored votes for a payment form a QC.
func (b *Board) Proved(id ID) bool {
	rec, ok := b.records[id]
	return ok && rec.proved()
}

// QC returns a payment's QC. It is assembled on each call, because storing it would dominate a payment's memory. Use
// [Board.Proved] to test for one.
func (b *Board) QC(id ID) (*QC, bool) {
	rec, ok := b.records[id]
	if !ok || !rec.proved() {
		return nil, false
	}
	return NewQC(rec.committee, rec.tx, rec.certificates()), true
}

func (r *record) certificates() []*Certificate {
	out := make([]*Certificate, len(r.votes))
	for i, v := range r.votes {
		out[i] = v.from.certificate(int(v.index))
	}
	return out
}

// Certificates returns the stored votes for a payment, ordered by signer index.
func (b *Board) Certificates(id ID) []*Certificate {
	rec, ok := b.records[id]
	if !ok {
		return nil
	}
	return rec.certificates()
}

// Voters calls visit with the signer index of each stored vote for a payment, in ascending order.
func (b *Board) Voters(id ID, visit func(signer int)) {
	if rec, ok := b.records[id]; ok {
		for _, v := range rec.votes {
			visit(int(v.signer))
		}
	}
}

// Voted reports whether a validator's vote for a payment is stored.
func (b *Board) Voted(id ID, signer int) bool {
	rec, ok := b.records[id]
	if !ok {
		return false
	}
	_, voted := rec.findVote(signer)
	return voted
}

// Certificate returns a validator's vote for a payment.
func (b *Board) Certificate(id ID, signer int) (*Certificate, bool) {
	rec, ok := b.records[id]
	if !ok {
		return nil, false
	}
	v, ok := rec.vote(signer)
	if !ok {
		return nil, false
	}
	return v.from.certificate(int(v.index)), true
}

// addOwnEvidence stores evidence that this Board has found, if there is room.
func (b *Board) addOwnEvidence(e *Evidence) {
	if b.AddEvidence(e) == nil {
		b.ownEvidence = append(b.ownEvidence, e)
	}
}

// AddEvidence stores a proof of equivocation. It returns [ErrKnown] if the offence is known, and [ErrBusy] if the
// limits allow no more proofs against the offender.
func (b *Board) AddEvidence(e *Evidence) error {
	key := e.Key()
	if _, known := b.evidence[key]; known {
		return ErrKnown
	}
	if signer, member := e.Signer(); member {
		offender := signerKey{e.CommitteeID(), signer}
		if b.members[offender] >= b.limits.MemberEvidence {
			return ErrBusy
		}
		b.members[offender]++
	} else {
		if !b.makeRoomForPayer(e) {
			return ErrBusy
		}
		b.payers = append(b.payers, e)
	}
	b.evidence[key] = e
	return nil
}

// maxProofsPerPayer is one payer's share of the proofs.
const maxProofsPerPayer = 16

// makeRoomForPayer reports whether a proof against a payer can be stored. One that involves a promised or voted payment
// displaces the oldest, so that accounts without money cannot suppress it.
func (b *Board) makeRoomForPayer(e *Evidence) bool {
	one, other := e.Payments()
	funded := func(tx *Tx) bool {
		rec := b.records[tx.id]
		return rec != nil && (rec.protected() || len(rec.votes) > 0)
	}
	full := len(b.payers) >= b.limits.PayerEvidence
	if full && (len(b.payers) == 0 || !funded(one) && !funded(other)) {
		return false
	}
	own := 0
	for _, held := range b.payers {
		if tx, _ := held.Payments(); tx.Sender() == one.Sender() {
			own++
		}
	}
	if full && own < maxProofsPerPayer {
		delete(b.evidence, b.payers[0].Key())
		if len(b.displaced) < maxDisplaced {
			b.displaced = append(b.displaced, b.payers[0])
		}
		b.payers = b.payers[1:]
	}
	return own < maxProofsPerPayer
}

// convictPayer stores the proofs that a payment conflicts with others of its slot.
func (b *Board) convictPayer(rec *record) {
	for _, other := range rec.contenders() {
		if other == rec {
			continue
		}
		if e, err := NewPayerEvidence(other.tx, rec.tx); err == nil {
			b.addOwnEvidence(e)
		}
	}
}

// maxDisplaced bounds the memory of a caller that has no use for [Board.TakeDisplaced].
const maxDisplaced = 1_024

// TakeDisplaced returns the first 1,024 proofs that the Board has dropped since the last call.
func (b *Board) TakeDisplaced() []*Evidence {
	out := b.displaced
	b.displaced = nil
	return out
}

// Evidence returns all proofs of equivocation, ordered by key.
func (b *Board) Evidence() []*Evidence {
	out := make([]*Evidence, 0, len(b.evidence))
	for _, key := range slices.SortedFunc(maps.Keys(b.evidence), common.Hash.Cmp) {
		out = append(out, b.evidence[key])
	}
	return out
}

// TakeProven returns the evidence that the Board itself has found since the last call. The caller publishes it.
func (b *Board) TakeProven() []*Evidence {
	out := b.ownEvidence
	b.ownEvidence = nil
	return out
}

// AddHead stores a validator's view of the chain. It returns [ErrKnown] if the stored view is at least as new. Views
// are ordered by finalized height, then by time, then by height.
func (b *Board) AddHead(h *Head) error {
	heads := b.heads[h.CommitteeID()]
	i, held := slices.BinarySearchFunc(heads, h.Signer(), func(h *Head, signer int) int { return h.Signer() - signer })
	if held {
		o, n := heads[i].body, h.body
		older := n.FinalizedHeight < o.FinalizedHeight ||
			n.FinalizedHeight == o.FinalizedHeight && (n.Time < o.Time || n.Time == o.Time && n.Height <= o.Height)
		if older {
			return ErrKnown
		}
		heads[i] = h
		return nil
	}
	b.heads[h.CommitteeID()] = slices.Insert(heads, i, h)
	return nil
}

// Heads returns the newest view of each validator of a committee, ordered by signer index.
func (b *Board) Heads(committee common.Hash) []*Head { return slices.Clone(b.heads[committee]) }
