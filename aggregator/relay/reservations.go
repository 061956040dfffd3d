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
type places struct {
	now func() time.Time

	mu sync.Mutex // guards of
	of map[common.Hash]*place
}

// place is the next slot of a lane, for a while.
type place struct {
	until time.Time
	free  chan struct{} // closed once it is not needed any more
}

// patience is how long somebody waits for a slot at most, whoever else keeps asking for it: long enough
// for one that came before to have it for its time.
const patience = 2 * reserveTime

// take waits until nobody else has a lane's next slot and takes it.
func (p *places) take(ctx context.Context, lane common.Hash) (*place, error) {
	enough := time.NewTimer(patience)
	defer enough.Stop()
	for {
		p.mu.Lock()
		now := p.now()
		for other, held := range p.of {
			if !held.until.After(now) {
				delete(p.of, other)
			}
		}
		held := p.of[lane]
		if held == nil {
			mine := &place{now.Add(reserveTime), make(chan struct{})}
			p.of[lane] = mine
			p.mu.Unlock()
			return mine, nil
		}
		p.mu.Unlock()
		over := time.NewTimer(held.until.Sub(now))
		select {
		case <-held.free:
		case <-over.C:
		case <-enough.C:
			p.give(lane, nil)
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
func (p *places) give(lane common.Hash, held *place) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := p.of[lane]; at != nil && (held == nil || at == held) {
		delete(p.of, lane)
		close(at.free)
	}
}
