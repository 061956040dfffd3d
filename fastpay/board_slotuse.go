package fastpay

import (
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/ethereum/go-ethereum/common"
	"github.com/holiman/uint256"
)

// use is what a block made of a slot. Nearly always it settled a payment that is held, and
// then the payment says all the rest.
type slotUse struct {
	block   *Block // shared by all uses of a block; its Parent is not known
	tx      common.Hash
	index   uint64        // of the transaction in the block
	payment *Tx           // the one that it settled; nil if none is known
	other   *tx76.Outcome // whatever else it was; nil if payment is set
}

// newUse returns what an outcome says, given the payments of its slot.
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

// blockOf returns one value for all uses of a block that are noted together.
func (b *Board) blockOf(at Block) *Block {
	if b.chain.block == nil || *b.chain.block != at {
		b.chain.block = &at
	}
	return b.chain.block
}

// use returns what used the payment's slot, nil if nothing is known to have.
func (r *record) use() *slotUse { return r.lane.use(r.tx.env.Seq) }

// usedAfter reports whether the payment's slot was used in a later block than that of the
// number.
func (r *record) usedAfter(number uint64) bool {
	u := r.use()
	return u != nil && u.block.Number > number
}

// settled reports whether the slot was used by the payment, with its full effect.
func (u *slotUse) settled(tx *Tx) bool {
	if u.payment != nil {
		return u.payment.id == tx.id
	}
	return Settles(tx, u.other)
}

// before reports whether a use came before another one on the chain.
func (u *slotUse) before(other *slotUse) bool {
	if u.block.Number != other.block.Number {
		return u.block.Number < other.block.Number
	}
	return u.index < other.index
}

// outcome returns the outcome that the use was made of.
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
