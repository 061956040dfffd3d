package settle

import (
	"cmp"
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
)

// newPayment is a payment that is not in Settler.open yet.
type newPayment struct {
	tx       *fastpay.Tx
	deadline uint64
}

// endedPayment is a payment that needs no further submission.
type endedPayment struct {
	tx    *fastpay.Tx
	stage fastpay.Stage
}

// follow applies the Board's changes and returns the payments that are newly open or can be retried. It updates the open
// payments without the Board's lock, which every vote requires.
func (s *Settler) follow() (fresh []fastpay.ID) {
	var certified []newPayment
	var ended []endedPayment
	var resumed []fastpay.ID
	var current load
	s.cfg.Replica.Read(func(b *fastpay.Board) {
		s.strategy.follow(b)
		if latest := b.Latest(); latest != s.head {
			s.head, s.headSeen = latest, s.cfg.Now()
		}
		certified, ended = s.takeChanges(b)
		resumed = s.resumeRead(b)
		s.admission.follow(b)
		current = s.admission.status().load
	})
	if executed := s.closeAll(ended); len(executed) > 0 {
		s.noteProgress(executed, current.included)
		resumed = append(resumed, s.resumeUncredited()...)
	}
	if s.kind.sharesLimit {
		s.load = current
	}
	slices.SortStableFunc(certified, func(a, b newPayment) int { return cmp.Compare(a.tx.Seq(), b.tx.Seq()) })
	fresh = slices.Grow(fresh, len(certified))
	for _, p := range certified {
		s.add(p)
		fresh = append(fresh, p.tx.ID())
	}
	return append(fresh, slices.DeleteFunc(resumed, func(id fastpay.ID) bool { return s.open[id] == nil })...)
}

// takeChanges returns the changes since its last call.
func (s *Settler) takeChanges(b *fastpay.Board) (certified []newPayment, ended []endedPayment) {
	b.Changes(s.cursor, func(i fastpay.Item) {
		switch stage := i.Stage(); stage {
		case fastpay.StageCertified, fastpay.StageQueuedOnchain:
			if s.open[i.ID()] == nil {
				certified = append(certified, newPayment{tx: i.Tx()})
			}
		case fastpay.StageUnknown, fastpay.StageAccepted:
			// If the payment is open, a later payment's QC certifies it.
		default:
			ended = append(ended, endedPayment{i.Tx(), stage})
		}
	})
	s.cursor = b.Version()
	b.RetainFrom(s.cursor + 1) // a payment that is evicted before the next call would stay open forever
	for i, p := range certified {
		certified[i].deadline, _ = b.Deadline(p.tx.ID())
	}
	return certified, ended
}

// closeAll removes payments from Settler.open and from the queue. It returns the order of each executed one.
func (s *Settler) closeAll(ended []endedPayment) (executed []uint64) {
	for _, p := range ended {
		id := p.tx.ID()
		if u := s.open[id]; u != nil {
			s.dequeue(u)
			delete(s.open, id)
			delete(s.uncredited, u)
			if p.stage.Executed() {
				executed = append(executed, u.order)
			}
		}
		if p.stage.Terminal() {
			s.submissions.end(id, p.stage)
		}
	}
	return executed
}

// track returns the open payment, and adds it if necessary. A payment in a closure may have no QC.
func (s *Settler) track(b *fastpay.Board, tx *fastpay.Tx) *unsettled {
	if u := s.open[tx.ID()]; u != nil {
		return u
	}
	deadline, _ := b.Deadline(tx.ID())
	return s.add(newPayment{tx, deadline})
}

// add adds a payment to Settler.open, and starts its first turn.
func (s *Settler) add(p newPayment) *unsettled {
	s.count++
	c, _ := s.cfg.Rules.Committee(p.tx.CommitteeID()) // the Board holds no payments of unknown committees
	u := &unsettled{tx: p.tx, order: s.count, rank: s.count, home: p.tx.Home(c), deadline: p.deadline, turn: s.mark()}
	s.open[p.tx.ID()] = u
	s.setTimer(u, u.turn.time)
	return u
}
