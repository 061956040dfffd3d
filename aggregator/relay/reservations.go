package relay

import (
	"context"
	"sync"
	"time"

	"github.com/ethereum/go-ethereum/common"
)

// reserveTime is how long a lane waits for the payment that was planned for it: for as long as
// a browser takes to sign, and no longer, since anybody can have a payment planned. One that is
// signed later is refused if another one has its slot.
const reserveTime = 2 * time.Second

// places keep the next slot of a lane for whoever asked first what to sign for it: two browser
// windows of one account would convict it. Safe for concurrent use.
type reservations struct {
	now func() time.Time

	mu     sync.Mutex // guards of
	byLane map[common.Hash]*reservation
}

// place is the next slot of a lane, for a while.
type reservation struct {
	until time.Time
	free  chan struct{} // closed once it is not needed any more
}

// patience is how long somebody waits for a slot at most, whoever else keeps asking for it: long enough
// for one that came before to have it for its time.
const maxReservationWait = 2 * reserveTime

// take waits until nobody else has a lane's next slot and takes it.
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

// give lets the next one have a lane's slot, if held still is who has it; nil stands for
// whoever that is.
func (p *reservations) release(lane common.Hash, held *reservation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := p.byLane[lane]; at != nil && (held == nil || at == held) {
		delete(p.byLane, lane)
		close(at.free)
	}
}
