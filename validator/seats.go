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

// seats are this member's places in committees, by committee id. There is another one when a committee with its
// key takes office. Reads are safe at any time, and one goroutine adds.
type seats struct {
	all atomic.Pointer[map[common.Hash]*seatState]
}

// of returns the seat in a committee, nil if there is none.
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

// newSeatState returns a seat in which nothing is signed yet. Its ledger reads the Board, always under the
// replica's lock.
func newSeatState(b *fastpay.Board, s seat) *seatState {
	return &seatState{seat: s, ledger: fastpay.NewLedger(b, s.committee), closed: errRecovering}
}

// runSeats recovers in each committee that this member is in, and takes its seat in those that follow.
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
