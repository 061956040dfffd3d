package replica

import (
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
	"github.com/ethereum/go-ethereum/common"
)

// maxUnproved limits the payments that wait for a repair of their votes.
const maxUnproved = 16 * p2p.MaxSyncItems

// unproved tracks the open payments for which a validator has voted but holds no QC. Their payers may hold one while
// gossip has lost the votes between the validators. Digests do not show that, because they do not cover single votes.
type unproved struct {
	cursor uint64
	queue  []unprovedPayment // by ascending rank
}

type unprovedPayment struct {
	tx       *fastpay.Tx
	requests int
	// rank adds the payments of the same lane that are ahead in the queue to requests. Neither one lane nor old
	// payments can therefore keep the front of the queue.
	rank int
}

// next returns up to one request's worth of the payments that were already waiting at the previous call, and the number
// of payments that did not fit into the queue. read gives access to the Board.
func (u *unproved) next(read func(func(*fastpay.Board))) (due []fastpay.ID, dropped int) {
	var kept int
	var version uint64
	read(func(b *fastpay.Board) { kept, version = u.update(b), b.Version() })
	for i := range min(kept, p2p.MaxSyncItems) {
		u.queue[i].requests++
		due = append(due, u.queue[i].tx.ID())
	}

	ahead := make(map[common.Hash]int)
	for i, p := range u.queue {
		u.queue[i].rank = p.requests + ahead[p.tx.LaneID()]
		ahead[p.tx.LaneID()]++
	}
	slices.SortStableFunc(u.queue, func(x, y unprovedPayment) int { return x.rank - y.rank })
	dropped = max(len(u.queue)-maxUnproved, 0)
	u.queue = slices.Delete(u.queue, len(u.queue)-dropped, len(u.queue))
	if dropped == 0 { // otherwise the next call finds the dropped payments again
		u.cursor = version
	}
	return due, dropped
}

// update removes the payments that no longer wait, and appends new ones. It returns how many of the old ones remain.
func (u *unproved) update(b *fastpay.Board) (kept int) {
	waits := func(i fastpay.Item) bool {
		return i.Promised() && !i.Proved() && !i.Final() && i.Stage() == fastpay.StageAccepted
	}
	queued := make(map[fastpay.ID]bool)
	u.queue = slices.DeleteFunc(u.queue, func(p unprovedPayment) bool {
		item, held := b.Item(p.tx.ID())
		queued[p.tx.ID()] = true
		return !held || !waits(item)
	})
	kept = len(u.queue)
	b.Changes(u.cursor, func(i fastpay.Item) {
		if waits(i) && !queued[i.ID()] {
			u.queue = append(u.queue, unprovedPayment{tx: i.Tx()})
		}
	})
	return kept
}
