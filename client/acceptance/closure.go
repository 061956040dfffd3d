package acceptance

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// ReadClosure sets the facts that follow from a certified payment's closure, and returns that closure. Margin is
// measured from the Board's latest block. If the closure is incomplete or has more than max payments, ReadClosure
// reports false and leaves Complete unset.
func (pay *Payment) ReadClosure(board *fastpay.Board, id fastpay.ID, max int) (closure []*fastpay.Tx, complete bool) {
	// The balance is requested first, so that one read of the chain answers all questions about the lane.
	needsCredit, unreadBalance := board.NeedsCredit(id)
	pay.NeedsCredit, pay.Unshared = needsCredit && !unreadBalance, !board.Shared(id)
	pay.InSubBlock = board.Rules().LaneKind() == fastpay.SubBlockLane
	closure, complete, unread := board.CoveredClosure(id, max)
	if len(closure) == 0 {
		return nil, complete
	}
	depth, expires := fastpay.Depth(closure)
	deadline, _ := board.Deadline(id) // the closure is complete
	pay.Depth, pay.Complete = depth, true
	pay.Unfunded, pay.MayExit = board.Unfunded(closure), board.MayExit(closure)
	// A payment in an unread lane looks certified regardless of its state on the chain. It may have failed long ago and
	// been gossiped again.
	pay.Unread = unread || unreadBalance || slices.ContainsFunc(closure, func(tx *fastpay.Tx) bool { return board.Unread(tx.ID()) })
	pay.Margin = time.Duration(int64(min(expires, deadline))-int64(board.Latest().Time)) * time.Second
	return closure, true
}
