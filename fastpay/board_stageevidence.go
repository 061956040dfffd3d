package fastpay

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// Cause says why the chain put a payment where it is (section 6).
type Cause string

const (
	// CauseSettled: executed with its full effect.
	CauseSettled Cause = "settled"
	// CauseBeforeParent: reverted, because a payment that it relies on had not been
	// executed before it.
	CauseBeforeParent Cause = "before_parent"
	// CauseReverted: reverted, although what it relies on had been executed and no
	// other outflow is known: the issuer forbids the transfer, for one.
	CauseReverted Cause = "reverted"
	// CauseOutOfGas: reverted, because it took more gas than payments have: the first one of
	// a lane does if its payee's receive policy refuses it.
	CauseOutOfGas Cause = "out_of_gas"
	// CauseOutflow: reverted after a transaction outside the lane had moved money out
	// of the payer's account.
	CauseOutflow Cause = "outflow"
	// CauseSlotTaken: another transaction used the slot.
	CauseSlotTaken Cause = "slot_taken"
	// CauseReceivePolicy: executed, but the payee's receive policy refused the money. The
	// chain's guard holds it until one account claims it.
	CauseReceivePolicy Cause = "receive_policy"
	// CauseRedirected: the transaction that used the slot names the payment and moved
	// something else, or elsewhere.
	CauseRedirected Cause = "redirected"
	// CauseUnused: a block's time reached valid_before with the slot unused.
	CauseUnused Cause = "unused"
)

// MovedMoney reports whether the money of a payment that has come to a bad end has left its
// payer all the same: whoever pays again may pay twice.
func (c Cause) MovedMoney() bool { return c == CauseRedirected || c == CauseReceivePolicy }

// StageEvidence is what of the chain a payment's stage rests on, from INCLUDED on and
// for FAILED, CONFLICTED and EXPIRED.
type StageEvidence struct {
	Cause Cause
	// Block used the slot; if nothing has, it is the finalized one at which that was
	// read. Its Parent is not told.
	Block Block
	// ChainTx is the transaction that used the slot; zero if nothing has.
	ChainTx common.Hash
	// Outflow is the transaction that moved the money, of CauseOutflow.
	Outflow common.Hash
	// Parent is the payment that came too late or not at all, of CauseBeforeParent. With CauseUnused it is the
	// predecessor whose expiry ended the payment before its own valid_before, if any.
	Parent ID
	// Claimant is the only account that can take the money from the guard, and Receipt the
	// bytes that its claim has to show, of CauseReceivePolicy.
	Claimant common.Address
	Receipt  string
}

// StageEvidence returns what of the chain the stage of a payment rests on. It reports
// false as long as the chain has said nothing about it.
func (b *Board) StageEvidence(id ID) (StageEvidence, bool) {
	rec, ok := b.records[id]
	if !ok {
		return StageEvidence{}, false
	}
	if u := rec.use(); u != nil {
		return b.evidenceOf(rec.tx, u), true
	}
	expired := b.expiredBy(rec)
	if expired == nil {
		return StageEvidence{}, false
	}
	e := StageEvidence{Cause: CauseUnused, Block: rec.lane.readAt}
	e.Block.Parent = common.Hash{}
	if expired != rec {
		e.Parent = expired.tx.id
	}
	return e, true
}

// expired reports whether a finalized block has shown the payment's slot unused at or
// after valid_before.
func (l *laneRecords) expired(tx *Tx) bool {
	return l.readAt.Time >= tx.env.ValidBefore && l.nonce <= tx.env.Seq
}

// evidenceOf is the evidence about a payment whose slot is used.
func (b *Board) evidenceOf(tx *Tx, u *slotUse) StageEvidence {
	e := StageEvidence{ChainTx: u.tx, Block: *u.block}
	if u.settled(tx) {
		e.Cause = CauseSettled
		return e
	}
	if u.block.Time >= tx.env.ValidBefore {
		e.Cause = CauseUnused // until it was too late for the payment
		return e
	}
	if u.other == nil { // it settled another payment
		e.Cause = CauseSlotTaken
		return e
	}
	switch memo := tx.Lane().memoTransfer(u.other); {
	case !u.other.Success && u.other.Attempted == tx.id:
		late, found := b.lateParent(tx, u)
		switch {
		case u.other.OutOfGas:
			e.Cause = CauseOutOfGas
		case found:
			e.Cause, e.Parent = CauseBeforeParent, late
		case u.other.Outflow != common.Hash{}:
			e.Cause, e.Outflow = CauseOutflow, u.other.Outflow
		default:
			e.Cause = CauseReverted
		}
	case memo != nil && memo.Memo == tx.id:
		e.Cause = CauseRedirected
	default:
		e.Cause = CauseSlotTaken
		if refused := tx.refusedIn(u.other); refused != nil {
			e.Cause, e.Claimant, e.Receipt = CauseReceivePolicy, refused.Claimant, refused.Receipt
		}
	}
	return e
}

// refusedIn returns what an outcome says of the payment if its payee refused it, else nil.
func (t *Tx) refusedIn(o *tx76.Outcome) *tx76.Blocked {
	env := &t.env
	meant := tx76.MemoTransfer{Token: env.Asset, From: env.Sender, To: env.Recipient, Amount: env.Amount, Memo: t.id}
	for i := range o.Blocked {
		if o.Blocked[i].Transfer == meant {
			return &o.Blocked[i]
		}
	}
	return nil
}

// lateParent returns a cited payment that had not been executed with its full effect
// when the chain executed the payment. One that is not held is blamed only if nothing
// else is known: what was executed long ago is forgotten first.
func (b *Board) lateParent(tx *Tx, u *slotUse) (late ID, found bool) {
	for _, id := range tx.env.Parents {
		rec, ok := b.records[id]
		if !ok {
			if u.other.Outflow == (common.Hash{}) {
				late, found = id, true
			}
			continue
		}
		if paid := rec.use(); paid == nil || !paid.settled(rec.tx) || !paid.before(u) {
			return id, true
		}
	}
	return late, found
}
