package replica

import (
	"errors"
	"fmt"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
)

// A block can evict thousands of payments, and a new payment must not wait until the history has their evidence. One save
// therefore writes minDeferred of them, or 1/deferredShare if that is more. The pages hold the evidence until then.
const (
	minDeferred   = 32
	deferredShare = 16
)

// eviction is an evicted payment that has not been written to the history yet.
type eviction struct {
	fastpay.Gone
	position uint64        // 0 if it must be looked up
	entry    *historyEntry // nil if the stored entry is current
}

// evidence returns the stored form of the payment's evidence. It uses the memory of log.
func (l *eviction) evidence(log []byte) *evictedEvidence {
	stage, evidence := l.Stage()
	return &evictedEvidence{l.AppendLog(log[:0]), string(stage), string(evidence.Cause), evidence.Parent}
}

// evict takes over the payments that the Board has evicted.
func (p *history) evict(gone []fastpay.Gone) {
	for _, g := range gone {
		if position, unloaded := g.Note().(unloadedLog); unloaded && p.owns(g.Tx()) {
			p.deferred = append(p.deferred, eviction{Gone: g, position: uint64(position)})
		} else {
			p.evicted = append(p.evicted, g)
		}
	}
}

// currentEntry is like [history.entryOf], but includes the evidence of a deferred eviction.
func (p *history) currentEntry(id fastpay.ID) (*historyEntry, uint64, error) {
	e, position, err := p.entryOf(id)
	if e == nil || e.Evicted != nil {
		return e, position, err
	}
	if i := slices.IndexFunc(p.deferred, func(l eviction) bool { return l.Tx().ID() == id }); i >= 0 {
		e.Evicted = p.deferred[i].evidence(nil)
	}
	return e, position, nil
}

// takeEvicted returns the evicted payments for one save. It deletes those without a quorum in w instead.
func (p *history) takeEvicted(r *Replica, w *Write) (left []eviction, err error) {
	clear(p.deferred[:p.taken]) // the previous save has been applied
	p.deferred = p.deferred[p.taken:]
	p.taken = min(max(minDeferred, len(p.deferred)/deferredShare), len(p.deferred))
	left = slices.Clone(p.deferred[:p.taken])
	for _, g := range p.evicted {
		l := eviction{Gone: g}
		if t, loaded := g.Note().(*stepLog); loaded {
			if t.position == 0 {
				continue
			}
			l.position, l.entry = t.position, new(historyEntry).fill(r, g.Tx(), t)
		} else if !p.owns(g.Tx()) {
			continue
		}
		if stage, _ := g.Stage(); stage == "" { // anyone can create such payments for free
			err = errors.Join(err, w.Delete(historyKey(l.position)), w.Delete(positionKey(g.Tx().ID())))
			continue
		}
		left = append(left, l)
	}
	p.evicted = nil
	return left, err
}

// incomplete reports whether the last save has left evictions for later ones.
func (p *history) incomplete() bool { return p.taken < len(p.deferred) }

// saveEvicted adds evicted payments that are final or have expired to w. They are stored permanently with their evidence.
func (p *history) saveEvicted(w *Write, left []eviction) error {
	var log []byte
	for _, l := range left {
		stored := l.entry == nil
		if stored {
			var err error
			if l.position == 0 {
				l.entry, l.position, err = p.entryOf(l.Tx().ID())
			} else {
				l.entry, err = p.entryAt(l.position)
			}
			if err != nil {
				return err
			}
			if l.entry == nil {
				return fmt.Errorf("store is damaged: payment %s has no history entry", l.Tx().ID())
			}
			if l.entry.Evicted != nil {
				continue // it has been evicted before, and may have returned without its votes
			}
		}
		l.entry.Evicted = l.evidence(log)
		log = l.entry.Evicted.Log
		if err := p.put(w, l.position, l.entry, stored); err != nil {
			return err
		}
	}
	return nil
}
