package acceptance

import (
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// ReadClosure sets the facts that follow from a certified payment's closure, and returns that closure. Margin is
// measured from the Board's latest block. If the closure is incomplete or has more than max payments, ReadClosure
// reports false and leaves Complete unset. Do not modify the closure.
func (pay *Payment) ReadClosure(board *fastpay.Board, id fastpay.ID, max int) (closure []*fastpay.Tx, complete bool) {
	// The balance is requested first, so that one read of the chain answers all questions about the lane.
	needsCredit, unreadBalance := board.NeedsCredit(id)
	pay.NeedsCredit, pay.Unshared = needsCredit && !unreadBalance, !board.Shared(id)
	pay.InSubBlock = board.Rules().LaneKind() == fastpay.SubBlockLane
	s := board.SummarizeClosure(id, max)
	if len(s.Order) == 0 {
		return nil, s.Complete
	}
	deadline, _ := board.Deadline(id) // the closure is complete
	pay.Depth, pay.Complete = s.Depth, true
	pay.Unfunded, pay.MayExit, pay.Unread = s.Unfunded, s.MayExit, s.Unread || unreadBalance
	pay.Margin = time.Duration(int64(min(s.Expires, deadline))-int64(board.Latest().Time)) * time.Second
	return s.Order, true
}
