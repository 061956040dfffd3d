package orders

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
)

// candidate is a payment that a scan may decide on.
type candidate struct {
	tx   *fastpay.Tx
	rank uint64 // openRank, the position among the waiting payments from 1, or newRank
}

const (
	openRank = 0
	newRank  = math.MaxUint64
)

// candidates selects the payments that can become an order or change one, without duplicates. It also returns them as a set,
// and the payments that the Board no longer has.
func (b *Book) candidates(board *fastpay.Board, ids []fastpay.ID) (selected []candidate, seen map[*fastpay.Tx]bool, evicted []fastpay.ID) {
	selected, seen = make([]candidate, 0, len(ids)), make(map[*fastpay.Tx]bool, len(ids))
	for _, id := range ids {
		tx, held := board.Tx(id)
		if !held {
			delete(b.outOfOrder, id)
			evicted = append(evicted, id)
			continue
		}
		if rank, relevant := b.rank(board, tx); relevant && !seen[tx] {
			seen[tx], selected = true, append(selected, candidate{tx, rank})
		}
	}
	return selected, seen, evicted
}

// rank returns a payment's rank as a candidate, and reports whether it is one.
func (b *Book) rank(board *fastpay.Board, tx *fastpay.Tx) (rank uint64, relevant bool) {
	if o := b.open[tx.ID()]; o != nil {
		stage := board.Stage(tx.ID())
		return openRank, !o.deferred && (stage != o.Stage || stage.Terminal()) // a failure can become final without changing the stage
	}
	if w := b.waiting[tx.ID()]; w != nil {
		return 1 + w.number, b.incoming(tx)
	}
	return newRank, b.incoming(tx)
}

// incoming reports whether a payment brings money to the accounts. Withdrawals and payments between the accounts do not.
func (b *Book) incoming(tx *fastpay.Tx) bool {
	return b.payees[tx.Recipient()] && !b.payees[tx.Sender()]
}

// sortCandidates puts payments into the order in which they are decided. Open orders come first, because their settlement
// frees limits. Waiting payments follow, then new ones. Payments of one lane stay in lane order, whichever arrived first.
func sortCandidates(candidates []candidate) {
	lanes := make(map[common.Hash]uint64, len(candidates)) // the first rank of each, apart from open orders
	for _, c := range candidates {
		if first, known := lanes[c.tx.LaneID()]; c.rank != openRank && (!known || c.rank < first) {
			lanes[c.tx.LaneID()] = c.rank
		}
	}
	for i, c := range candidates {
		candidates[i].rank = min(c.rank, lanes[c.tx.LaneID()])
	}
	slices.SortStableFunc(candidates, func(x, y candidate) int {
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(x.tx.Seq(), y.tx.Seq()))
	})
}

// orderingWait bounds how long a payment waits for its predecessors, so that a payer cannot be blocked forever.
const orderingWait = 30 * time.Second

// obstacle is the reason why a payment waits for a predecessor. A higher one holds up more of its successors.
type obstacle uint8

const (
	noObstacle obstacle = iota
	// missingVotes means that an executed predecessor waits for its votes. It holds up only executed payments: those votes
	// may never arrive, and a pending payment is only useful if it is accepted before its block.
	missingVotes
	// unknownOutcome means that a predecessor's outcome has not been read from the node, or that the predecessor is
	// unknown and the wallet is still catching up.
	unknownOutcome
)

// deferral is the state of a payment that waits for a predecessor.
type deferral struct {
	since    time.Time
	obstacle obstacle
	executed bool
}

// defersExecuted reports whether an executed payment waits for a predecessor.
func (b *Book) defersExecuted() bool {
	for _, d := range b.outOfOrder {
		if d.executed {
			return true
		}
	}
	return false
}

// overdueSlots returns the highest slot of each lane whose payment has waited for orderingWait. The waits of all lower slots
// end with it, because it would otherwise overtake a payment that began to wait later.
func (b *Book) overdueSlots(board *fastpay.Board, now time.Time) map[common.Hash]uint64 {
	overdue := make(map[common.Hash]uint64)
	for id, d := range b.outOfOrder {
		if now.Sub(d.since) < orderingWait {
			continue
		}
		if tx, held := board.Tx(id); held {
			overdue[tx.LaneID()] = max(overdue[tx.LaneID()], tx.Seq())
		}
	}
	return overdue
}

// deferOutOfOrder removes the payments that would overtake a predecessor in their lane; a later scan picks them up. overdue is
// the result of [Book.overdueSlots], or nil unless the candidates include all deferred payments.
func (b *Book) deferOutOfOrder(
	board *fastpay.Board, candidates []candidate, scanned map[*fastpay.Tx]bool, overdue map[common.Hash]uint64, behind bool, now time.Time,
) []candidate {
	lanes := make(map[common.Hash]obstacle) // of the last deferred payment of each lane
	return slices.DeleteFunc(candidates, func(c candidate) bool {
		if c.rank == openRank || c.tx.Seq() == 0 {
			return false
		}
		id, lane := c.tx.ID(), c.tx.LaneID()
		found := max(lanes[lane], b.obstacleBelow(board, c.tx, scanned, behind))
		if found == noObstacle || found == missingVotes && !board.Stage(id).Executed() {
			delete(b.outOfOrder, id) // a later obstacle starts a new wait
			return false
		}
		d, waits := b.outOfOrder[id]
		if !waits {
			d.since = now
		}
		b.outOfOrder[id] = deferral{d.since, found, board.Stage(id).Executed()}
		if c.tx.Seq() <= overdue[lane] {
			found = noObstacle
		}
		lanes[lane] = found
		return found != noObstacle
	})
}

// obstacleBelow returns the obstacle at a payment's direct predecessor. scanned has the candidates of this scan.
func (b *Book) obstacleBelow(board *fastpay.Board, tx *fastpay.Tx, scanned map[*fastpay.Tx]bool, behind bool) obstacle {
	id := tx.Envelope().Prev
	below, known := board.Tx(id)
	switch {
	case !known && behind:
		return unknownOutcome
	case !known || !b.incoming(below) || b.open[id] != nil:
		return noObstacle
	case board.Unread(id):
		return unknownOutcome
	}
	var found obstacle
	if !scanned[below] {
		found = b.outOfOrder[id].obstacle
	}
	if undecided := scanned[below] || b.waiting[id] != nil; undecided && onlyLacksVotes(board, id, tx.ID()) {
		return max(found, missingVotes)
	}
	return found
}

// onlyLacksVotes reports whether a payment and its successor are executed, and only the successor has a QC.
func onlyLacksVotes(board *fastpay.Board, id, successor fastpay.ID) bool {
	return !board.Proved(id) && board.Stage(id).Executed() && board.Proved(successor) && board.Stage(successor).Executed()
}
