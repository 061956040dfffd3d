package fastpay

// laneView summarizes a lane's promised and certified payments from a nonce on, at one block, by committee and
// generation. A lane nearly always has one generation.
type laneView struct {
	snap        uint64 // id of the snapshot that nonce comes from; 0 for none
	nonce       uint64
	generations []generation
}

type generation struct {
	committee *Committee
	restart   uint64
	last      *record // the payment that expires last; the highest slot breaks ties
	promised  uint64  // one more than the highest slot promised by this peer; 0 for none
	certified uint64  // the same for certified slots
}

// viewAt returns the view of the lane from a snapshot's nonce on.
func (l *laneRecords) viewAt(snap *Snapshot, nonce uint64) *laneView {
	if l.view.snap == snap.id {
		return &l.view
	}
	l.view = laneView{snap: snap.id, nonce: nonce, generations: l.view.generations[:0]}
	first, _ := l.find(nonce)
	for _, s := range l.slots[first:] {
		for _, rec := range s.records {
			if rec.protected() {
				l.view.note(rec)
			}
		}
	}
	return &l.view
}

// note adds a payment that is promised or certified.
func (v *laneView) note(rec *record) {
	env := &rec.tx.env
	if v.snap == 0 || env.Seq < v.nonce {
		return
	}
	var g *generation
	for i := range v.generations {
		if v.generations[i].committee == rec.committee && v.generations[i].restart == env.Restart {
			g = &v.generations[i]
		}
	}
	if g == nil {
		v.generations = append(v.generations, generation{committee: rec.committee, restart: env.Restart, last: rec})
		g = &v.generations[len(v.generations)-1]
	}
	if old := &g.last.tx.env; env.ValidBefore > old.ValidBefore || env.ValidBefore == old.ValidBefore && env.Seq > old.Seq {
		g.last = rec
	}
	if rec.pinned {
		g.promised = max(g.promised, env.Seq+1)
	}
	if rec.certified {
		g.certified = max(g.certified, env.Seq+1)
	}
}

// top returns one more than the highest slot that is promised or certified.
func (g *generation) top() uint64 { return max(g.promised, g.certified) }

// newest returns a committee's generation with the highest restart, or nil.
func (v *laneView) newest(c *Committee) *generation {
	var found *generation
	for i := range v.generations {
		if g := &v.generations[i]; g.committee == c && (found == nil || g.restart > found.restart) {
			found = g
		}
	}
	return found
}

// position returns the payment that holds an unused slot, among the generations from floor up (section 4.1). That is
// the certified payment of the highest generation or, if none is certified, the promised one of the highest generation.
//
// It returns nil if there is none, or if two payments of one generation are certified. In that case the chain has
// executed a payment without a QC, and the next blocks show which one.
func (l *laneRecords) position(seq, floor uint64, c *Committee) *record {
	var best *record
	tie := false
	for _, rec := range l.at(seq) {
		if !rec.protected() || rec.committee != c || rec.tx.env.Restart < floor {
			continue
		}
		switch {
		case best == nil, rec.certified && !best.certified:
			best, tie = rec, false
		case rec.certified != best.certified:
		case rec.tx.env.Restart > best.tx.env.Restart:
			best, tie = rec, false
		case rec.tx.env.Restart == best.tx.env.Restart:
			tie = true
		}
	}
	if tie {
		return nil
	}
	return best
}
