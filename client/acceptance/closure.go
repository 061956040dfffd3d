package acceptance

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// ReadClosure sets the facts that follow from a certified payment's closure, and returns that closure. Margin is
// measured from the Board's latest block. If the closure is incomplete or has more than max payments, ReadClosure
// reports false and changes nothing.
func (pay *Payment) ReadClosure(board *fastpay.Board, id fastpay.ID, max int) (closure []*fastpay.Tx, complete bool) {
	closure, complete, unread := board.CoveredClosure(id, max)
	if len(closure) == 0 {
		return nil, complete
	}
	depth, expires := fastpay.Depth(closure)
	deadline, _ := board.Deadline(id) // the closure is complete
	pay.Depth, pay.Levels, pay.Complete = depth, levels(closure), true
	pay.Unfunded, pay.MayExit = board.Unfunded(closure), board.MayExit(closure)
	// A payment in an unread lane looks certified regardless of its state on the chain. It may have failed long ago and
	// been gossiped again.
	pay.Unread = unread || slices.ContainsFunc(closure, func(tx *fastpay.Tx) bool { return board.Unread(tx.ID()) })
	pay.Margin = time.Duration(int64(min(expires, deadline))-int64(board.Latest().Time)) * time.Second
	return closure, true
}

// levels returns the length of the longest chain of credits before the last payment of a closure. It counts each earlier
// payment to a payer, because only an executed predecessor may cite it.
func levels(closure []*fastpay.Tx) (level int) {
	ready := make(map[common.Address]int) // the level from which an account has all its credits so far
	for _, tx := range closure {
		level = ready[tx.Sender()]
		ready[tx.Recipient()] = max(ready[tx.Recipient()], level+1)
	}
	return level
}
