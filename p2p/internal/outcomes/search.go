// Package outcomes searches the chain for the transactions that used a lane's slots before the peer followed that lane.
//
// A search takes several requests, or thousands for an old slot at a node without old state. It therefore runs apart from the
// reads of nonces and balances, which a payee requires for every new payer.
package outcomes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxSlots limits the slots in one read.
const maxSlots = 256

// Replica gives access to the peer's Board.
type Replica interface {
	Read(func(*fastpay.Board))
	Update(func(*fastpay.Board)) error
	Wait(ctx context.Context, done func(*fastpay.Board) bool) error
}

// ReadFunc returns either an outcome or an error for each slot, which must be used as of a block. It is called concurrently.
type ReadFunc func(ctx context.Context, at fastpay.Block, slots []tx76.Slot) ([]*tx76.Outcome, []error)

// Searcher adds the missing outcomes of lanes to a Board. It does not retry: the lane's question stays open, so the caller adds
// the lane again after the next block. It is safe for concurrent use.
type Searcher struct {
	replica Replica
	read    ReadFunc
	// Slots in blocks that are not final delay an acceptance and are quick to find, so they have their own queue.
	final, recent *queue
}

// NewSearcher returns a Searcher with empty queues.
func NewSearcher(replica Replica, read ReadFunc) *Searcher {
	return &Searcher{replica: replica, read: read, final: newQueue(finalSlots), recent: newQueue(recentSlots)}
}

func finalSlots(b *fastpay.Board, l lane) []uint64 { return b.SlotsWithoutOutcome(l.Lane, l.nonce) }

// recentSlots omits a lane that does not fit in one read. It waits until its blocks are final.
func recentSlots(b *fastpay.Board, l lane) []uint64 {
	if missed := b.MissedSlots(l.Lane); len(missed) <= maxSlots {
		return missed
	}
	return nil
}

// Add queues a lane if it lacks outcomes. nonce is its nonce at a finalized block of b. It returns false if a queue is full.
// The caller holds the Board's lock.
func (s *Searcher) Add(b *fastpay.Board, q fastpay.LaneQuestion, nonce uint64) bool {
	l := lane{q.Lane, q.NonceKey, nonce}
	final, recent := s.final.add(b, l), s.recent.add(b, l)
	return final && recent
}

// Run searches until ctx ends. It calls failed with each error.
func (s *Searcher) Run(ctx context.Context, failed func(error)) error {
	var g sync.WaitGroup
	for q, search := range map[*queue]func(context.Context) error{s.final: s.searchFinal, s.recent: s.searchRecent} {
		g.Go(func() {
			for q.wait(ctx) {
				if err := search(ctx); err != nil && ctx.Err() == nil {
					failed(err)
				}
			}
		})
	}
	g.Wait()
	return ctx.Err()
}

func (s *Searcher) searchFinal(ctx context.Context) error {
	var finalized fastpay.Block
	var slots []tx76.Slot
	s.replica.Read(func(b *fastpay.Board) { finalized, slots = b.Finalized(), s.final.take(b) })
	return s.search(ctx, finalized, slots, func(*fastpay.Board) bool { return false })
}

// searchRecent searches at the latest block, and stops when that changes. After a reorg the slots may be unused, and the search
// for them would go through the whole chain.
func (s *Searcher) searchRecent(ctx context.Context) error {
	var latest fastpay.Block
	var slots []tx76.Slot
	s.replica.Read(func(b *fastpay.Board) { latest, slots = b.Latest(), s.recent.take(b) })
	outdated := func(b *fastpay.Board) bool { return b.Latest() != latest }
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		_ = s.replica.Wait(ctx, outdated) // fails only if the search has ended
	}()
	if err := s.search(ctx, latest, slots, outdated); ctx.Err() == nil {
		return err
	}
	return nil
}

// search reads the outcomes of slots that were used as of a block, and stores them unless that block is outdated. It reports
// only the first failed read, because the others probably have the same cause.
func (s *Searcher) search(ctx context.Context, at fastpay.Block, slots []tx76.Slot, outdated func(*fastpay.Board) bool) error {
	var unread, unstored error
	for some := range slices.Chunk(slots, maxSlots) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		outcomes, errs := s.read(ctx, at, some)
		unstored = s.replica.Update(func(b *fastpay.Board) { // an error of the store is permanent
			for i, err := range errs {
				if err == nil && !outdated(b) {
					b.NoteOutcome(*outcomes[i])
				} else if err != nil && unread == nil {
					unread = fmt.Errorf("lane of %s, slot %d: %w", some[i].Owner, some[i].Nonce, err)
				}
			}
		})
	}
	return errors.Join(unread, unstored)
}
