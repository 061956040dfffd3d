package tempo

import (
	"iter"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxSearchProgress bounds the slots whose searches can be resumed.
const maxSearchProgress = 16_384

// searchProgress holds, for each slot, the newest final block that searches have not ruled out. A search can take thousands of
// requests, so it would never end if each rate limit or deadline restarted it. It is safe for concurrent use.
type searchProgress struct {
	newest *lru.Cache[tx76.Slot, uint64]
}

// resume returns the newest block, up to limit, that can have used one of the slots.
func (p searchProgress) resume(slots iter.Seq[tx76.Slot], limit uint64) (block uint64) {
	for slot := range slots {
		newest, known := p.newest.Get(slot)
		if !known {
			return limit
		}
		block = max(block, newest)
	}
	return min(block, limit)
}

// advance records that the slots were used no later than in a final block.
func (p searchProgress) advance(slots iter.Seq[tx76.Slot], block uint64) {
	for slot := range slots {
		if newest, known := p.newest.Peek(slot); !known || block < newest {
			p.newest.Add(slot, block)
		}
	}
}

// forget makes the next search for the slots start again.
func (p searchProgress) forget(slots iter.Seq[tx76.Slot]) {
	for slot := range slots {
		p.newest.Remove(slot)
	}
}
