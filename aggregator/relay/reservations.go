package relay

import (
	"context"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
)

// reserveTime is how long a lane's next slot is reserved for a planned payment. It is just long enough for a browser to
// sign, because anyone can request a plan. A payment that is signed later is refused if another one has taken its slot.
const reserveTime = 2 * time.Second

// reservations give a lane's next slot to the first caller that plans a payment for it. Otherwise two browser windows
// could make an account equivocate. It is safe for concurrent use.
type reservations struct {
	now func() time.Time

	mu     sync.Mutex // guards byLane
	byLane map[common.Hash]*reservation
}

type reservation struct {
	until time.Time
	free  chan struct{} // closed on release
}

// maxReservationWait bounds a caller's wait, however many others compete for the slot. It is long enough for one
// earlier caller to use its full reservation.
const maxReservationWait = 2 * reserveTime

// acquire waits until a lane's next slot is free and reserves it.
func (p *reservations) acquire(ctx context.Context, lane common.Hash) (*reservation, error) {
	deadline := time.NewTimer(maxReservationWait)
	defer deadline.Stop()
	for {
		p.mu.Lock()
		now := p.now()
		for other, held := range p.byLane {
			if !held.until.After(now) {
				delete(p.byLane, other)
			}
		}
		held := p.byLane[lane]
		if held == nil {
			mine := &reservation{now.Add(reserveTime), make(chan struct{})}
			p.byLane[lane] = mine
			p.mu.Unlock()
			return mine, nil
		}
		p.mu.Unlock()
		over := time.NewTimer(held.until.Sub(now))
		select {
		case <-held.free:
		case <-over.C:
		case <-deadline.C:
			p.release(lane, nil)
		case <-ctx.Done():
		}
		over.Stop()
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
}

// release ends a lane's reservation if it is still held. If held is nil, it ends any reservation.
func (p *reservations) release(lane common.Hash, held *reservation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := p.byLane[lane]; at != nil && (held == nil || at == held) {
		delete(p.byLane, lane)
		close(at.free)
	}
}
