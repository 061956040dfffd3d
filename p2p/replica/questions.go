package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// maxQuestions limits the lanes in one read.
const maxQuestions = 256

// Between blocks, at most urgentLanes are read for each urgentInterval. Lanes with certified payments come first.
const (
	urgentLanes    = 16
	urgentInterval = 50 * time.Millisecond
)

// pace limits the reads between blocks. A slow node gets fewer and larger reads, so that its delay does not also lower the
// number of payers that a payee can accept per second.
type pace struct {
	lanes int       // the limit for the next read
	next  time.Time // its earliest start
}

// runQuestions reads the lanes that the Board asks about, after each block and each call of [Replica.AskNode], until
// ctx ends. If the chain node is slow, pending questions are answered at the newest finalized block. Errors are logged,
// and the next block retries.
func (r *Replica) runQuestions(ctx context.Context) error {
	urgent := &pace{lanes: urgentLanes}
	for {
		var paced *pace
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.newBlock:
		case <-r.urgent:
			paced = urgent
		}
		if err := r.answerQuestions(ctx, paced); err != nil && ctx.Err() == nil {
			logger.Warnw("cannot read lanes from the chain node, retrying at the next block", "error", err)
		}
	}
}

// AskNode starts reading the Board's most urgent lanes now instead of at the next block. It does not block.
func (r *Replica) AskNode() { r.urgent.Notify() }

// answerQuestions answers the Board's questions at the newest finalized block, until a newer block arrives. After an
// error from the chain node it still stores the answers that it has. paced is nil for the reads after a block.
func (r *Replica) answerQuestions(ctx context.Context, paced *pace) error {
	asked := make(map[fastpay.Lane]bool)
	for {
		limit := maxQuestions
		if paced != nil {
			// A new block would interrupt this read, and its own read covers the same lanes.
			if err := wake.Sleep(ctx, time.Until(paced.next)); err != nil || r.hasNewBlock() {
				return err
			}
			limit = paced.lanes
			paced.next = time.Now().Add(urgentInterval) // also if there are no questions, because listing them is costly
		}
		began := time.Now()
		var at fastpay.Block
		var questions []fastpay.LaneQuestion
		r.Read(func(b *fastpay.Board) { at, questions = b.Finalized(), b.Questions(limit) })
		// Between blocks, only lanes with promised or certified payments justify a further read.
		more := len(questions) == limit && (paced == nil || questions[limit-1].Urgent)
		questions = slices.DeleteFunc(questions, func(q fastpay.LaneQuestion) bool { return asked[q.Lane] })
		if len(questions) == 0 {
			return nil
		}
		for _, q := range questions {
			asked[q.Lane] = true
		}
		var errs []error
		for some := range slices.Chunk(questions, r.chain.batchSize) {
			errs = append(errs, r.answer(ctx, at, some))
			if r.hasNewBlock() {
				break
			}
		}
		if paced != nil {
			paced.lanes = min(max(int(urgentLanes*time.Since(began)/urgentInterval), urgentLanes), maxQuestions)
		}
		if err := errors.Join(errs...); err != nil || !more || r.hasNewBlock() {
			return err
		}
	}
}

func (r *Replica) hasNewBlock() bool { return len(r.newBlock) > 0 }

// answer reads lanes at a block, and then the outcomes of their used slots that are still unknown.
func (r *Replica) answer(ctx context.Context, at fastpay.Block, questions []fastpay.LaneQuestion) error {
	var balances map[int]uint256.Int
	var skipped map[int]uint64
	var balancesErr, skippedErr error
	var reading sync.WaitGroup
	reading.Go(func() { balances, balancesErr = r.chain.readBalances(ctx, at, questions) })
	reading.Go(func() { skipped, skippedErr = r.chain.readSkipped(ctx, questions) })
	nonces, holdings, err := r.chain.readLanes(ctx, at, lanesOf(questions))
	if reading.Wait(); err != nil {
		return err
	}
	var slots []tx76.Slot
	if err := r.Update(func(b *fastpay.Board) {
		for i, q := range questions {
			slots = appendSlots(slots, q, b.NoteNonce(q.Lane, nonces[i], at))
		}
		for i, nonce := range skipped {
			b.NoteSkippedNonce(questions[i].Lane, nonce, questions[i].Skipped)
		}
		for i, h := range holdings {
			b.NoteHolding(questions[i].Lane, h, at)
		}
		for i, balance := range balances {
			b.NoteHolding(questions[i].Lane, tx76.Holding{Nonce: nonces[i], Balance: balance}, at)
		}
	}); err != nil {
		return err
	}
	errs := []error{balancesErr, skippedErr}
	for ; len(slots) > 0 && !r.hasNewBlock(); slots = slots[min(len(slots), maxQuestions):] {
		errs = append(errs, r.readOutcomes(ctx, at, true, slots[:min(len(slots), maxQuestions)]))
	}
	return errors.Join(append(errs, r.readMissed(ctx, questions))...)
}

// readMissed reads the outcomes that the follower has skipped in blocks that are not final yet. Lanes that do not
// fit in one read wait until those blocks are final.
func (r *Replica) readMissed(ctx context.Context, questions []fastpay.LaneQuestion) error {
	var latest fastpay.Block
	var slots []tx76.Slot
	r.Read(func(b *fastpay.Board) {
		latest = b.Latest()
		for _, q := range questions {
			if missed := b.MissedSlots(q.Lane); len(slots)+len(missed) <= maxQuestions {
				slots = appendSlots(slots, q, missed)
			}
		}
	})
	if len(slots) == 0 || r.hasNewBlock() {
		return nil
	}
	// After a reorg the slots may be unused, and the search for them would go through the whole chain.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		_ = r.Wait(ctx, func(b *fastpay.Board) bool { return b.Latest() != latest }) // fails only if the read has ended
	}()
	if err := r.readOutcomes(ctx, latest, false, slots); ctx.Err() == nil {
		return err
	}
	return nil // the new block starts another read
}

// readOutcomes reads the outcomes of slots that were used as of a block. Unless that block is final, it stores them only
// if it is still the latest.
func (r *Replica) readOutcomes(ctx context.Context, at fastpay.Block, final bool, slots []tx76.Slot) error {
	outcomes, failed := r.chain.OutcomesAt(ctx, at.Number, at.Hash, slots)
	stored := r.Update(func(b *fastpay.Board) {
		for i, o := range outcomes {
			if failed[i] == nil && (final || at == b.Latest()) {
				b.NoteOutcome(*o)
			}
		}
	})
	for i, err := range failed {
		if err != nil { // the others probably failed for the same reason
			return errors.Join(stored, fmt.Errorf("lane of %s, slot %d: %w", slots[i].Owner, slots[i].Nonce, err))
		}
	}
	return stored
}

func appendSlots(slots []tx76.Slot, q fastpay.LaneQuestion, nonces []uint64) []tx76.Slot {
	for _, k := range nonces {
		slots = append(slots, tx76.Slot{Lane: tx76.Lane{Owner: q.Lane.Sender, NonceKey: q.NonceKey}, Nonce: k})
	}
	return slots
}
