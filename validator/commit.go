package validator

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/allegro-p2p/allegro/fastpay"
	"github.com/allegro-p2p/allegro/internal/wake"
	"github.com/ethereum/go-ethereum/common"
)

const (
	// The time between two batches is at least votePace times the square root of the votes in the first. It therefore grows in
	// proportion to the rate, by 4 ms for every 1,000 votes a second, and many votes share one sync and one signature. A single
	// vote delays nothing.
	votePace = 2 * time.Millisecond
	// maxGather is the longest such delay while the CPUs are not saturated; see [wake.Lag].
	maxGather = 32 * time.Millisecond
	// enoughVotes end that delay early. A larger batch would save little, and a fast machine would be idle meanwhile.
	enoughVotes = 128
)

// runCommitter syncs votes to disk, one sync per batch, and passes them to the signer. A failed sync halts signing
// permanently: the votes may or may not be on disk, so no vote for their slots is safe. A store failure while idle also
// halts signing, so that other peers do not count on this validator.
func (v *Validator) runCommitter(ctx context.Context) error {
	failed := v.cfg.Store.Broken()
	var lag wake.Lag
	for {
		var batch []*fastpay.Promise
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-failed:
			v.halt.set(fmt.Errorf("votes cannot be made durable: %w", v.cfg.Store.Failed()))
			failed = nil
			continue
		case batch = <-v.engine.commits:
		}
		if v.halt.get() != nil {
			continue
		}
		start := v.cfg.Now()
		ballots, err := v.journal.append(batch, start)
		for _, b := range ballots {
			v.traceBatch("validator.journal", b.ids, start, err)
		}
		if err != nil {
			v.halt.set(fmt.Errorf("votes could not be made durable: %w", err))
			continue
		}
		took := v.cfg.Now().Sub(start)
		v.metrics.syncTime.Observe(took.Seconds())
		for _, b := range ballots {
			select {
			case v.durable <- b:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if delay := lag.Stretch(min(time.Duration(math.Sqrt(float64(len(batch)))*float64(votePace)), maxGather)) - took; len(batch) > 1 && delay > 0 {
			v.engine.gather(ctx, delay, &lag)
		}
	}
}

// gather waits until a delay has passed, enoughVotes are waiting for the committer, or ctx ends.
func (e *engine) gather(ctx context.Context, delay time.Duration, lag *wake.Lag) {
	due := time.Now().Add(delay)
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-e.plenty:
	case <-timer.C:
		lag.Observe(due)
	}
}

// runSigner signs, stores and publishes synced votes, concurrently with the next sync.
func (v *Validator) runSigner(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case b := <-v.durable:
			if err := v.sign(ctx, b); err != nil {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				v.halt.set(err)
			}
		}
	}
}

// sign signs synced votes under one root and distributes them.
func (v *Validator) sign(ctx context.Context, b ballot) error {
	start := v.cfg.Now()
	batch, err := v.signBatch(ctx, b.committee, b.voteSet)
	v.traceBatch("validator.sign", b.ids, start, err)
	if batch == nil {
		return err
	}
	v.node.Tell(batch, b.payments)
	select {
	case v.publisher.signed <- signedBatch{batch, b}:
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := v.replica.Update(func(board *fastpay.Board) { _ = board.AddBatch(batch) }); err != nil {
		logger.Errorw("votes were not stored", "error", err)
	}
	v.metrics.issued.Add(float64(len(b.ids)))
	v.metrics.batchSize.Observe(float64(len(b.ids)))
	select {
	case v.engine.signed <- b.ids:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// signBatch signs votes whose root is on disk. It returns nil if signing has stopped since they were decided.
func (v *Validator) signBatch(ctx context.Context, committee common.Hash, votes voteSet) (*fastpay.Batch, error) {
	if !v.maySign(committee, len(votes.ids)) {
		return nil, nil
	}
	batch, err := v.askSigner(ctx, v.engine.seats.of(committee).seat, votes)
	if err != nil || !v.maySign(committee, len(votes.ids)) {
		return nil, err // signing stopped during the request, and the signature was never published
	}
	return batch, nil
}

// askSigner returns the signed votes. It verifies the signature unless the key is in this process.
func (v *Validator) askSigner(ctx context.Context, seat seat, votes voteSet) (*fastpay.Batch, error) {
	if own := v.caps.localKey; own != nil {
		return fastpay.SignBatch(seat.committee, seat.index, votes.ids, own.key)
	}
	v.signing.Begin()
	defer v.signing.End()
	signature, err := v.signVotes(ctx, seat.committee, votes)
	if err != nil {
		return nil, fmt.Errorf("signing votes: %w", err)
	}
	batch, err := fastpay.NewBatch(seat.committee, seat.index, votes.ids, signature)
	if err != nil {
		return nil, fmt.Errorf("the signer's signature does not verify: %w", err)
	}
	return batch, nil
}

func (v *Validator) signVotes(ctx context.Context, c *fastpay.Committee, votes voteSet) ([]byte, error) {
	if v.caps.payments != nil {
		return v.caps.payments.SignPayments(ctx, c, appendEnvelopes(nil, votes.payments...))
	}
	return v.caps.signVotes(ctx, c, len(votes.ids), votes.root)
}

func appendEnvelopes(to []fastpay.Envelope, payments ...*fastpay.Tx) []fastpay.Envelope {
	to = slices.Grow(to, len(payments))
	for _, tx := range payments {
		to = append(to, tx.Envelope())
	}
	return to
}

// maySign reports whether decided votes may still be signed, and logs if they may not.
func (v *Validator) maySign(committee common.Hash, votes int) bool {
	_, reason := v.MaySign(committee)
	if reason != nil {
		logger.Errorw("votes are not signed", "votes", votes, "reason", reason)
	}
	return reason == nil
}
