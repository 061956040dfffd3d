package simulator

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	abuser "github.com/allegro-p2p/allegro/testnet/internal/flood"
)

// sighting is the state of a payment at a peer.
type sighting struct {
	tx        *fastpay.Tx
	committee *fastpay.Committee
	votes     []*fastpay.Certificate
	stage     fastpay.Stage
	qc        *fastpay.QC
	evidence  fastpay.StageEvidence
}

// observe records and checks everything that appears on a peer's Board, until the peer loses power.
func (w *world) observe(h *host, b *boot) {
	for version, restored := uint64(0), true; ; restored = false {
		var (
			changed    = b.peer.Replica.Changed()
			sightings  []sighting
			evidence   []*fastpay.Evidence
			committees []*fastpay.Committee
			end        uint64 // of the last committee
		)
		b.peer.Replica.Read(func(board *fastpay.Board) {
			board.Changes(version, func(item fastpay.Item) {
				if item.Tx().Recipient() == abuser.Payee && item.Votes() == 0 {
					return // there are too many to track
				}
				s := sighting{tx: item.Tx(), committee: item.Committee(), votes: board.Certificates(item.ID()), stage: item.Stage()}
				s.qc, _ = board.QC(item.ID())                  // nil without one
				s.evidence, _ = board.StageEvidence(item.ID()) // zero without a result on the chain
				sightings = append(sightings, s)
			})
			version, evidence, committees = board.Version(), board.Evidence(), board.Rules().Committees()
			end = board.Rules().End(committees[len(committees)-1])
		})
		if b.off.Load() {
			return
		}
		deserted := h.wallet != nil && isDeserted(b.peer.Node.Members(committees[len(committees)-1].ID()))
		w.locked(func() {
			for _, s := range sightings {
				w.recordSighting(h, s, restored)
			}
			if restored {
				w.checkStoredQCs(h, sightings)
			}
			b.deserted = heldSince(b.deserted, deserted)
			w.checkCommittees(h, committees, end)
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

// isDeserted reports whether all validators are connected and report that they cannot settle.
func isDeserted(members []p2p.MemberInfo) bool {
	return !slices.ContainsFunc(members, func(m p2p.MemberInfo) bool { return !m.Reached() || !slices.Contains(m.Lacks, p2p.LackFees) })
}

// heldSince updates the time since which a condition has held. It is zero while the condition does not hold.
func heldSince(t time.Time, holds bool) time.Time {
	switch {
	case !holds:
		return time.Time{}
	case t.IsZero():
		return time.Now()
	}
	return t
}

// recordSighting records the state of a payment, which the peer may have restored from its disk. mu must be held.
func (w *world) recordSighting(h *host, s sighting, restored bool) {
	if w.payments.malformed[s.tx.ID()] {
		w.failLocked(checkValid, "%s holds the malformed payment %s", h.name, short(s.tx.ID()))
		return
	}
	id, payer := s.tx.ID(), w.hosts[w.names[s.tx.Sender()]]
	if payer == h && len(s.votes) == 0 && w.payments.byID[id] == nil {
		if w.payments.drafts[id].IsZero() {
			w.payments.drafts[id] = time.Now()
			w.logLocked("%s signs %s", h.name, short(id))
			if !restored {
				w.checkDraft(h, s.tx)
			}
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
	p.ended[h] = heldSince(p.ended[h], s.stage.BadEnd())
	w.checkStage(h, p, s.stage)
	w.checkCause(h, p, s.evidence)
	b := h.boot()
	if s.qc != nil && b.proved[p].IsZero() {
		b.proved[p] = time.Now()
	}
	// A payment that outlives its epoch stops being CERTIFIED when the peer receives the successor.
	outlives := func(e *epoch) bool {
		return e.committee.Epoch() > p.epoch.committee.Epoch() && e.committee.Start() < p.ValidBefore
	}
	if s.stage == fastpay.StageExpired && b.awaited[p] && !slices.ContainsFunc(w.epochs, outlives) && h.awake(p.proved[h], time.Now()) {
		b.expiries++
	}
	b.awaited[p] = (s.stage == fastpay.StageCertified || s.stage == fastpay.StageQueuedOnchain) && b.skew == 0 && (b.awaited[p] || !restored && w.isPending(p))
	switch {
	case payer == h:
		if w.noteRival(h, p); s.stage == fastpay.StageRejected && p.rejected.IsZero() {
			p.rejected = time.Now()
		}
	case payer != nil && !w.payments.drafts[p.id].IsZero():
		w.checkDurable(payer, p.seen, "payment "+short(p.id))
	}
}
