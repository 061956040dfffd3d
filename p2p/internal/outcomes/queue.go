package outcomes

import (
	"context"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// maxQueued limits the lanes in a queue.
const maxQueued = 16_384

type lane struct {
	fastpay.Lane
	nonceKey uint256.Int
	nonce    uint64 // at a finalized block
}

// queue holds each waiting lane once. The Board's lock guards it.
type queue struct {
	slotsOf func(*fastpay.Board, lane) []uint64
	order   []fastpay.Lane // the oldest first
	lanes   map[fastpay.Lane]lane
	filled  wake.Signal
}

func newQueue(slotsOf func(*fastpay.Board, lane) []uint64) *queue {
	return &queue{slotsOf: slotsOf, lanes: make(map[fastpay.Lane]lane), filled: wake.NewSignal()}
}

// add queues a lane if it has slots to search for. It returns false if there is no room.
func (q *queue) add(b *fastpay.Board, l lane) bool {
	switch _, queued := q.lanes[l.Lane]; {
	case queued:
	case len(q.slotsOf(b, l)) == 0:
		return true
	case len(q.order) == maxQueued:
		return false
	default:
		q.order = append(q.order, l.Lane)
		q.filled.Notify()
	}
	q.lanes[l.Lane] = l
	return true
}

// wait blocks until the queue may have lanes. It returns false if ctx ends first.
func (q *queue) wait(ctx context.Context) bool {
	select {
	case <-q.filled:
		return true
	case <-ctx.Done():
		return false
	}
}

// take removes lanes until their slots fill a read. It looks the slots up again, because an earlier search may have found them.
func (q *queue) take(b *fastpay.Board) (slots []tx76.Slot) {
	for ; len(q.order) > 0 && len(slots) < maxSlots; q.order = q.order[1:] {
		l := q.lanes[q.order[0]]
		delete(q.lanes, l.Lane)
		for _, seq := range q.slotsOf(b, l) {
			slots = append(slots, tx76.Slot{Lane: tx76.Lane{Owner: l.Sender, NonceKey: l.nonceKey}, Nonce: seq})
		}
	}
	if len(q.order) > 0 {
		q.filled.Notify()
	}
	return slots
}
