package simulator

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// sighting is the state of a payment at a peer.
type sighting struct {
	tx        *fastpay.Tx
	committee *fastpay.Committee
	votes     []*fastpay.Certificate
	stage     fastpay.Stage
	qc        *fastpay.QC
}

// observe records and checks everything that appears on a peer's Board, until the peer loses power.
func (w *world) observe(h *host, b *boot) {
	for version := uint64(0); ; {
		var (
			changed    = b.peer.Replica.Changed()
			sightings  []sighting
			evidence   []*fastpay.Evidence
			committees []*fastpay.Committee
		)
		b.peer.Replica.Read(func(board *fastpay.Board) {
			board.Changes(version, func(item fastpay.Item) {
				s := sighting{tx: item.Tx(), committee: item.Committee(), votes: board.Certificates(item.ID()), stage: item.Stage()}
				s.qc, _ = board.QC(item.ID()) // nil without one
				sightings = append(sightings, s)
			})
			version, evidence, committees = board.Version(), board.Evidence(), board.Rules().Committees()
		})
		if b.off.Load() {
			return
		}
		w.locked(func() {
			for _, s := range sightings {
				w.recordSighting(h, s)
			}
			w.checkCommittees(h, committees)
			w.checkConvictions(h, evidence)
		})
		select {
		case <-changed:
		case <-b.ctx.Done():
			return
		case <-b.peer.Done():
			if err := b.peer.Stop(); !b.mayExit.Load() {
				w.fail(checkRuns, "%s has exited: %v", h.name, err)
			}
			w.locked(b.stop)
			return
		}
	}
}

// recordSighting requires mu.
func (w *world) recordSighting(h *host, s sighting) {
	if w.payments.malformed[s.tx.ID()] {
		w.failLocked(checkValid, "%s holds the malformed payment %s", h.name, short(s.tx.ID()))
		return
	}
	id, payer := s.tx.ID(), w.hosts[w.names[s.tx.Sender()]]
	if payer == h && len(s.votes) == 0 && w.payments.byID[id] == nil {
		if w.payments.drafts[id].IsZero() {
			w.payments.drafts[id] = time.Now()
			w.logLocked("%s signs %s", h.name, short(id))
		}
		return
	}
	p := w.record(s.tx, s.committee)
	for _, vote := range s.votes {
		w.recordVote(p, vote, h)
	}
	if s.qc != nil && p.proved[h].IsZero() {
		p.proved[h] = time.Now()
		w.checkQC(h, p, s.qc)
	}
	p.ended[h] = s.stage.BadEnd()
	w.checkStage(h, p, s.stage)
	switch {
	case payer == h:
		p.rejected = p.rejected || s.stage == fastpay.StageRejected
	case payer != nil:
		w.checkDurable(payer, p.seen, "payment "+short(p.id))
	}
}
