package settle

import (
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
)

// A payment that cites an evicted parent depends on a read from the chain node: of the payer's balance, or of the
// parent's lane if the parent was fetched again. It is retried when that read ends. Beyond these limits, payments wait
// for their timers.
const (
	maxAwaitedReads    = 256
	maxReadsPerPayment = 4
)

// awaitRead arranges an early retry of a postponed payment if the lane of one of its dependencies has yet to be read.
func (s *Settler) awaitRead(b *fastpay.Board, u *unsettled, dependencies ...fastpay.ID) {
	if len(s.awaited) >= maxAwaitedReads || u.reads >= maxReadsPerPayment {
		return
	}
	if i := slices.IndexFunc(dependencies, b.Asks); i >= 0 {
		u.reads++
		s.awaited[u.tx.ID()] = dependencies[i]
		s.cfg.Replica.AskNode()
	}
}

// resumeRead ends the postponement of the payments whose reads have ended, and returns them.
func (s *Settler) resumeRead(b *fastpay.Board) (resumed []fastpay.ID) {
	for id, dependency := range s.awaited {
		u := s.open[id]
		if u != nil && b.Asks(dependency) {
			continue
		}
		delete(s.awaited, id)
		if u != nil && u.failure == nil && u.backoff < waiveAfter {
			u.retry, u.backoff = time.Time{}, u.backoff/2 // the early attempt does not lengthen the backoff
			resumed = append(resumed, id)
		}
	}
	return resumed
}
