package fastpay

// laneView sums up a lane from a nonce on, at one block: the promised and the certified
// payments there, by committee and generation. A lane nearly always has one generation.
type laneView struct {
	snap        uint64 // the snapshot whose nonce it begins at; 0 for none
	nonce       uint64
	generations []generation
}

type generation struct {
	committee *Committee
	restart   uint64
	last      *record // the one that expires last, and of those the highest
	promised  uint64  // one more than the highest slot promised by this peer; 0 for none
	certified uint64  // the same of certified ones
}

// viewAt returns the lane from a snapshot's nonce on.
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

// top is one more than the highest slot that is promised or certified.
func (g *generation) top() uint64 { return max(g.promised, g.certified) }

// newest returns the generation of a committee with the highest restart, nil if the lane
// has none.
func (v *laneView) newest(c *Committee) *generation {
	var found *generation
	for i := range v.generations {
		if g := &v.generations[i]; g.committee == c && (found == nil || g.restart > found.restart) {
			found = g
		}
	}
	return found
}

// position returns the payment that holds a slot that no block has used, among the
// generations from floor up (section 4.1): the certified one of the highest generation, else
// the one of the highest generation that this peer has promised. It is nil if there is none,
// and if two of one generation are certified: then the chain has executed one without a QC,
// and the next blocks tell which.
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
