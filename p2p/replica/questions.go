package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/tempo/tx76"
)

// maxQuestions bounds the lanes read at one block.
const maxQuestions = 256

const (
	// maxHurried bounds the lanes read between blocks at once: those with certified
	// payments come first.
	maxUrgent = 16
	// hurryPause is the least time from one such reading to the next.
	urgentPause = 50 * time.Millisecond
)

// runQuestions answers the Board's questions about lanes after every finalized
// block, and when [Replica.AskNode] says so, until ctx ends. What a block raised while the node was slow is asked at
// the newest one. Errors are logged: the next block tries again.
func (r *Replica) runQuestions(ctx context.Context) error {
	for {
		limit := maxQuestions
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.newBlock:
		case <-r.urgent:
			limit = maxUrgent
		}
		if err := r.answerQuestions(ctx, limit); err != nil && ctx.Err() == nil {
			logger.Warnw("cannot read lanes from the chain node, retrying at the next block", "error", err)
		}
		if limit == maxUrgent && wake.Sleep(ctx, urgentPause) != nil {
			return ctx.Err()
		}
	}
}

// AskNode has the first of the Board's questions about lanes asked now, which else wait for
// the next finalized block. It returns at once.
func (r *Replica) AskNode() { r.urgent.Notify() }

// answerQuestions answers the questions of the newest finalized block until there
// is a newer one. An error is the node's; what could be answered is.
func (r *Replica) answerQuestions(ctx context.Context, limit int) error {
	asked := make(map[fastpay.Lane]bool)
	for {
		var at fastpay.Block
		var questions []fastpay.LaneQuestion
		r.Read(func(b *fastpay.Board) { at, questions = b.Finalized(), b.Questions(limit) })
		full := len(questions) == limit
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
		if err := errors.Join(errs...); err != nil || !full || limit < maxQuestions || r.hasNewBlock() {
			return err
		}
	}
}

// newer reports whether a block waits for its questions to be asked.
func (r *Replica) hasNewBlock() bool { return len(r.newBlock) > 0 }

// answer reads lanes at a block, and then what used those of their slots that are not known.
func (r *Replica) answer(ctx context.Context, at fastpay.Block, questions []fastpay.LaneQuestion) error {
	lanes := make([]tx76.Lane, len(questions))
	for i, q := range questions {
		lanes[i] = tx76.Lane{Owner: q.Lane.Sender, NonceKey: q.NonceKey}
	}
	nonces, holdings, err := r.chain.readLanes(ctx, at, lanes)
	if err != nil {
		return err
	}
	balances, unread := r.chain.readBalances(ctx, at, questions)
	var slots []tx76.Slot
	if err := r.Update(func(b *fastpay.Board) {
		for i, q := range questions {
			for _, k := range b.NoteNonce(q.Lane, nonces[i], at) {
				slots = append(slots, tx76.Slot{Lane: lanes[i], Nonce: k})
			}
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
	errs := []error{unread}
	for ; len(slots) > 0 && !r.hasNewBlock(); slots = slots[min(len(slots), maxQuestions):] {
		some := slots[:min(len(slots), maxQuestions)]
		outcomes, failed := r.chain.OutcomesAt(ctx, at.Number, at.Hash, some)
		errs = append(errs, r.Update(func(b *fastpay.Board) {
			for i, o := range outcomes {
				if failed[i] == nil {
					b.NoteOutcome(*o)
				}
			}
		}))
		for i, err := range failed {
			if err != nil {
				errs = append(errs, fmt.Errorf("lane of %s, slot %d: %w", some[i].Owner, some[i].Nonce, err))
				break // the others most likely fail likewise
			}
		}
	}
	return errors.Join(errs...)
}
