package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/allegro-p2p/allegro/p2p/internal/readpace"
	"github.com/allegro-p2p/allegro/tempo/tx76"
	"github.com/holiman/uint256"
)

// maxQuestions limits the lanes in one read.
const maxQuestions = readpace.MaxListed

// runQuestions reads the lanes that the Board asks about, after each block and each call of [Replica.AskNode], until
// ctx ends. If the chain node is slow, pending questions are answered at the newest finalized block. Errors are logged,
// and the next block retries.
func (r *Replica) runQuestions(ctx context.Context) error {
	pace := readpace.New()
	for {
		answer := r.answerUrgent
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.newBlock:
			pace, answer = readpace.New(), r.answerAll
		case <-r.urgent:
			pace.Renew()
		case <-pace.Due():
		}
		if err := answer(ctx, pace); err != nil && ctx.Err() == nil {
			r.logFailedRead(err)
			pace.BackOff()
		}
	}
}

// readWarningInterval is the least time between two warnings about failed reads. A read can fail 20 times a second.
const readWarningInterval = 10 * time.Second

func (r *Replica) logFailedRead(err error) {
	r.readWarnings.Do(func() {
		logger.Warnw("cannot read lanes from the chain node, retrying at the next block", "error", err)
	})
}

// AskNode starts reading the Board's most urgent lanes now instead of at the next block. It does not block.
func (r *Replica) AskNode() { r.urgent.Notify() }

// answerAll answers all of the Board's questions, until a newer block arrives.
func (r *Replica) answerAll(ctx context.Context, pace *readpace.Pace) error {
	for {
		at, open := r.questions()
		questions := pace.TakeAll(open)
		if err := r.answerEach(ctx, at, questions); err != nil || len(questions) == 0 || len(open) < maxQuestions || r.hasNewBlock() {
			return err
		}
	}
}

// answerUrgent answers the questions that are due between two blocks.
func (r *Replica) answerUrgent(ctx context.Context, pace *readpace.Pace) error {
	// A new block would interrupt this read, and its own read covers the same lanes.
	if err := wake.Sleep(ctx, pace.Pause()); err != nil || r.hasNewBlock() {
		return err
	}
	at, open := r.questions()
	return r.answerEach(ctx, at, pace.Take(open))
}

// questions returns the Board's first questions, and the block at which to answer them.
func (r *Replica) questions() (at fastpay.Block, open []fastpay.LaneQuestion) {
	r.Read(func(b *fastpay.Board) { at, open = b.Finalized(), b.Questions(maxQuestions) })
	return at, open
}

// answerEach answers questions until a newer block arrives. After an error from the chain node it still stores the answers
// that it has.
func (r *Replica) answerEach(ctx context.Context, at fastpay.Block, questions []fastpay.LaneQuestion) error {
	var errs []error
	for some := range slices.Chunk(questions, r.chain.batchSize) {
		if errs = append(errs, r.answer(ctx, at, some)); r.hasNewBlock() {
			break
		}
	}
	return errors.Join(errs...)
}

func (r *Replica) hasNewBlock() bool { return len(r.newBlock) > 0 }

// answer reads lanes at a block, and starts a search for the outcomes of their used slots that are still unknown.
func (r *Replica) answer(ctx context.Context, at fastpay.Block, questions []fastpay.LaneQuestion) error {
	defer r.chain.acquire()()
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
	err = r.Update(func(b *fastpay.Board) {
		for i, q := range questions {
			b.NoteNonce(q.Lane, nonces[i], at)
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
		for i, q := range questions {
			if !r.searcher.Add(b, q, nonces[i]) {
				r.metrics.unsearched.Inc()
			}
		}
	})
	return errors.Join(err, balancesErr, skippedErr)
}
