package fastpay

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// slotUse is the compact form of a slot's outcome. A slot nearly always settles a stored payment, from which the rest
// of the outcome can be derived.
type slotUse struct {
	block   *Block // shared by all uses of a block; its Parent is not known
	tx      common.Hash
	index   uint64        // of the transaction in the block
	payment *Tx           // the stored payment that it settled, or nil
	other   *tx76.Outcome // the full outcome if payment is nil
}

// newUse compacts an outcome, given the payments of its slot.
func (b *Board) newUse(o *tx76.Outcome, payments []*record) *slotUse {
	u := &slotUse{block: b.blockOf(Block{Number: o.BlockNumber, Hash: o.BlockHash, Time: o.BlockTime}), tx: o.TxHash, index: o.TxIndex}
	for _, rec := range payments {
		if Settles(rec.tx, o) {
			u.payment = rec.tx
			return u
		}
	}
	other := *o
	u.other = &other
	return u
}

// blockOf returns a pointer that consecutive uses of the same block share.
func (b *Board) blockOf(at Block) *Block {
	if b.chain.block == nil || *b.chain.block != at {
		b.chain.block = new(at)
	}
	return b.chain.block
}

// use returns the outcome of the payment's slot, or nil if none is known.
func (r *record) use() *slotUse { return r.lane.use(r.tx.env.Seq) }

// settled reports whether a block, final or not, has settled the payment.
func (r *record) settled() bool {
	u := r.use()
	return u != nil && u.settled(r.tx)
}

// usedAfter reports whether the payment's slot was used in a block after the given number.
func (r *record) usedAfter(number uint64) bool {
	u := r.use()
	return u != nil && u.block.Number > number
}

// settled reports whether the outcome is the payment's full effect.
func (u *slotUse) settled(tx *Tx) bool {
	if u.payment != nil {
		return u.payment.id == tx.id
	}
	return Settles(tx, u.other)
}

// before reports whether u precedes other on the chain.
func (u *slotUse) before(other *slotUse) bool {
	if u.block.Number != other.block.Number {
		return u.block.Number < other.block.Number
	}
	return u.index < other.index
}

// outcome reconstructs the full outcome.
func (u *slotUse) outcome(lane *laneRecords, c *Committee, seq uint64) tx76.Outcome {
	if u.other != nil {
		return *u.other
	}
	env := &u.payment.env
	o := tx76.Outcome{
		Sender: lane.lane.Sender, NonceKey: lane.lane.NonceKey(c), Nonce: seq,
		TxHash: u.tx, BlockHash: u.block.Hash, BlockNumber: u.block.Number, BlockTime: u.block.Time, TxIndex: u.index,
		Success: true, Plain: 1,
		Transfers: []tx76.MemoTransfer{{Token: env.Asset, From: env.Sender, To: env.Recipient, Amount: *new(uint256.Int).Set(&env.Amount), Memo: u.payment.id}},
	}
	if !c.traits.feeIsTransfer {
		o.VaultFee = env.Fee
	}
	return o
}
