package validator

import (
	"cmp"
	"context"
	"maps"
	"sync/atomic"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/ethereum/go-ethereum/common"
	"golang.org/x/sync/errgroup"
)

// seats holds this validator's seats by committee id. A seat is added when a committee that contains its key becomes
// active. Any goroutine may read, but only one may add.
type seats struct {
	all atomic.Pointer[map[common.Hash]*seatState]
}

// of returns the seat in a committee, or nil.
func (s *seats) of(committee common.Hash) *seatState { return s.each()[committee] }

// each returns all seats. Do not modify.
func (s *seats) each() map[common.Hash]*seatState {
	if all := s.all.Load(); all != nil {
		return *all
	}
	return nil
}

func (s *seats) add(state *seatState) {
	next := maps.Clone(s.each())
	if next == nil {
		next = make(map[common.Hash]*seatState)
	}
	next[state.committee.ID()] = state
	s.all.Store(&next)
}

// newSeatState returns a seat that may not sign yet. Its ledger must be used under the replica's lock.
func newSeatState(b *fastpay.Board, s seat) *seatState {
	return &seatState{seat: s, ledger: fastpay.NewLedger(b, s.committee), closed: errRecovering}
}

// runSeats runs recovery for each committee that includes this validator, also for those that are added later.
func (v *Validator) runSeats(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	recovering := make(map[common.Hash]bool)
	for {
		var changed <-chan struct{}
		if v.cfg.Successions != nil {
			changed = v.cfg.Successions.Changed()
		}
		for _, s := range v.cfg.seats() {
			id := s.committee.ID()
			if recovering[id] {
				continue
			}
			recovering[id] = true
			if v.engine.seats.of(id) == nil {
				v.gates.set(id, errRecovering)
				v.replica.Read(func(b *fastpay.Board) { v.engine.seats.add(newSeatState(b, s)) })
			}
			g.Go(func() error { return v.runRecovery(ctx, s) })
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return cmp.Or(g.Wait(), ctx.Err())
		}
	}
}
