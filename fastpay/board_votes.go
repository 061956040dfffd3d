package fastpay

import (
	"maps"
	"slices"
	"sort"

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

// strayLog is the order in which one member's votes came for payments that were not held.
type strayLog struct {
	ids  []ID
	from int // what is before it has been let go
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

// AddBatch stores a member's votes, also those for payments that are not known
// yet. It returns [ErrKnown] if it brings nothing new.
func (b *Board) AddBatch(batch *Batch) error {
	return b.addBallot(batch, batch.committee, batch.signer, batch.ids)
}

// AddExcerpt stores the votes of a part of a batch. It returns [ErrKnown] if it brings
// nothing new.
func (b *Board) AddExcerpt(x *Excerpt) error { return b.addBallot(x, x.committee, x.signer, x.ids) }

// AddCertificate stores a portable vote. It returns [ErrKnown] if the member's
// vote is held.
func (b *Board) AddCertificate(c *Certificate) error {
	return b.addBallot(c, c.committee, c.Signer(), []ID{c.id})
}

func (b *Board) addBallot(from ballot, committee *Committee, signer int, ids []ID) error {
	fresh := false
	for i, id := range ids {
		fresh = b.storeVote(id, committee, newVote(signer, i, from)) || fresh
	}
	if !fresh {
		return ErrKnown
	}
	b.logBallot(from)
	return nil
}

// take stores a vote with its payment, or as a stray, and reports whether it is new.
// Evidence is made of batches: a vote that comes with one replaces the same vote without.
func (b *Board) storeVote(id ID, committee *Committee, v vote) bool {
	rec, held := b.records[id]
	if !held {
		return b.storeStray(strayKey{committee.id, id}, v)
	}
	if rec.committee != committee && rec.tx.env.CommitteeID != committee.id {
		return false // a vote of another committee counts for nothing
	}
	if had, voted := rec.vote(int(v.signer)); voted && !v.better(had) {
		return false
	}
	b.addVote(rec, v)
	return true
}

// better reports whether a vote proves more than the same member's vote that is held.
func (v vote) better(held vote) bool {
	_, batch := v.from.(*Batch)
	_, had := held.from.(*Batch)
	return batch && !had
}

// stray stores a vote for a payment that is not held.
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
		if rec.votes == nil {
			rec.votes = make([]vote, 0, min(rec.committee.Len(), 4))
		}
		rec.votes = slices.Insert(rec.votes, i, v)
		rec.weight += rec.committee.Weight(int(v.signer))
	}
	b.markChanged(rec)
	if batch, ok := v.from.(*Batch); ok {
		for _, other := range rec.lane.at(rec.tx.env.Seq) {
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
}

// AddQC stores a QC with its payment and votes. It returns [ErrKnown] if a QC
// of the payment is held: which one makes no difference to any rule.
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

// certify marks a payment and its known ancestors in its generation as
// certified: one honest signer of the descendant stood on them (section 4.1).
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

// Proved reports whether a QC of a payment is held, or the votes that make one.
func (b *Board) Proved(id ID) bool {
	rec, ok := b.records[id]
	return ok && rec.proved()
}

// QC returns the QC of a payment. It puts it together each time: kept, it would be most of what a
// payment needs. [Board.Proved] tells whether there is one.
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

// Certificates returns the votes held for a payment, by signer.
func (b *Board) Certificates(id ID) []*Certificate {
	rec, ok := b.records[id]
	if !ok {
		return nil
	}
	return rec.certificates()
}

// Voters calls visit with the signer index of each member whose vote for a payment is
// held, ascending.
func (b *Board) Voters(id ID, visit func(signer int)) {
	if rec, ok := b.records[id]; ok {
		for _, v := range rec.votes {
			visit(int(v.signer))
		}
	}
}

// Voted reports whether a member's vote for a payment is held.
func (b *Board) Voted(id ID, signer int) bool {
	rec, ok := b.records[id]
	if !ok {
		return false
	}
	_, voted := rec.findVote(signer)
	return voted
}

// Certificate returns a member's vote for a payment.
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

// convict stores evidence of this peer's own, if there is room.
func (b *Board) addOwnEvidence(e *Evidence) {
	if b.AddEvidence(e) == nil {
		b.ownEvidence = append(b.ownEvidence, e)
	}
}

// AddEvidence stores evidence. It returns [ErrKnown] if the offence is known,
// [ErrBusy] if the limits leave no room for another conviction of the offender.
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
		if b.payers >= b.limits.PayerEvidence {
			return ErrBusy
		}
		b.payers++
	}
	b.evidence[key] = e
	return nil
}

// Evidence returns all convictions, in the order of their keys.
func (b *Board) Evidence() []*Evidence {
	out := make([]*Evidence, 0, len(b.evidence))
	for _, key := range slices.SortedFunc(maps.Keys(b.evidence), common.Hash.Cmp) {
		out = append(out, b.evidence[key])
	}
	return out
}

// TakeProven returns the evidence that the Board itself put together since the
// last call. Its owner tells the network.
func (b *Board) TakeProven() []*Evidence {
	out := b.ownEvidence
	b.ownEvidence = nil
	return out
}

// AddHead stores a member's view of its node. It returns [ErrKnown] if the view
// held is as new: heights never go back, and at one height a later now wins.
func (b *Board) AddHead(h *Head) error {
	key := signerKey{h.CommitteeID(), h.Signer()}
	if held, ok := b.heads[key]; ok {
		o, n := held.body, h.body
		older := n.FinalizedHeight < o.FinalizedHeight ||
			n.FinalizedHeight == o.FinalizedHeight && (n.Time < o.Time || n.Time == o.Time && n.Height <= o.Height)
		if older {
			return ErrKnown
		}
	}
	b.heads[key] = h
	return nil
}

// Heads returns the newest view of each member of a committee, by signer index.
func (b *Board) Heads(committee common.Hash) []*Head {
	var out []*Head
	for key, h := range b.heads {
		if key.committee == committee {
			out = append(out, h)
		}
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Signer() < out[j].Signer() })
	return out
}
