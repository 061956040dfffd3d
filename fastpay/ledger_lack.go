package fastpay

import (
	"slices"

	"github.com/ethereum/go-ethereum/common"
)

// UndecidedCredits returns the certified payments to a lane's account that do not count toward its [Funds], but may once
// the Board holds their dependencies. The largest is first. The only error is a [NeedError].
func (l *Ledger) UndecidedCredits(lane Lane, snap *Snapshot) ([]ID, error) {
	e := newEvaluation(l.board, l.committee, snap)
	spender := spenderOf(lane)
	var ids []ID
	for _, q := range l.incoming(e, lane, func(q *record) bool {
		_, state := e.credit(q.tx.id, spender)
		return state == creditUndecided
	}) {
		ids = append(ids, q.tx.id)
	}
	return ids, e.needs()
}

// CreditLack returns the evidence that is missing to decide whether payments to a lane's account count toward its
// [Funds]. Unlike [Board.Lack], it includes payments that a block after the snapshot's has executed. The only error is a
// [NeedError].
func (l *Ledger) CreditLack(lane Lane, snap *Snapshot, credits []ID) (Lack, error) {
	e := newEvaluation(l.board, l.committee, snap)
	lack := Lack{Lanes: make(map[common.Hash]uint64)}
	var todo []*record
	seen := make(map[ID]bool)
	visit := func(rec *record) {
		if !seen[rec.tx.id] {
			seen[rec.tx.id], todo = true, append(todo, rec)
		}
	}
	examine := func(cited []ID, by *record) {
		for _, id := range cited {
			switch q, state := e.credit(id, by); {
			case state == creditUndecided:
				visit(q)
			case state == creditUnknown && !slices.Contains(lack.IDs, id):
				lack.IDs = append(lack.IDs, id)
			}
		}
	}
	examine(credits, spenderOf(lane))
	for i := 0; i < len(todo) && len(lack.IDs)+len(lack.Lanes) < maxLack; i++ {
		rec := todo[i]
		env := &rec.tx.env
		examine(env.Parents, rec)
		account, _ := e.account(rec.lane) // its path was computed, so the lane is read
		if env.Seq == account.Nonce {
			continue
		}
		if below := rec.lane.predecessor(rec); below != nil {
			visit(below)
		} else {
			lack.Lanes[rec.lane.id] = rec.lane.firstMissing(account.Nonce, env.Seq-1)
		}
	}
	return lack, e.needs()
}

// spenderOf returns a stand-in for a future payment of a lane, for which credits can be evaluated.
func spenderOf(lane Lane) *record {
	return &record{tx: &Tx{env: Envelope{Sender: lane.Sender, Asset: lane.Asset}}}
}
