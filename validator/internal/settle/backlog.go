package settle

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
)

// minRate is the lowest estimate of the gas that a block gives to the network.
const minRate = vaultlist.BlockGas / 32

// backlog estimates how long the chain needs for the unexecuted payments. The admission's lock guards it.
type backlog struct {
	blockTime time.Duration

	gas      int64  // expected gas of all waiting payments
	rate     uint64 // the gas that a block is expected to give them
	height   uint64 // of the newest block
	included uint64 // the gas that this block gave them
}

// load is a snapshot of the backlog.
type load struct {
	gas      uint64
	wait     time.Duration // until the chain has executed all of it
	included uint64        // the gas of the network's payments in the newest block
}

// observe updates the rate at a new height. waiting is the backlog before the new blocks, and included is their share of
// it. Only blocks that had more to take than fits show how much space other traffic leaves.
func (b *backlog) observe(height uint64, waiting int64, included uint64) {
	if height <= b.height {
		return
	}
	b.included = included / (height - b.height)
	sample := uint64(vaultlist.BlockGas)
	if waiting > vaultlist.BlockGas && b.height > 0 {
		sample = min(b.included, sample)
	}
	b.height, b.rate = height, max((7*b.rate+sample)/8, minRate)
}

func (b *backlog) load() load {
	return load{gas: uint64(b.gas), wait: time.Duration(float64(b.blockTime) * float64(b.gas) / float64(b.rate)), included: b.included}
}

// congested reports whether the backlog exceeds one block.
func (l load) congested() bool { return l.gas > vaultlist.BlockGas }

// admits reports whether a payment with the given remaining lifetime would settle well before it becomes urgent, that is,
// even if the backlog took twice as long as expected.
func (l load) admits(life, urgency time.Duration) bool {
	return !l.congested() || 2*l.wait <= life-urgency
}
