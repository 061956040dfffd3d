package replica

import (
	"slices"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/p2p"
)

// maxUnproved limits the payments that wait for a repair of their votes. Later changes are examined when there is room.
const maxUnproved = 16 * p2p.MaxSyncItems

// unproved tracks the open payments for which a validator has voted but holds no QC. Their payers may hold one while
// gossip has lost the votes between the validators. Digests do not show that, because they do not cover single votes.
type unproved struct {
	cursor uint64
	queue  []fastpay.ID
}

// next returns up to one request's worth of the payments that were already waiting at the previous call, in rotation.
func (u *unproved) next(b *fastpay.Board) []fastpay.ID {
	waits := func(i fastpay.Item) bool {
		return i.Promised() && !i.Proved() && !i.Final() && i.Stage() == fastpay.StageAccepted
	}
	queued := make(map[fastpay.ID]bool)
	u.queue = slices.DeleteFunc(u.queue, func(id fastpay.ID) bool {
		item, held := b.Item(id)
		queued[id] = true
		return !held || !waits(item)
	})
	due := u.queue[:min(len(u.queue), p2p.MaxSyncItems)]
	u.queue = slices.Concat(u.queue[len(due):], due)
	b.Changes(u.cursor, func(i fastpay.Item) {
		if waits(i) && !queued[i.ID()] && len(u.queue) < maxUnproved {
			u.queue = append(u.queue, i.ID())
		}
	})
	if len(u.queue) < maxUnproved {
		u.cursor = b.Version()
	}
	return due
}
