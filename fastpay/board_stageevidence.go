package fastpay

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
)

// Cause identifies the chain event that determined a payment's stage (section 6).
type Cause string

const (
	// CauseSettled means that the payment executed with its full effect.
	CauseSettled Cause = "settled"
	// CauseBeforeParent means that the payment reverted because a payment that it depends on had not executed yet.
	CauseBeforeParent Cause = "before_parent"
	// CauseReverted means that the payment reverted although its parents had executed and no other outflow is known,
	// for example because the issuer forbids the transfer.
	CauseReverted Cause = "reverted"
	// CauseOutOfGas means that the payment exceeded its gas limit. The first payment of a lane can do so if the payee's
	// receive policy refuses it.
	CauseOutOfGas Cause = "out_of_gas"
	// CauseOutflow means that the payment reverted after a transaction outside the lane had moved money out of the
	// payer's account.
	CauseOutflow Cause = "outflow"
	// CauseSlotTaken means that another transaction used the slot.
	CauseSlotTaken Cause = "slot_taken"
	// CauseReceivePolicy means that the payment executed, but the payee's receive policy refused the money. The chain's
	// guard contract holds it until the claimant claims it.
	CauseReceivePolicy Cause = "receive_policy"
	// CauseRedirected means that the transaction that used the slot has the payment's id as its memo, but moved a
	// different amount or paid a different account.
	CauseRedirected Cause = "redirected"
	// CauseUnused means that the slot was still unused when a block reached valid_before.
	CauseUnused Cause = "unused"
)

// MovedMoney reports whether the money left the payer although the payment failed. Paying again may then pay twice.
func (c Cause) MovedMoney() bool { return c == CauseRedirected || c == CauseReceivePolicy }

// StageEvidence holds the chain facts behind the stages INCLUDED, FINALIZED, FAILED, CONFLICTED and EXPIRED.
type StageEvidence struct {
	Cause Cause
	// Block is the block that used the slot or, if the slot is unused, the finalized block at which that was read. Its
	// Parent is zero.
	Block Block
	// ChainTx is the transaction that used the slot, or zero.
	ChainTx common.Hash
	// Outflow is the transaction that moved the money. It is set for CauseOutflow.
	Outflow common.Hash
	// Parent is, for CauseBeforeParent, the cited payment that executed too late or never. For CauseUnused it is the
	// predecessor whose expiry ended the payment before its own valid_before, if any.
	Parent ID
	// Claimant is the only account that can claim the money from the guard, and Receipt holds the bytes that the claim
	// must present. Both are set for CauseReceivePolicy.
	Claimant common.Address
	Receipt  string
}

// StageEvidence returns the chain facts behind a payment's stage. It reports false while the chain has no outcome for
// the payment.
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

// expired reports whether the payment's slot was unused at a finalized block at or after its valid_before.
func (l *laneRecords) expired(tx *Tx) bool {
	return l.readAt.Time >= tx.env.ValidBefore && l.nonce <= tx.env.Seq
}

// evidence returns the facts that all payments of the slot share, with a cause.
func (u *slotUse) evidence(cause Cause) StageEvidence {
	return StageEvidence{Cause: cause, ChainTx: u.tx, Block: *u.block}
}

// evidenceOf returns the evidence for a payment whose slot is used.
func (b *Board) evidenceOf(tx *Tx, u *slotUse) StageEvidence {
	switch {
	case u.settled(tx):
		return u.evidence(CauseSettled)
	case u.block.Time >= tx.env.ValidBefore:
		return u.evidence(CauseUnused) // the slot was unused until the payment had expired
	case u.other == nil:
		return u.evidence(CauseSlotTaken) // it settled another payment
	}
	e := u.evidence("")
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

// refusedIn returns the outcome's record of the payee refusing this payment, or nil.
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

// lateParent returns a cited payment that had not settled when the chain executed tx. An unknown parent is blamed only
// if there is no other explanation, because it may have executed long ago and been evicted.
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
