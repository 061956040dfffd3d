package settle

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay/vaultlist"
)

const (
	// smallBacklog is the gas of a backlog that is never a reason to refuse a payment: one block of a vault.
	smallBacklog = vaultlist.BlockGas
	// minRate is the lowest estimate of the gas that a block gives to the network.
	minRate = smallBacklog / 32
)

// capacity describes how a kind of payment uses the chain.
type capacity struct {
	blockGas             uint64 // the most that a block gives to such payments
	minWindow, maxWindow uint64 // bound the number of blocks over which their rate is averaged
}

// backlog estimates how long the chain needs for the unexecuted payments. The admission's lock guards it.
type backlog struct {
	capacity
	blockTime time.Duration

	gas      int64  // expected gas of all waiting payments
	rate     uint64 // the gas that a block is expected to give them
	height   uint64 // of the newest block
	included uint64 // the gas that this block gave them
	samples  uint64 // the number of consecutive observations of a large backlog
}

func newBacklog(c capacity, blockTime time.Duration) backlog {
	return backlog{capacity: c, blockTime: blockTime, rate: c.blockGas}
}

// load is a snapshot of the backlog.
type load struct {
	gas      uint64
	wait     time.Duration // until the chain has executed all of it
	included uint64        // the gas of the network's payments in the newest block
}

// observe updates the rate at a new height. waiting is the backlog before the new blocks, and included is their share of
// it. Only a large backlog shows how much other traffic and the nodes allow. The longer it lasts, the more blocks are
// averaged, so that a single large block does not admit a burst of payments. Without a large backlog the rate recovers
// gradually, because the refusals themselves may have shortened the backlog.
func (b *backlog) observe(height uint64, waiting int64, included uint64) {
	if height <= b.height {
		return
	}
	b.included = included / (height - b.height)
	sample := b.included
	if waiting > smallBacklog && b.height > 0 {
		b.samples++
	} else {
		sample, b.samples = 2*b.rate, 0
	}
	window := min(max(b.samples/4, b.minWindow), b.maxWindow)
	b.height, b.rate = height, max(((window-1)*b.rate+min(sample, b.blockGas))/window, minRate)
}

func (b *backlog) load() load {
	return load{gas: uint64(b.gas), wait: time.Duration(float64(b.blockTime) * float64(b.gas) / float64(b.rate)), included: b.included}
}

// congested reports whether the backlog is large.
func (l load) congested() bool { return l.gas > smallBacklog }

// admits reports whether a payment with the given remaining lifetime would settle well before it becomes urgent. In a
// vault that happens one wait earlier (see [Settler.slack]), so a steady backlog requires two waits. The third allows
// for an error of the estimate: urgent payments are sent by every validator, which lengthens the backlog.
func (l load) admits(life, urgency time.Duration) bool {
	return !l.congested() || 3*l.wait <= life-urgency
}
